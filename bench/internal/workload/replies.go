//go:build unix

package workload

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
)

// Offsets in a Stat.
const (
	statVersion  = 32
	statCversion = 36
)

func statInt(stat []byte, offset int) int32 { return int32(be.Uint32(stat[offset:])) }

var errMalformed = errors.New("the reply is malformed")

// Expected accepts every error code, because Answered reports refusals with the operation and its path.
func (r *runner) Expected(wire.Op, int32) bool { return true }

// Answered checks a reply and sends the client's next operations.
func (r *runner) Answered(s *load.Session, op wire.Op, _ uint32, code int32) {
	if r.stopped {
		return
	}
	c := r.clients[s.Index()]
	c.heard, c.timeouts = r.control.Now(), 0
	if op == wire.OpClose {
		r.closeAnswered(c, code)
		return
	}
	q := r.pop(c)
	if q.op == expiryOp {
		r.expiryProbed(q.write.child, code == wire.CodeNoNode)
		return
	}
	k := q.op.kind
	if k == opDelete {
		k = q.write.kind
	}
	if k != opSetWatches {
		c.zxid = s.Reply().Zxid
	}
	if k == opMulti && code == wire.CodeOK {
		code = wire.MultiCode(s.Answer())
	}
	if code != wire.CodeOK {
		if code == wire.CodeNoNode && q.node != nil {
			q.node.suspect = true
		}
		r.countRefusal(q.describe(k), code, q.internal)
		r.abandon(c, q, errors.New(wire.CodeName(code)))
	} else if err := r.check(c, &q, s.Answer()); err != nil {
		r.halted = true
		s.Fail(fmt.Errorf("%s: %w", q.describe(k), err))
	} else if !q.internal {
		r.measure(k, q.at)
	}
	r.finishReconnect(c)
	r.fill(c, true)
}

// floor returns the number of changes that the client's latest reply must reflect. After a failure, the client may use a server that
// no probe could reach before the phase.
func (r *runner) floor(c *client, changes *counter) int32 {
	if r.disturbed && c.zxid < r.floorZxid {
		return 0
	}
	return changes.floor
}

func (q *request) describe(k kind) string {
	if n := cmp.Or(q.write.node, q.node); n != nil {
		return k.String() + " in subtree " + n.tree.name
	}
	return k.String()
}

// check verifies the record of a successful reply and updates the model.
func (r *runner) check(c *client, q *request, record []byte) (err error) {
	if c.probe {
		return r.probeAnswered(*q, record)
	}
	switch n := q.node; q.op.kind {
	case opGet:
		if len(record) < 4+wire.StatBytes || int(be.Uint32(record)) != len(record)-4-wire.StatBytes {
			return errMalformed
		}
		value, stat := record[4:len(record)-wire.StatBytes], record[len(record)-wire.StatBytes:]
		return cmp.Or(checkValue(n, value, stat), r.checkVersion(c, q, stat))
	case opExists:
		return r.checkVersion(c, q, record)
	case opList:
		return r.checkList(c, q, record)
	case opGetACL:
		if len(record) != len(n.tree.acl)+wire.StatBytes || !bytes.HasPrefix(record, n.tree.acl) {
			return fmt.Errorf("the ACL of %s differs from the %d entries that were set", n.path, n.tree.aclEntries)
		}
		return nil
	case opSetACL:
		if len(record) != wire.StatBytes {
			return errMalformed
		}
		return nil
	case opSync:
		if len(record) < 4 || string(record[4:]) != r.root {
			return errors.New("the reply contains a different path")
		}
		if q.op == lagOp {
			for _, s := range c.subscriptions {
				s.overdue = int(max(0, s.wanted-s.seen))
			}
		}
		return nil
	case opAddWatch:
		feed := q.feed()
		c.subscriptions[feed].activate(feed)
		return nil
	case opSetWatches:
	case opMulti:
		record, err = r.checkMulti(c, q.parts, record)
	default:
		record, err = r.checkWrite(c, q.write, record)
	}
	if err == nil && len(record) > 0 {
		return errMalformed
	}
	return err
}

// checkValue verifies that a value is complete, belongs to the node and matches its version.
func checkValue(n *node, value, stat []byte) error {
	if err := cmp.Or(wire.CheckStat(stat, len(value)), keyspace.CheckValue(value, n.id, len(value))); err != nil {
		return fmt.Errorf("%s: %w", n.path, err)
	}
	known := n.writer != nil && statInt(stat, statVersion) == n.version
	seq := uint64(len(value))<<32 | n.seq&(1<<32-1) // a short value has no room for the sequence number
	if len(value) >= keyspace.ValueHeadBytes {
		seq = keyspace.ValueSeq(value)
	}
	if int(seq>>32) != len(value) || known && seq != n.seq {
		return fmt.Errorf("the value of %s (%d bytes) was not written in version %d", n.path, len(value), statInt(stat, statVersion))
	}
	return nil
}

