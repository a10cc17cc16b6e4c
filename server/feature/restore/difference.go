package restore

import (
	"cmp"
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// Difference counts the differences between a subtree and its backup, which are the changes that a restore would make or has made.
type Difference struct {
	Path    string `json:"path"`
	Added   int64  `json:"added"`
	Changed int64  `json:"changed"`
	Deleted int64  `json:"deleted"`
	// Kept counts nodes that are not in the backup but are kept anyway: ephemeral nodes, roots of users' subtrees, and their ancestors.
	Kept  int64 `json:"kept"`
	Bytes int64 `json:"bytes"` // size of the added and changed data
	// Subtrees lists up to MostSubtrees child subtrees that differ, those with the most differences first.
	Subtrees []Difference `json:"subtrees,omitempty"`
	// Details is set only by Compare, and only for the whole subtree.
	Details *Details `json:"details,omitempty"`
	// ExceededQuotas lists the paths whose hard quota is too small for the restored nodes. It is set like Details.
	ExceededQuotas []string `json:"exceeded_quotas,omitempty"`
	// OtherUsers lists the users that the restored ACLs admit to a subtree that they do not own, as "scheme:name".
	OtherUsers []string `json:"other_users,omitempty"`
}

// MostSubtrees is the maximum length of Difference.Subtrees.
const MostSubtrees = 50

func (d *Difference) total() int64 { return d.Added + d.Changed + d.Deleted }

// kind is the action taken on a node.
type kind uint8

const (
	added kind = iota
	changed
	deleted
	kept
)

// maxParts is the number of child subtrees that a counter keeps when it has twice as many. The deletions in a subtree are counted before
// its other differences, so its row lacks them if at least that many other subtrees have more.
const maxParts = 1000

// counter counts actions per subtree.
type counter struct {
	sum   Difference
	parts map[string]*Difference
}

func newCounter(path string) *counter {
	return &counter{sum: Difference{Path: path}, parts: map[string]*Difference{}}
}

func (c *counter) add(path string, k kind, bytes int64) {
	part := messages.JoinPath(c.sum.Path, messages.Namespace(path[len(c.sum.Path):]))
	if path == c.sum.Path {
		part = path
	}
	if c.parts[part] == nil {
		if len(c.parts) == 2*maxParts {
			for _, small := range c.ranked()[maxParts:] {
				delete(c.parts, small.Path)
			}
		}
		c.parts[part] = &Difference{Path: part}
	}
	for _, d := range []*Difference{&c.sum, c.parts[part]} {
		d.Bytes += bytes
		switch k {
		case added:
			d.Added++
		case changed:
			d.Changed++
		case deleted:
			d.Deleted++
		case kept:
			d.Kept++
		}
	}
}

func (c *counter) resetKept() {
	c.sum.Kept = 0
	for _, part := range c.parts {
		part.Kept = 0
	}
}

// ranked returns the subtrees, those with the most differences first.
func (c *counter) ranked() []*Difference {
	return slices.SortedFunc(maps.Values(c.parts), func(a, b *Difference) int {
		return cmp.Or(cmp.Compare(b.total(), a.total()), cmp.Compare(a.Path, b.Path))
	})
}

func (c *counter) result() Difference {
	out := c.sum
	for _, part := range c.ranked()[:min(len(c.parts), MostSubtrees)] {
		out.Subtrees = append(out.Subtrees, *part)
	}
	return out
}
