package tree

import (
	"encoding/binary"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// Snapshot is the image of a tree at one zxid, handed out in small portions while the tree goes on. Whoever changes a
// node that Next hasn't reached yet leaves its former self here first, and the next call hands that out before it goes on.
// So the memory that it costs grows with what changes between two calls, not with the tree, and not with the time that the
// snapshot takes.
//
// Next only reads the tree: it may run on another goroutine as long as no Apply runs at the same moment. BeginSnapshot
// and Close change the tree, as Apply does.
type Snapshot struct {
	t        *Tree
	summary  Summary
	header   HeaderRecord
	end      EndRecord
	acls     []aclEntry // the table as it was: its ids may mean something else by now
	sessions []sessionRecord
	extended *extension // nil: there is none, or it has been emitted
	covers   int64      // Tree.unsaved when the snapshot began

	phase  snapshotPhase
	at     int      // position in acls or sessions
	cursor uint32   // slots below it are done with
	limit  uint32   // slots from it on came later
	passed []uint64 // a bit for each slot below limit that the walk leaves out: its node was saved, or it had none
	saved  savedNodes
	done   int
	buf    []byte
}

type snapshotPhase uint8

const (
	phaseHeader snapshotPhase = iota
	phaseACLs
	phaseSessions
	phaseNodes
	phaseEnd
	phaseDone
)

// BeginSnapshot starts an image of the tree as it is now. There is one at a time: the former one must be closed.
func (t *Tree) BeginSnapshot() *Snapshot {
	if t.snapshot != nil {
		panic("tree: a snapshot is already in progress")
	}
	s := &Snapshot{
		t:        t,
		summary:  t.Summary(),
		acls:     slices.Clone(t.acls.entries),
		sessions: slices.Clone(t.sessions.records),
		extended: t.cloneForSnapshot(),
		covers:   t.unsaved,
		limit:    t.nodes.size(),
		passed:   make([]uint64, t.nodes.size()/64),
	}
	s.header = HeaderRecord{
		Zxid: t.zxid, Nodes: uint64(t.nodes.live), Sessions: uint64(t.SessionCount()),
		ACLs: uint64(len(t.acls.entries) - len(t.acls.vacant)), excessCreates: t.HasExcessCreates(),
	}
	if s.extended != nil {
		s.header.ACLs++
	}
	s.end = EndRecord{Nodes: uint64(t.nodes.live), Digest: t.digest}
	t.snapshot = s
	return s
}

// Zxid is the transaction up to which the image has everything.
func (s *Snapshot) Zxid() messages.Zxid { return s.header.Zxid }

// Summary is what a person may want to know of the image.
func (s *Snapshot) Summary() Summary { return s.summary }

// Total is the number of nodes of the image.
func (s *Snapshot) Total() int { return int(s.header.Nodes) }

// Done is how many of them have been emitted.
func (s *Snapshot) Done() int { return s.done }

// Close ends the snapshot, finished or not. From then on the tree saves nothing for it.
func (s *Snapshot) Close() {
	if s.t != nil {
		s.t.snapshot = nil
		if s.phase == phaseDone {
			s.t.unsaved -= s.covers
		}
	}
	*s = Snapshot{summary: s.summary, header: s.header, done: s.done, phase: phaseDone}
}

// CloseSnapshot ends the snapshot that is being taken, if there is one: whoever takes a tree over from others doesn't know
// whether they had time to end theirs.
func (t *Tree) CloseSnapshot() {
	if t.snapshot != nil {
		t.snapshot.Close()
	}
}

// Next emits the next records, with up to maxNodes nodes (or sessions, or ACLs) among them, and tells whether that was
// all. A record's bytes are only valid during the call of emit. After an error of emit the snapshot is of no use.
func (s *Snapshot) Next(emit func(kind byte, record []byte) error, maxNodes int) (done bool, err error) {
	for left := max(maxNodes, 1); left > 0 && s.phase != phaseDone; left-- {
		if err := s.step(emit); err != nil {
			return false, err
		}
	}
	return s.phase == phaseDone, nil
}

// step emits one record, or none at the end of a phase.
func (s *Snapshot) step(emit func(kind byte, record []byte) error) error {
	switch s.phase {
	case phaseHeader:
		s.nextPhase()
		return emit(KindHeader, s.header.encode(nil))
	case phaseACLs:
		return s.stepACL(emit)
	case phaseSessions:
		return s.stepSession(emit)
	case phaseNodes:
		return s.stepNode(emit)
	case phaseEnd:
		s.nextPhase()
		return emit(KindEnd, s.end.encode(nil))
	}
	return nil
}

func (s *Snapshot) nextPhase() { s.phase, s.at = s.phase+1, 0 }

func (s *Snapshot) stepACL(emit func(kind byte, record []byte) error) error {
	for ; s.at < len(s.acls); s.at++ {
		if e := &s.acls[s.at]; e.refs > 0 {
			r := ACLRecord{ID: uint32(s.at), List: e.list}
			s.at++
			s.buf = r.encode(s.buf[:0])
			return emit(KindACL, s.buf)
		}
	}
	if e := s.extended; e != nil {
		s.extended = nil
		return emit(KindACL, e.aclRecord().encode(nil))
	}
	s.nextPhase()
	return nil
}

func (s *Snapshot) stepSession(emit func(kind byte, record []byte) error) error {
	for ; s.at < len(s.sessions); s.at++ {
		if r := &s.sessions[s.at]; r.id != 0 {
			rec := SessionRecord{ID: r.id, Timeout: r.timeout, Password: r.password}
			s.at++
			s.buf = rec.encode(s.buf[:0])
			return emit(KindSession, s.buf)
		}
	}
	s.nextPhase()
	return nil
}

// stepNode emits a node that was saved, or else the next one of the walk. All that can still change is saved before the walk passes it, so
// nothing is left when the walk is at its end.
func (s *Snapshot) stepNode(emit func(kind byte, record []byte) error) error {
	if record := s.saved.next(); record != nil {
		s.done++
		return emit(KindNode, record)
	}
	slot := s.t.nodes.next(s.cursor)
	for slot < s.limit && s.hasPassed(slot) { // none is the largest number
		slot = s.t.nodes.next(slot + 1)
	}
	if slot >= s.limit {
		s.cursor = s.limit
		s.nextPhase()
		return nil
	}
	s.cursor = slot + 1
	r := s.t.record(slot)
	s.done++
	s.buf = r.encode(s.buf[:0])
	return emit(KindNode, s.buf)
}

func (s *Snapshot) hasPassed(slot uint32) bool { return s.passed[slot/64]&(1<<(slot%64)) != 0 }

// pass tells whether a slot still had to be looked at, and leaves it out from now on.
func (s *Snapshot) pass(slot uint32) bool {
	if slot < s.cursor || slot >= s.limit || s.hasPassed(slot) {
		return false
	}
	s.passed[slot/64] |= 1 << (slot % 64)
	return true
}

// beforeChange saves a node that is about to change or go, unless that has happened or Next has passed it.
func (s *Snapshot) beforeChange(slot uint32) {
	if s.pass(slot) {
		r := s.t.record(slot)
		s.saved.add(&r)
	}
}

// beforeCreate notes that a slot had no node, or another one that beforeChange has saved.
func (s *Snapshot) beforeCreate(slot uint32) { s.pass(slot) }

// record is a node as a snapshot has it. Name and Data are the arena's, good until the next change.
func (t *Tree) record(slot uint32) NodeRecord {
	nd := t.nodes.at(slot)
	e := t.arena.get(nd.ref)
	return NodeRecord{
		Slot: slot, Parent: e.parent, Name: e.name, Data: e.data,
		Czxid: nd.czxid, Mzxid: nd.mzxid, Pzxid: t.pzxidOf(nd), Ctime: t.ctime(nd), Mtime: t.mtime(nd),
		Version: nd.version, Creates: t.createsOf(nd, t.dirOf(nd)),
		Owner: t.ownerOf(nd), ACL: t.aclOf(nd), Aversion: t.aversionOf(nd),
	}
}

// savedNodes are the records of nodes as they were before they changed, encoded, the oldest first. They wait in chunks for the next call of
// Snapshot.Next, so they take the memory of what changes between two calls.
type savedNodes struct {
	chunks [][]byte // of records, each behind its length
	at     int      // where the next record begins in the first chunk
	spare  []byte   // a chunk that is done with
}

const (
	savedChunk     = 64 << 10
	savedHead      = 4               // the length of a record
	nodeRecordMost = 10 * nodeFields // bytes of a node's record beside name and data, at most
)

func (q *savedNodes) add(r *NodeRecord) {
	last := len(q.chunks) - 1
	if size := savedHead + nodeRecordMost + len(r.Name) + len(r.Data); last < 0 || cap(q.chunks[last])-len(q.chunks[last]) < size {
		q.chunks = append(q.chunks, q.chunk(size))
		last++
	}
	chunk := q.chunks[last]
	from := len(chunk)
	chunk = r.encode(append(chunk, make([]byte, savedHead)...))
	binary.LittleEndian.PutUint32(chunk[from:], uint32(len(chunk)-from-savedHead))
	q.chunks[last] = chunk
}

func (q *savedNodes) chunk(size int) []byte {
	if size > savedChunk || q.spare == nil {
		return make([]byte, 0, max(savedChunk, size))
	}
	chunk := q.spare
	q.spare = nil
	return chunk
}

// next takes the oldest record out; nil: there is none. Its bytes are good until the next call of any method.
func (q *savedNodes) next() []byte {
	for len(q.chunks) > 0 && q.at == len(q.chunks[0]) {
		if cap(q.chunks[0]) == savedChunk { // not that of one large node
			q.spare = q.chunks[0][:0]
		}
		q.chunks[0] = nil
		q.chunks, q.at = q.chunks[1:], 0
	}
	if len(q.chunks) == 0 {
		return nil
	}
	from := q.at + savedHead
	q.at = from + int(binary.LittleEndian.Uint32(q.chunks[0][q.at:]))
	return q.chunks[0][from:q.at]
}
