package restore

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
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
	Users   UserOrigin `json:"users,omitempty"`
	Details *Details   `json:"details,omitempty"`
}

// maxSubtrees limits the list of subtrees to a readable length.
const maxSubtrees = 20

// maxCountedPaths limits the number of paths for which changes are counted separately.
const maxCountedPaths = 1000

// compare returns the differences between the live tree and a backup. Writes continue during the comparison.
func compare(live *tree.Shared, backup *tree.Tree, origin UserOrigin) Changes {
	c := comparison{live: live, backup: backup, by: map[string]*Counts{}, parts: 2}
	if origin == UsersKept {
		c.kept = keptSubtrees
	}
	sessions := 0
	live.Read(func(t *tree.Tree) { sessions = t.SessionCount() })
	c.walk()
	out := Changes{Sessions: sessions, Subtrees: grouped(c.by), Users: origin, Details: &c.details}
	for _, s := range out.Subtrees {
		out.add(s.Counts)
	}
	return out
}

// comparison runs while the server holds two trees, so it keeps only what it reports.
type comparison struct {
	live    *tree.Shared
	backup  *tree.Tree
	kept    []string
	by      map[string]*Counts // keyed by path prefix
	parts   int                // number of path components in a key
	batch   []string           // paths that have not been visited yet
	details Details
}

// walk visits the nodes that only the live tree has, and those of the backup.
func (c *comparison) walk() {
	read := func(f func(*tree.Tree)) error {
		c.live.Read(f)
		return nil
	}
	_ = Surplus(read, c.backup, messages.RootPath, func(extras []Extra) error { // neither function fails
		for _, extra := range extras {
			if _, stored := Persistent(c.backup, extra.Path); !stored {
				c.enqueue(extra.Path)
			}
		}
		return nil
	})
	root, _ := c.backup.LookupString(messages.RootPath)
	for path, n := range root.Sorted {
		if !n.Owner().IsEphemeral() {
			c.enqueue(path)
		}
	}
	c.flush()
}

func (c *comparison) enqueue(path string) {
	c.batch = append(c.batch, path)
	if len(c.batch) == VisitsPerLock {
		c.flush()
	}
}

// flush visits the batch.
func (c *comparison) flush() {
	c.live.Read(func(t *tree.Tree) {
		for _, path := range c.batch {
			c.visit(t, path)
		}
	})
	c.batch = c.batch[:0]
}

func (c *comparison) visit(live *tree.Tree, path string) {
	if path == messages.ConfigPath || slices.ContainsFunc(c.kept, func(top string) bool { return messages.HasPathPrefix(path, top) }) {
		return
	}
	if messages.HasPathPrefix(path, messages.UsersPath) && policy.StoredUsers(c.backup) == nil && policy.StoredUsers(live) != nil {
		return // a backup without users keeps the current ones
	}
	now, isNow := Persistent(live, path)
	then, wasThen := Persistent(c.backup, path)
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
}

func contentOf(path string, n tree.Node) Content {
	return Content{Data: messages.WithoutSecrets(path, n.Data()), ACL: n.ACL(), Owner: n.Owner()}
}

// same compares the fields that a restore brings back. It ignores counters and zxids, which a restore advances.
func same(a, b tree.Node) bool {
	x, y := a.Stat(), b.Stat()
	content := func(n tree.Node) Content {
		return Content{Data: n.Data(), ACL: n.ACL(), Owner: n.Owner()}
	}
	return x.Ctime == y.Ctime && x.Mtime == y.Mtime && content(a).Equal(content(b))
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
