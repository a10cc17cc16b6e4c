package tree

import (
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// tombstones stores an upper bound on the counters of deleted nodes, keyed by the hash of the path, so that a restored node can get
// higher counters than any deleted node at its path. Nodes whose counters were all 0 leave no entry.
//
// Memory use is bounded: when there are too many exact entries, they are merged ("folded") into buckets that several paths share. A
// bound that is too high only makes a restored node skip some numbers. Tombstones are not part of the digest, because they may differ
// between members.
type tombstones struct {
	exact map[uint64]Counters
	// entries with very high counters; never folded, because they would bring the other paths in their bucket close to overflow
	large   map[uint64]Counters
	buckets []Counters // nil until the first fold
	// since is the zxid after which every deletion is recorded. Earlier deletions may be missing, because earlier releases and ZooKeeper
	// keep no tombstones.
	since messages.Zxid
	// forked is the last zxid of the backup from which this ensemble was bootstrapped, or 0 if there is none. The backup's original
	// ensemble may have continued past that zxid.
	forked messages.Zxid
}

const (
	maxExactTombstones = 1 << 13
	tombstoneBuckets   = 1 << 14
	largeCounter       = 1 << 28
)

// UnknownWrites is the assumed maximum number of changes to a node during a period of which the tree has no record.
const UnknownWrites = 10_000_000

func (s *tombstones) add(hash uint64, c Counters) {
	if c == (Counters{}) {
		return
	}
	entries := &s.exact
	if max(uint64(c.Version), uint64(c.Aversion), uint64(c.Creates)) >= largeCounter {
		entries = &s.large
	}
	if *entries == nil {
		*entries = map[uint64]Counters{}
	}
	(*entries)[hash] = (*entries)[hash].Max(c)
	if len(s.exact) > maxExactTombstones {
		for hash, c := range s.exact { // each bucket takes the maximum, so the order does not matter
			s.addToBucket(hash, c)
		}
		clear(s.exact)
	}
}

func (s *tombstones) addToBucket(hash uint64, c Counters) {
	if s.buckets == nil {
		s.buckets = make([]Counters, tombstoneBuckets)
	}
	b := &s.buckets[hash%tombstoneBuckets]
	*b = b.Max(c)
}

func (s *tombstones) get(hash uint64) Counters {
	c := s.exact[hash].Max(s.large[hash])
	if s.buckets != nil {
		c = c.Max(s.buckets[hash%tombstoneBuckets])
	}
	return c
}

func (s *tombstones) empty() bool { return len(s.exact)+len(s.large)+len(s.buckets) == 0 }

func (s *tombstones) clone() tombstones {
	c := *s
	c.exact, c.large, c.buckets = maps.Clone(s.exact), maps.Clone(s.large), slices.Clone(s.buckets)
	return c
}

// inherit adds the entries of an ensemble's tombstones, and adopts the period that they cover.
func (s *tombstones) inherit(o *tombstones) {
	for i, c := range o.buckets {
		s.addToBucket(uint64(i), c)
	}
	for _, entries := range []map[uint64]Counters{o.exact, o.large} {
		for _, hash := range slices.Sorted(maps.Keys(entries)) { // the order decides which entries are folded
			s.add(hash, entries[hash])
		}
	}
	s.since, s.forked = o.since, o.forked
}

// Deleted returns an upper bound on the counters of deleted nodes at a path, as far as this tree has recorded them; see Reserve.
func (t *Tree) Deleted(path string) Counters { return t.tombstones.get(hashPath(path)) }

// Reserve returns the safety margin to add to the counters that a node had at the zxid given as source. The margin is UnknownWrites if
// this tree has no record of some period after that zxid, and 0 otherwise. The argument survived means that the node has not been
// deleted since that zxid.
func (t *Tree) Reserve(source messages.Zxid, survived bool) int32 {
	if t.ForkedAfter(source) || !survived && source < t.tombstones.since {
		return UnknownWrites
	}
	return 0
}

// Fork records that this tree starts a new ensemble from a backup that ends at the given zxid.
func (t *Tree) Fork(backup messages.Zxid) { t.tombstones.forked = backup }

// ForkPoint returns the zxid that was passed to Fork, or 0 if this ensemble was not bootstrapped from a backup.
func (t *Tree) ForkPoint() messages.Zxid { return t.tombstones.forked }

// ForkedAfter reports whether this ensemble was bootstrapped from a backup that includes the given zxid. Clients of the backup's
// original ensemble may have seen later changes, of which this tree has no record.
func (t *Tree) ForkedAfter(source messages.Zxid) bool {
	return t.tombstones.forked != 0 && source <= t.tombstones.forked
}
