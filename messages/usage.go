package messages

import (
	"bytes"
	"cmp"
	"math"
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
	depth           int
	path            []byte // path of the last node
	open            []openUsage
	largest, widest ranking
	report          UsageReport
}

// openUsage is a node whose subtree has not been completely counted yet.
type openUsage struct {
	end int // length of its path in UsageCounter.path
	Usage
}

// NewUsageCounter returns a counter whose report lists at most `limit` subtrees. Only subtrees rooted at most `depth` levels below the
// first node are listed. A depth of 0 means any depth.
func NewUsageCounter(depth, limit int) *UsageCounter {
	return &UsageCounter{
		depth:   depth,
		largest: ranking{limit: limit, by: func(u Usage) int64 { return u.Bytes }},
		widest:  ranking{limit: limit, by: func(u Usage) int64 { return int64(u.Children) }},
	}
}

// Leave finishes counting the subtrees that do not contain path, or all subtrees if path is nil, and reports whether it is done. It
// subtracts its work, in units of about a nanosecond, from *budget and stops when that is used up, but always finishes at least one
// subtree. Add and Report do the same without a limit, so only a caller that must bound its work needs Leave.
func (c *UsageCounter) Leave(path []byte, budget *int) (done bool) {
	for first := true; len(c.open) > 0; first = false {
		end := c.open[len(c.open)-1].end
		if len(path) > end && path[end] == '/' && bytes.Equal(path[:end], c.path[:end]) {
			break
		}
		if *budget <= 0 && !first {
			return false
		}
		*budget -= c.close()
	}
	return true
}

// Add counts a node. The path of the root is empty.
func (c *UsageCounter) Add(path []byte, s *Stat) {
	unlimited := math.MaxInt
	c.Leave(path, &unlimited)
	c.path = append(c.path[:0], path...)
	c.open = append(c.open, openUsage{len(path), Usage{Nodes: 1, Bytes: int64(s.DataLength), Children: int(s.NumChildren)}})
}

// Deny records a subtree that cannot be counted.
func (c *UsageCounter) Deny() { c.report.Denied++ }

// close finishes counting the subtree of the deepest open node and returns the work done.
func (c *UsageCounter) close() (work int) {
	last := len(c.open) - 1
	u := c.open[last]
	if c.open = c.open[:last]; last > 0 {
		c.open[last-1].Nodes += u.Nodes
		c.open[last-1].Bytes += u.Bytes
	}
	path := c.path[:u.end]
	if last == 0 {
		c.report.Total = u.Usage
		c.report.Total.Path = cmp.Or(string(path), RootPath)
	} else if c.depth == 0 || last <= c.depth {
		work += c.largest.add(u.Usage, path)
	}
	if u.Children > 0 {
		work += c.widest.add(u.Usage, path)
	}
	return work + closeWork + len(path)/8
}

const (
	// closeWork is the work of finishing a subtree, apart from handling its path and listing it.
	closeWork = 32
	// maxRankingBytes limits the total length of the paths in one list of a report. A list of very long paths has fewer entries.
	maxRankingBytes = 1 << 20
)

// ranking holds the largest subtrees in descending order. Ties are sorted by path.
type ranking struct {
	list  []Usage
	limit int
	bytes int // total length of the paths
	by    func(Usage) int64
}

// add inserts u if it is among the largest entries, and returns the work done. When the list is full, a new entry does not replace an
// existing entry of equal size.
func (r *ranking) add(u Usage, path []byte) (work int) {
	if len(r.list) == r.limit && (r.limit == 0 || r.by(r.list[r.limit-1]) >= r.by(u)) {
		return 0
	}
	u.Path = cmp.Or(string(path), RootPath)
	at, _ := slices.BinarySearchFunc(r.list, u, func(a, b Usage) int {
		return cmp.Or(cmp.Compare(r.by(b), r.by(a)), cmp.Compare(a.Path, b.Path))
	})
	r.list = slices.Insert(r.list, at, u)
	r.bytes += len(u.Path)
	for last := len(r.list) - 1; last >= r.limit || r.bytes > maxRankingBytes && last > 0; last-- {
		r.bytes -= len(r.list[last].Path)
		r.list, r.limit = slices.Delete(r.list, last, last+1), last // a smaller subtree must not take the position of a dropped one
	}
	return len(path) + 2*len(r.list)
}

// Report finishes counting and returns the report.
func (c *UsageCounter) Report() *UsageReport {
	for len(c.open) > 0 {
		c.close()
	}
	c.report.Largest, c.report.Widest = c.largest.list, c.widest.list
	return &c.report
}
