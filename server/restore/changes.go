package restore

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Counts are nodes that a restore adds, changes and deletes. Ephemerals are not counted: all sessions end.
type Counts struct {
	Added   int `json:"added"`
	Changed int `json:"changed"`
	Deleted int `json:"deleted"`
}

func (c Counts) sum() int { return c.Added + c.Changed + c.Deleted }

func (c *Counts) add(o Counts) {
	c.Added, c.Changed, c.Deleted = c.Added+o.Added, c.Changed+o.Changed, c.Deleted+o.Deleted
}

// Subtree is what changes at and below a path.
type Subtree struct {
	Path string `json:"path"`
	Counts
}

// Changes are what a restore does to the present data.
type Changes struct {
	Counts
	Sessions int       `json:"sessions_ending"`
	Subtrees []Subtree `json:"subtrees"` // the largest changes first; what is below none of them is at "/"
}

// mostSubtrees is how many of them a person reads.
const mostSubtrees = 20

// mostCounted is how many paths changes are counted by.
const mostCounted = 1000

// visitsAtOnce is how many nodes are looked at while the writer of the live tree waits.
const visitsAtOnce = 256

// compare tells how the live tree differs from a backup's. Writes go on meanwhile.
func compare(live *tree.Shared, backup *tree.Tree) Changes {
	c := comparison{backup: backup, by: map[string]*Counts{}, parts: 2, todo: []string{messages.RootPath}}
	sessions := 0
	live.Read(func(t *tree.Tree) { sessions = t.SessionCount() })
	for len(c.todo) > 0 {
		live.Read(func(t *tree.Tree) {
			for n := 0; n < visitsAtOnce && len(c.todo) > 0; n++ {
				path := c.todo[len(c.todo)-1]
				c.todo = c.todo[:len(c.todo)-1]
				c.visit(t, path)
			}
		})
	}
	out := Changes{Sessions: sessions, Subtrees: grouped(c.by)}
	for _, s := range out.Subtrees {
		out.add(s.Counts)
	}
	return out
}

type comparison struct {
	backup *tree.Tree
	by     map[string]*Counts // by the first parts of the path,
	parts  int                // which are so many
	todo   []string
}

func (c *comparison) visit(live *tree.Tree, path string) {
	if path == messages.ConfigPath {
		return
	}
	now, isNow := lasting(live, path)
	then, wasThen := lasting(c.backup, path)
	switch {
	case isNow && wasThen:
		if !same(now, then) {
			c.at(path).Changed++
		}
	case isNow:
		c.at(path).Deleted++
	case wasThen && strings.Count(path, "/") >= c.parts:
		c.at(path).Added += lastingBelow(then) // all of it counts for one path
		return
	case wasThen:
		c.at(path).Added++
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

// lasting finds a node that doesn't end with a session.
func lasting(t *tree.Tree, path string) (tree.Node, bool) {
	n, ok := t.LookupString(path)
	return n, ok && !n.Owner().IsEphemeral()
}

// lastingBelow counts a node and all below it.
func lastingBelow(n tree.Node) (count int) {
	if n.Owner().IsEphemeral() {
		return 0
	}
	count = 1
	for child := range n.Children {
		count += lastingBelow(child)
	}
	return count
}

// same compares what a restore brings back. Counters and zxids are left out: a restore raises them.
func same(a, b tree.Node) bool {
	x, y := a.Stat(), b.Stat()
	return x.Ctime == y.Ctime && x.Mtime == y.Mtime && a.Owner() == b.Owner() && slices.Equal(a.ACL(), b.ACL()) &&
		bytes.Equal(a.Data(), b.Data()) && (a.Data() == nil) == (b.Data() == nil)
}

func (c *comparison) at(path string) *Counts {
	if len(c.by) > mostCounted && c.parts > 1 {
		c.parts--
		c.by = shortened(c.by, c.parts)
	}
	top := cut(path, c.parts)
	if c.by[top] == nil && len(c.by) > mostCounted {
		top = messages.RootPath
	}
	if c.by[top] == nil {
		c.by[top] = &Counts{}
	}
	return c.by[top]
}

// cut is the path up to so many parts.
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

// shortened sums up by fewer parts of the paths.
func shortened(by map[string]*Counts, parts int) map[string]*Counts {
	sums := map[string]*Counts{}
	for path, n := range by { // a sum: the order makes no difference
		top := cut(path, parts)
		if sums[top] == nil {
			sums[top] = &Counts{}
		}
		sums[top].add(*n)
	}
	return sums
}

// grouped makes a list that a person can read of the counts by path.
func grouped(by map[string]*Counts) []Subtree {
	if len(by) > mostSubtrees {
		by = shortened(by, 1)
	}
	list := make([]Subtree, 0, len(by))
	for _, path := range slices.Sorted(maps.Keys(by)) {
		list = append(list, Subtree{path, *by[path]})
	}
	slices.SortStableFunc(list, func(a, b Subtree) int { return cmp.Compare(b.sum(), a.sum()) })
	if len(list) > mostSubtrees {
		rest := Subtree{Path: messages.RootPath}
		for _, s := range list[mostSubtrees-1:] {
			rest.add(s.Counts)
		}
		list = append(list[:mostSubtrees-1], rest)
	}
	return list
}
