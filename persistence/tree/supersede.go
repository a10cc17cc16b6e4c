package tree

import (
	"math"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// Supersession raises the counters of a restored tree above every value that clients of the running ensemble may have seen: the values
// in the backup, in the ensemble's tree, and in the nodes that the ensemble has deleted. The restore's zxid becomes the mzxid of every
// node. It also becomes the pzxid of nodes that ever had a child, and the czxid of nodes that have not existed continuously since the
// backup.
//
// No snapshot of the restored tree may be in progress while a method of Supersession runs.
type Supersession struct {
	t           *Tree
	source      messages.Zxid // the last transaction in the backup
	forked      bool          // the history may have continued after source, in another ensemble
	anticipated bool
	changed     bool
}

// Supersede creates a Supersession for a tree that is being restored with Restore. source is the tree's last zxid before the restore.
// For a backup of another ensemble, call Fork first, so that the counters get a margin for the later writes of that ensemble.
func (t *Tree) Supersede(source messages.Zxid) *Supersession {
	return &Supersession{t: t, source: source, forked: t.ForkedAfter(source)}
}

// Found turns a backup's tree into the first state of a new ensemble, by restoring it at the given zxid in place of an empty tree.
func (t *Tree) Found(zxid messages.Zxid, empty *Tree) {
	source := t.zxid
	t.Fork(source)
	s := t.Supersede(source)
	t.Restore(zxid, empty.ConfigNode())
	s.Finish(empty, 0)
	t.Fork(source) // Finish has adopted the empty tree's record
}

// anticipateBatch is the number of nodes that are looked up at a time while the live tree's writer is blocked.
const anticipateBatch = 256

// anticipatedDelay is the minimum session delay that Anticipate sets, in milliseconds.
const anticipatedDelay = 60_000

// Anticipate raises the counters above those of a live tree that is still being modified, with a margin for the given number of
// additional writes to each node. A snapshot taken afterward remains usable unless Finish reports that the snapshot is outdated.
func (s *Supersession) Anticipate(live *Shared, room int32) {
	t := s.t
	slots, paths := make([]uint32, 0, anticipateBatch), make([]string, 0, anticipateBatch)
	flush := func() {
		live.Read(func(was *Tree) {
			for i, slot := range slots {
				s.raise(slot, paths[i], was, was.find(paths[i]), room)
			}
		})
		slots, paths = slots[:0], paths[:0]
	}
	t.walk(rootSlot, func(slot uint32) {
		if slots, paths = append(slots, slot), append(paths, t.path(slot)); len(slots) == anticipateBatch {
			flush()
		}
	})
	flush()
	var known tombstones
	live.Read(func(was *Tree) { known, t.sessionDelay = was.tombstones.clone(), was.delayAfter(anticipatedDelay) })
	t.tombstones.inherit(&known)
	t.tombstones.since = t.zxid // Finish records the nodes that the restore deletes
	s.anticipated = true
}

// Finish raises the counters above those in the ensemble's final tree (the argument was), and records the nodes that the restore
// deletes. New sessions must wait at least minDelay milliseconds; if minDelay is 0, they do not wait at all. Finish reports whether an
// earlier snapshot of the tree is outdated.
func (s *Supersession) Finish(was *Tree, minDelay int32) (outdated bool) {
	t := s.t
	s.changed = false
	t.tombstones.inherit(&was.tombstones)
	s.visit(rootSlot, append(make([]byte, 0, 1024), '/'), was, rootSlot)
	written := t.sessionDelay
	if t.sessionDelay = 0; minDelay > 0 {
		t.sessionDelay = was.delayAfter(minDelay)
	}
	return s.changed || t.sessionDelay > written
}

// visit processes a path and its descendants. slot is the path's node in the restored tree, and old is its node in the replaced tree
// (was). Either may have the value none.
func (s *Supersession) visit(slot uint32, path []byte, was *Tree, old uint32) {
	t, shared := s.t, 0
	if slot == none {
		t.tombstones.add(hashPath(asString(path)), Node{was, old}.Counters())
	} else {
		s.raise(slot, asString(path), was, old, 0)
	}
	if len(path) > 1 {
		path = append(path, '/')
	}
	if slot != none {
		for child := range (Node{t, slot}).Children {
			name, match := child.Name(), none
			if old != none {
				match = was.findChild(old, asString(name))
			}
			if match != none {
				shared++
			}
			s.visit(child.slot, append(path, name...), was, match)
		}
	}
	if old == none || shared == (Node{was, old}).NumChildren() {
		return
	}
	for child := range (Node{was, old}).Children {
		if name := child.Name(); slot == none || t.findChild(slot, asString(name)) == none {
			s.visit(none, append(path, name...), was, child.slot)
		}
	}
}

// raise raises the counters of one node. old is the node at the same path in the replaced tree (was), or the value none.
func (s *Supersession) raise(slot uint32, path string, was *Tree, old uint32, room int32) {
	t, n, hash := s.t, Node{s.t, slot}, hashPath(path)
	seen, survived := was.tombstones.get(hash), false
	if old != none {
		seen, survived = seen.Max(Node{was, old}.Counters()), Node{was, old}.Czxid() == n.Czxid()
	}
	if !s.anticipated && s.forked {
		seen = seen.Max(n.Counters().Plus(UnknownWrites))
	} else if !s.anticipated {
		seen = seen.Max(n.Counters().Plus(was.Reserve(s.source, survived)))
	}
	next := seen.Plus(room).Above(n.NumChildren()).Max(n.Counters())
	if n.Creates() < 0 && next.Creates <= math.MaxInt32 {
		next.Creates = n.Creates()
	}
	if old != none && next.Creates <= math.MaxInt32 {
		next.Creates = aboveWrapped(next.Creates, Node{was, old}.Creates(), int64(room)+int64(n.NumChildren())/2+1)
	}
	if old != none && next.Aversion == 0 && !slices.Equal(n.ACL(), Node{was, old}.ACL()) {
		next.Aversion = 1
	}
	czxid, mzxid := n.Czxid(), t.zxid
	if !survived && (old != none || !s.anticipated) { // a node that was deleted only after Anticipate may keep its czxid
		czxid = t.zxid
	}
	if path == messages.ConfigPath { // this node comes from the ensemble; only its child counters change
		next.Version, next.Aversion, czxid, mzxid = n.Version(), n.Aversion(), n.Czxid(), n.Mzxid()
	}
	if next == n.Counters() && czxid == n.Czxid() && mzxid == n.Mzxid() {
		return
	}
	s.changed = true
	nd := n.node()
	t.digest -= t.statDigest(hash, nd)
	nd.czxid, nd.mzxid, nd.version = czxid, mzxid, next.Version
	if next.Aversion != n.Aversion() {
		t.extraFor(slot).aversion = next.Aversion
	}
	if next.Creates != 0 || nd.dir() != none {
		t.dirFor(slot).pzxid = t.zxid
		t.setCreates(slot, next.Creates)
	}
	t.digest += t.statDigest(hash, nd)
}

// delayAfter returns the session delay for the tree that replaces this one. It is the maximum of minDelay, the longest session timeout,
// and the delay of an earlier restore, which may not have elapsed yet.
func (t *Tree) delayAfter(minDelay int32) int32 {
	delay := max(minDelay, t.sessionDelay)
	for i := range t.sessions.records {
		delay = max(delay, t.sessions.records[i].timeout)
	}
	return delay
}

// SessionDelay returns the time in milliseconds for which a leader must refuse new sessions after a restore, unless every member has
// confirmed that it no longer serves the previous state. It is 0 once the first session after the restore has been created.
func (t *Tree) SessionDelay() int32 { return t.sessionDelay }
