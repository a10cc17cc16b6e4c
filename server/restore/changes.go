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
	// UsersDiffer means that the restore replaces the stored users by ones with other names, passwords or roles.
	UsersDiffer bool `json:"users_differ,omitempty"`
	// OpensRoot means that the backup's ACL of / lets every client change it, and the current one does not.
	OpensRoot bool `json:"opens_root,omitempty"`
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
func compare(live *tree.Shared, backup *tree.Tree) Changes {
	c := comparison{backup: backup, by: map[string]*Counts{}, parts: 2, todo: []string{messages.RootPath}}
	sessions := 0
	live.Read(func(t *tree.Tree) { sessions = t.SessionCount() })
	for len(c.todo) > 0 {
		live.Read(func(t *tree.Tree) {
			for n := 0; n < visitsPerLock && len(c.todo) > 0; n++ {
				path := c.todo[len(c.todo)-1]
				c.todo = c.todo[:len(c.todo)-1]
				c.visit(t, path)
			}
		})
	}
	out := Changes{Sessions: sessions, Subtrees: grouped(c.by), Details: &c.details}
	if then := protection.StoredUsers(backup); then != nil {
		live.Read(func(t *tree.Tree) { out.UsersDiffer = !bytes.Equal(protection.StoredUsers(t), then) })
	}
	live.Read(func(t *tree.Tree) { out.OpensRoot = protection.OpenRoot(backup) && !protection.OpenRoot(t) })
	for _, s := range out.Subtrees {
		out.add(s.Counts)
	}
	return out
}

type comparison struct {
	backup  *tree.Tree
	by      map[string]*Counts // keyed by path prefix
	parts   int                // number of path components in a key
	todo    []string
	details preview.Details
}

func (c *comparison) visit(live *tree.Tree, path string) {
	if path == messages.ConfigPath {
		return
	}
	now, isNow := persistentNode(live, path)
	then, wasThen := persistentNode(c.backup, path)
	switch {
	case isNow && wasThen:
		if !same(now, then) {
			c.at(path).Changed++
			c.details.Change(path, contentOf(path, now), contentOf(path, then))
		}
	case isNow:
		c.at(path).Deleted++
		c.details.Delete(path, contentOf(path, now).Data)
	case wasThen && strings.Count(path, "/") >= c.parts:
		c.at(path).Added += c.addSubtree(path, then) // the whole subtree counts toward one key
		return
	case wasThen:
		c.at(path).Added++
		c.details.Add(path, contentOf(path, then).Data)
	default:
		return
	}
	prefix := strings.TrimSuffix(path, "/") + "/"
	if isNow {
		for _, name := range now.AppendChildren(nil) {
			c.todo = append(c.todo, prefix+name)
		}
	}
	if wasThen {
		for _, name := range then.AppendChildren(nil) {
			if _, known := live.LookupString(prefix + name); !known || !isNow {
				c.todo = append(c.todo, prefix+name)
			}
		}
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

// addSubtree records a node of the backup and its descendants as added, excluding ephemeral nodes, and returns their number.
func (c *comparison) addSubtree(path string, n tree.Node) (count int) {
	if n.Owner().IsEphemeral() {
		return 0
	}
	c.details.Add(path, contentOf(path, n).Data)
	count = 1
	for child := range n.Children {
		count += c.addSubtree(messages.JoinPath(path, string(child.Name())), child)
	}
	return count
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
