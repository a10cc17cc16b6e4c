package restore

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/internal/protection"
	"github.com/troupekeeper/troupe/server/restore/preview"
)

// Counts holds the numbers of nodes that a restore adds, changes and deletes. Ephemeral nodes are not counted, because all sessions
// expire.
type Counts struct {
	Added   int `json:"added"`
	Changed int `json:"changed"`
	Deleted int `json:"deleted"`
}

func (c Counts) sum() int { return c.Added + c.Changed + c.Deleted }

func (c *Counts) add(o Counts) {
	c.Added, c.Changed, c.Deleted = c.Added+o.Added, c.Changed+o.Changed, c.Deleted+o.Deleted
}

// Subtree counts the changes at and below a path.
type Subtree struct {
	Path string `json:"path"`
	Counts
}

// Changes describes the effect of a restore on the current data.
type Changes struct {
	Counts
	Sessions int       `json:"sessions_ending"`
	Subtrees []Subtree `json:"subtrees"` // largest changes first; changes outside the listed subtrees are counted under "/"
	// Users is empty if the leader, or the member that forwards its report, runs release 0.7 or earlier.
	Users UserOrigin `json:"users,omitempty"`
	// Details is nil if the leader, or the member that forwards its report, runs an earlier release.
	Details *preview.Details `json:"details,omitempty"`
}

// maxSubtrees limits the list of subtrees to a readable length.
const maxSubtrees = 20

// maxCountedPaths limits the number of paths for which changes are counted separately.
const maxCountedPaths = 1000

// visitsPerLock is the number of nodes visited per read lock on the live tree. Writes wait while the lock is held.
const visitsPerLock = 256

// compare returns the differences between the live tree and a backup. Writes continue during the comparison.
func compare(live *tree.Shared, backup *tree.Tree, origin UserOrigin) Changes {
	c := comparison{live: live, backup: backup, by: map[string]*Counts{}, parts: 2}
	if origin == UsersKept {
		c.kept = keptSubtrees
	}
	sessions := 0
	live.Read(func(t *tree.Tree) { sessions = t.SessionCount() })
	root, _ := backup.LookupString(messages.RootPath)
	c.walk(messages.RootPath, root)
	c.flush()
	out := Changes{Sessions: sessions, Subtrees: grouped(c.by), Users: origin, Details: &c.details}
	for _, s := range out.Subtrees {
		out.add(s.Counts)
	}
	return out
}

// comparison runs while the server holds two trees, so it keeps little more than the names of the nodes that only the live tree has.
type comparison struct {
	live     *tree.Shared
	backup   *tree.Tree
	kept     []string
	by       map[string]*Counts // keyed by path prefix
	parts    int                // number of path components in a key
	batch    []string           // paths in the backup that have not been visited yet
	liveOnly []siblings         // a stack of the nodes that the backup lacks and that have not been visited yet
	details  preview.Details
}

// siblings are some children of one node. Each name ends with a slash.
type siblings struct {
	parent string
	names  []byte
}

// walk visits a node of the backup and its descendants.
func (c *comparison) walk(path string, n tree.Node) {
	if c.batch = append(c.batch, path); len(c.batch) == visitsPerLock {
		c.flush()
	}
	for child := range n.Children {
		c.walk(messages.JoinPath(path, string(child.Name())), child)
	}
}

// flush visits the batch, and the nodes below it that only the live tree has.
func (c *comparison) flush() {
	c.live.Read(func(t *tree.Tree) {
		for _, path := range c.batch {
			c.visit(t, path)
		}
	})
	c.batch = c.batch[:0]
	for len(c.liveOnly) > 0 {
		c.live.Read(func(t *tree.Tree) {
			for n := 0; n < visitsPerLock && len(c.liveOnly) > 0; n++ {
				c.visit(t, c.nextLiveOnly())
			}
		})
	}
}

func (c *comparison) nextLiveOnly() string {
	last := len(c.liveOnly) - 1
	s := &c.liveOnly[last]
	name, rest, _ := bytes.Cut(s.names, []byte("/"))
	path := messages.JoinPath(s.parent, string(name))
	if s.names = rest; len(rest) == 0 {
		c.liveOnly = slices.Delete(c.liveOnly, last, last+1)
	}
	return path
}