// checkVersion verifies that a read of a node is not stale, and records the watch that it has set.
func (r *runner) checkVersion(c *client, q *request, stat []byte) error {
	if len(stat) != wire.StatBytes {
		return errMalformed
	}
	n, version := q.node, statInt(stat, statVersion)
	low := r.floor(c, &n.data)
	if n.writer == c {
		low = max(low, n.version)
	}
	if version < low || version > n.data.sent {
		return fmt.Errorf("%s has version %d, want %d to %d", n.path, version, low, n.data.sent)
	}
	return r.observeRead(c, q, &n.data, version)
}

// listing is the state of a child list that is checked while it arrives.
type listing struct {
	started     bool
	count, left int
	initial     int
	sum         uint64
	err         error
}

// Consume checks the complete names at the start of a partial child list.
func (r *runner) Consume(s *load.Session, record []byte) int {
	c := r.clients[s.Index()]
	if c.outstanding() == 0 || c.requests[c.head].op.kind != opList {
		return 0
	}
	return len(record) - len(r.readNames(&c.listing, c.requests[c.head].node, record))
}

// readNames checks names without copying them, and returns the bytes after the last complete name.
func (r *runner) readNames(l *listing, parent *node, record []byte) []byte {
	if !l.started {
		if len(record) < 4 {
			return record
		}
		l.started, l.count = true, int(be.Uint32(record))
		l.left, record = l.count, record[4:]
	}
	t := parent.tree
	for size := 4 + t.nameLength; l.left > 0 && len(record) >= size && l.err == nil; record = record[size:] {
		origin, number, ok := t.parseName(record[4:size])
		if length := int(be.Uint32(record)); !ok || length != t.nameLength || !r.generated(parent, origin, number) {
			l.err = fmt.Errorf("%s has a child %.40q that the workload did not create", parent.path, record[4:4+min(length, len(record)-4)])
		}
		if l.left--; origin == originSetup {
			l.initial++
			l.sum += scramble(number)
		}
	}
	return record
}

// checkList verifies that a list has each initial child once, and a number of further children that fits its cversion.
func (r *runner) checkList(c *client, q *request, record []byte) error {
	n, dir := q.node, q.node.dir
	stat := r.readNames(&c.listing, n, record)
	l := c.listing
	c.listing = listing{}
	switch {
	case l.err != nil:
		return l.err
	case l.left > 0 || len(stat) != wire.StatBytes || int(statInt(stat, wire.StatChildrenOffset)) != l.count:
		return fmt.Errorf("the child list of %s is malformed, or contains names that the workload did not create", n.path)
	case l.initial != dir.initial || l.sum != dir.sum:
		return fmt.Errorf("the child list of %s does not contain each of its %d initial children once", n.path, dir.initial)
	}
	// The cversion counts creates plus deletes, and the number of children is creates minus deletes.
	changes, added := statInt(stat, statCversion)-int32(dir.initial), int32(l.count-dir.initial)
	if changes < r.floor(c, &dir.changes) || changes < added || changes+added > 2*dir.creates ||
		changes-added > 2*(dir.deletes+dir.changes.unplanned) {
		return fmt.Errorf("%s has %d added children after %d changes, which does not match the %d creates and %d deletes that were sent",
			n.path, added, changes, dir.creates, dir.deletes)
	}
	return r.observeRead(c, q, &dir.changes, changes)
}

// headerBytes is the size of the header of each result of a multi.
const headerBytes = 4 + 1 + 4

// checkMulti verifies the results of a multi and returns the bytes after them.
func (r *runner) checkMulti(c *client, parts []write, record []byte) (rest []byte, err error) {
	for _, w := range parts {
		if len(record) < headerBytes || statInt(record, 0) != int32(opCodes[w.kind]) || record[4] != 0 {
			return nil, errMalformed
		}
		if record, err = r.checkWrite(c, w, record[headerBytes:]); err != nil {
			return nil, err
		}
	}
	if len(record) < headerBytes || record[4] != 1 {
		return nil, errMalformed
	}
	return record[headerBytes:], nil
}

// checkWrite verifies the result of a write and returns the bytes after it.
func (r *runner) checkWrite(c *client, w write, record []byte) (rest []byte, err error) {
	n := w.node
	switch w.kind {
	case opSet:
		if len(record) < wire.StatBytes {
			return nil, errMalformed
		}
		version := statInt(record, statVersion)
		if version <= w.after || version > n.data.sent || version == n.version {
			return nil, fmt.Errorf("%s has the unexpected version %d after %d sets", n.path, version, n.data.sent)
		}
		if version > n.version {
			n.writer, n.version, n.seq = c, version, w.seq
		}
		r.observe(&n.data, version)
		r.changeAcked(n, &n.data)
		return record[wire.StatBytes:], wire.CheckStat(record[:wire.StatBytes], int(w.seq>>32))
	case opCreate:
		end := 4 + len(n.path) + 1 + n.tree.nameLength
		if len(record) < end {
			return nil, errMalformed
		}
		if w.child.origin == originSequential {
			_, number, _ := n.tree.parseName(record[end-n.tree.nameLength : end])
			w.child.number = uint32(number)
			c.own(w.child)
		}
		if r.record = w.child.appendPath(r.record[:0], 0); !bytes.Equal(record[:end], r.record) {
			return nil, errors.New("the reply contains a different path")
		}
		record = record[end:]
	}
	r.changeAcked(n, &n.dir.changes)
	return record, nil
}
