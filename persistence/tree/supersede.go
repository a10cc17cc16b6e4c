package tree

import (
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// Supersession raises the counters of a restored tree above everything that the clients of a running ensemble can have seen: the values
// of the backup, of the ensemble's tree, and of the nodes that the ensemble has deleted. Each node gets the restore's zxid as its mzxid, as
// its pzxid if it ever had a child, and as its czxid unless it has existed ever since the backup.
//
// No snapshot of the restored tree may be in progress during a call.
type Supersession struct {
	t           *Tree
	source      messages.Zxid // the last transaction in the backup
	anticipated bool
	changed     bool
}

// Supersede starts a supersession by a tree for which Restore has been called. source is the last zxid that it had before.
func (t *Tree) Supersede(source messages.Zxid) *Supersession {
	return &Supersession{t: t, source: source}
}

// anticipatedAtOnce is how many nodes are looked up while the writer of the live tree waits.
const anticipatedAtOnce = 256

// anticipatedDelay is the minimum session delay that Anticipate sets, in milliseconds.
const anticipatedDelay = 60_000

// Anticipate raises the counters over a tree that is still being written, with room for that many more writes to each node. A snapshot
// that is taken afterwards stays usable unless Finish reports otherwise.
func (s *Supersession) Anticipate(live *Shared, room int32) {
	t := s.t
	slots, paths := make([]uint32, 0, anticipatedAtOnce), make([]string, 0, anticipatedAtOnce)
	flush := func() {
		live.Read(func(was *Tree) {
			for i, slot := range slots {
				s.raise(slot, paths[i], was, was.find(paths[i]), room)
			}
		})
		slots, paths = slots[:0], paths[:0]
	}
	t.walk(rootSlot, func(slot uint32) {
		if slots, paths = append(slots, slot), append(paths, t.path(slot)); len(slots) == anticipatedAtOnce {
			flush()
		}
	})
	flush()
	var known tombstones
	live.Read(func(was *Tree) { known, t.sessionDelay = was.tombstones.clone(), was.delayAfter(anticipatedDelay) })
	t.tombstones.inherit(&known)
	t.tombstones.since = t.zxid // the nodes that the restore deletes are recorded by Finish
	s.anticipated = true
}

// Finish raises the counters over the final state of the ensemble, and records the nodes that the restore deletes. New sessions are to
// wait for at least minDelay milliseconds; with 0 they do not wait. It reports whether an earlier snapshot of the tree is outdated.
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

// visit handles a path and all below it. slot and old are its nodes in the restored tree and in was; one of them may be none.
func (s *Supersession) visit(slot uint32, path []byte, was *Tree, old uint32) {
	t, shared := s.t, 0
	if slot == none {
		t.tombstones.add(hashPath(text(path)), Node{was, old}.Counters())
	} else {
		s.raise(slot, text(path), was, old, 0)
	}
	if len(path) > 1 {
		path = append(path, '/')
	}
	if slot != none {
		for child := range (Node{t, slot}).Children {
			name, match := child.Name(), none
			if old != none {
				match = was.findChild(old, text(name))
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
		if name := child.Name(); slot == none || t.findChild(slot, text(name)) == none {
			s.visit(none, append(path, name...), was, child.slot)
		}
	}
}

// raise raises one node. old is the node at the same path in was, or none.
func (s *Supersession) raise(slot uint32, path string, was *Tree, old uint32, room int32) {
	t, n, hash := s.t, Node{s.t, slot}, hashPath(path)
	seen, survived := was.tombstones.get(hash), false
	if old != none {
		seen, survived = seen.Max(Node{was, old}.Counters()), Node{was, old}.Czxid() == n.Czxid()
	}
	if !s.anticipated {
		seen = seen.Max(n.Counters().Plus(was.Reserve(s.source, survived)))
	}
	next := seen.Plus(room).Above(n.NumChildren()).Max(n.Counters())
	if old != none && next.Aversion == 0 && !slices.Equal(n.ACL(), Node{was, old}.ACL()) {
		next.Aversion = 1
	}
	czxid, mzxid := n.Czxid(), t.zxid
	if !survived && (old != none || !s.anticipated) { // a node that was deleted only after Anticipate may keep its czxid
		czxid = t.zxid
	}
	if path == messages.ConfigPath { // it is the ensemble's own, apart from its children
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
		d := t.dirFor(slot)
		d.creates, d.pzxid = next.Creates, t.zxid
	}
	t.digest += t.statDigest(hash, nd)
}

// delayAfter returns the session delay of this tree's replacement: at least minDelay, the longest session timeout, and the delay of an
// earlier restore that may not have passed yet.
func (t *Tree) delayAfter(minDelay int32) int32 {
	delay := max(minDelay, t.sessionDelay)
	for i := range t.sessions.records {
		delay = max(delay, t.sessions.records[i].timeout)
	}
	return delay
}

// SessionDelay returns for how many milliseconds a leader must refuse new sessions unless every member has confirmed that it no longer
// serves the state before a restore. It is 0 from the first session after the restore on.
func (t *Tree) SessionDelay() int32 { return t.sessionDelay }