func (c *comparison) visit(live *tree.Tree, path string) {
	if path == messages.ConfigPath || slices.ContainsFunc(c.kept, func(top string) bool { return messages.HasPathPrefix(path, top) }) {
		return
	}
	if messages.HasPathPrefix(path, messages.UsersPath) && protection.StoredUsers(c.backup) == nil && protection.StoredUsers(live) != nil {
		return // a backup without users keeps the current ones
	}
	now, isNow := persistentNode(live, path)
	then, wasThen := persistentNode(c.backup, path)
	switch {
	case isNow && wasThen:
		if !same(now, then) {
			c.at(path).Changed++
			current, restored := contentOf(path, now), contentOf(path, then)
			if path == messages.UsersTablePath && !bytes.Equal(now.Data(), then.Data()) { // contentOf hides the difference
				current.Data, restored.Data = []byte("(the current users)"), []byte("(different users, passwords or roles)")
			}
			c.details.Change(path, current, restored)
		}
	case isNow:
		c.at(path).Deleted++
		c.details.Delete(path, contentOf(path, now).Data)
	case wasThen:
		c.at(path).Added++
		c.details.Add(path, contentOf(path, then).Data)
	}
	if !isNow || now.NumChildren() == 0 {
		return
	}
	var names []byte
	prefix := []byte(strings.TrimSuffix(path, "/") + "/")
	prefix = slices.Grow(prefix, 256) // most names are then appended in place
	now.EachChild(func(name []byte) {
		if _, known := c.backup.Lookup(append(prefix, name...)); !known {
			names = append(append(names, name...), '/')
		}
	})
	if names != nil {
		c.liveOnly = append(c.liveOnly, siblings{path, names})
	}
}

// persistentNode looks up a node that is not ephemeral.
func persistentNode(t *tree.Tree, path string) (tree.Node, bool) {
	n, ok := t.LookupString(path)
	return n, ok && !n.Owner().IsEphemeral()
}

func contentOf(path string, n tree.Node) preview.Content {
	return preview.Content{Data: messages.WithoutSecrets(path, n.Data()), ACL: n.ACL(), Owner: n.Owner()}
}

// same compares the fields that a restore brings back. It ignores counters and zxids, which a restore advances.
func same(a, b tree.Node) bool {
	x, y := a.Stat(), b.Stat()
	return x.Ctime == y.Ctime && x.Mtime == y.Mtime && a.Owner() == b.Owner() && slices.Equal(a.ACL(), b.ACL()) &&
		bytes.Equal(a.Data(), b.Data()) && (a.Data() == nil) == (b.Data() == nil)
}

func (c *comparison) at(path string) *Counts {
	if len(c.by) > maxCountedPaths && c.parts > 1 {
		c.parts--
		c.by = shortened(c.by, c.parts)
	}
	top := cut(path, c.parts)
	if c.by[top] == nil && len(c.by) > maxCountedPaths {
		top = messages.RootPath
	}
	if c.by[top] == nil {
		c.by[top] = &Counts{}
	}
	return c.by[top]
}

// cut truncates a path to the given number of components.
func cut(path string, parts int) string {
	for i := 1; i < len(path); i++ {
		if path[i] == '/' {
			if parts--; parts == 0 {
				return path[:i]
			}
		}
	}
	return path
}

// shortened aggregates the counts by shorter path prefixes.
func shortened(by map[string]*Counts, parts int) map[string]*Counts {
	sums := map[string]*Counts{}
	for path, n := range by { // iteration order does not affect a sum
		top := cut(path, parts)
		if sums[top] == nil {
			sums[top] = &Counts{}
		}
		sums[top].add(*n)
	}
	return sums
}

// grouped turns the counts by path into a short, sorted list.
func grouped(by map[string]*Counts) []Subtree {
	if len(by) > maxSubtrees {
		by = shortened(by, 1)
	}
	list := make([]Subtree, 0, len(by))
	for _, path := range slices.Sorted(maps.Keys(by)) {
		list = append(list, Subtree{path, *by[path]})
	}
	slices.SortStableFunc(list, func(a, b Subtree) int { return cmp.Compare(b.sum(), a.sum()) })
	if len(list) > maxSubtrees {
		rest := Subtree{Path: messages.RootPath}
		for _, s := range list[maxSubtrees-1:] {
			rest.add(s.Counts)
		}
		list = append(list[:maxSubtrees-1], rest)
	}
	return list
}
