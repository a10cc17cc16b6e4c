package clients

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

const (
	// tableBytes limits the memory of a subtreeTable. An entry is charged the length of its path and entryBytes.
	tableBytes = 512 << 10
	entryBytes = 128
	// maxSubtreePath is the length of the longest path that gets an entry. A longer one counts only for its ancestors.
	maxSubtreePath = 1024
)

// usage is the traffic and the watches of a subtree.
type usage struct{ requests, in, out, watches int64 }

func (u *usage) add(v usage) {
	u.requests, u.in, u.out, u.watches = u.requests+v.requests, u.in+v.in, u.out+v.out, u.watches+v.watches
}

// subtreeTable sums up usage for the subtrees down to a depth below a root, in bounded memory. It is not safe for concurrent use.
//
// It is a Space-Saving summary (Metwally, Agrawal and El Abbadi, 2005) that evicts in batches. A full table drops its lighter half, and
// a subtree that enters later is ranked as if it had the weight of the heaviest entry that was dropped. A subtree that is heavier than
// that entry is therefore in the table, regardless of when its traffic began. Only the usage since the entry was created is reported, so
// results are never too high.
type subtreeTable struct {
	root    string
	depth   int
	weight  func(usage) int64
	total   usage // of the root; exact
	entries map[string]*subtreeEntry
	bytes   int
	floor   int64 // the highest rank of a dropped entry
	pruned  bool
}

type subtreeEntry struct {
	usage
	path string
	rank int64 // an upper bound of the subtree's weight
}

func newSubtreeTable(root string, depth int, weight func(usage) int64) *subtreeTable {
	return &subtreeTable{root: root, depth: depth, weight: weight, entries: map[string]*subtreeEntry{}}
}

// add counts usage for each subtree that contains path. An invalid path counts for its valid ancestors.
func (t *subtreeTable) add(path string, u usage) {
	if !messages.HasPathPrefix(path, t.root) {
		return
	}
	t.total.add(u)
	weight := t.weight(u)
	path = path[:min(len(path), maxSubtreePath+1)]
	end := len(strings.TrimSuffix(t.root, "/"))
	for level := 0; level < t.depth && end+1 < len(path); level++ {
		if next := strings.IndexByte(path[end+1:], '/'); next >= 0 {
			end += 1 + next
		} else {
			end = len(path)
		}
		e := t.entries[path[:end]]
		if e == nil {
			if end > maxSubtreePath || !messages.ValidPath(path[:end]) {
				break
			}
			e = &subtreeEntry{path: strings.Clone(path[:end]), rank: t.floor}
			t.entries[e.path] = e
			t.bytes += end + entryBytes
		}
		e.add(u)
		e.rank += weight
	}
	if t.bytes > tableBytes {
		t.prune()
	}
}

func (t *subtreeTable) prune() {
	byRank := slices.SortedFunc(maps.Values(t.entries), func(a, b *subtreeEntry) int { return cmp.Compare(a.rank, b.rank) })
	for _, e := range byRank {
		if t.bytes <= tableBytes/2 {
			break
		}
		delete(t.entries, e.path)
		t.bytes -= len(e.path) + entryBytes
		t.floor = max(t.floor, e.rank)
	}
	t.pruned = true
}
