package messages

import (
	"bytes"
	"cmp"
	"slices"
)

// Usage is the size of a node and all its descendants.
type Usage struct {
	Path     string
	Nodes    int64 // including the node itself
	Bytes    int64 // total size of their data
	Children int   // number of direct children
}

// UsageReport shows how the nodes and bytes of a subtree are distributed.
type UsageReport struct {
	Total   Usage
	Largest []Usage // by bytes, largest first; may list both a subtree and its descendants
	Widest  []Usage // the nodes with the most children
	Denied  int     // subtrees that were not counted because the user may not read them
}

// UsageCounter builds a UsageReport from nodes visited in depth-first preorder. However many nodes there are, it stores only the
// ancestors of the current node and the lists of the report.
type UsageCounter struct {
	depth, limit int
	path         []byte // path of the last node
	open         []openUsage
	report       UsageReport
}

// openUsage is a node whose subtree has not been completely counted yet.
type openUsage struct {
	end int // length of its path in UsageCounter.path
	Usage
}

// NewUsageCounter returns a counter whose report lists at most `limit` subtrees. Only subtrees rooted at most `depth` levels below the
// first node are listed. A depth of 0 means any depth.
func NewUsageCounter(depth, limit int) *UsageCounter {
	return &UsageCounter{depth: depth, limit: limit}
}

// Add counts a node. The path of the root is empty.
func (c *UsageCounter) Add(path []byte, s *Stat) {
	for len(c.open) > 0 {
		end := c.open[len(c.open)-1].end
		if len(path) > end && path[end] == '/' && bytes.Equal(path[:end], c.path[:end]) {
			break
		}
		c.close()
	}
	c.path = append(c.path[:0], path...)
	c.open = append(c.open, openUsage{len(path), Usage{Nodes: 1, Bytes: int64(s.DataLength), Children: int(s.NumChildren)}})
}

// Deny records a subtree that cannot be counted.
func (c *UsageCounter) Deny() { c.report.Denied++ }

// close finishes counting the subtree of the deepest open node.
func (c *UsageCounter) close() {
	last := len(c.open) - 1
	u := c.open[last]
	if c.open = c.open[:last]; last > 0 {
		c.open[last-1].Nodes += u.Nodes
		c.open[last-1].Bytes += u.Bytes
	}
	name := func() string { return cmp.Or(string(c.path[:u.end]), RootPath) }
	if last == 0 {
		c.report.Total = u.Usage
		c.report.Total.Path = name()
	} else if c.depth == 0 || last <= c.depth {
		c.report.Largest = keepLargest(c.report.Largest, c.limit, u.Usage, name, func(u *Usage) int64 { return u.Bytes })
	}
	if u.Children > 0 {
		c.report.Widest = keepLargest(c.report.Widest, c.limit, u.Usage, name, func(u *Usage) int64 { return int64(u.Children) })
	}
}

// keepLargest inserts u into list if u is among the `limit` largest entries. The list is sorted in descending order, and ties are
// sorted by path. When the list is full, a new entry does not replace an existing entry of equal size.
func keepLargest(list []Usage, limit int, u Usage, name func() string, by func(*Usage) int64) []Usage {
	if len(list) == limit && (limit == 0 || by(&list[limit-1]) >= by(&u)) {
		return list
	}
	u.Path = name()
	at, _ := slices.BinarySearchFunc(list, u, func(a, b Usage) int { return cmp.Or(cmp.Compare(by(&b), by(&a)), cmp.Compare(a.Path, b.Path)) })
	if list = slices.Insert(list, at, u); len(list) > limit {
		list = list[:limit]
	}
	return list
}

// Report finishes counting and returns the report.
func (c *UsageCounter) Report() *UsageReport {
	for len(c.open) > 0 {
		c.close()
	}
	return &c.report
}
