//go:build unix

package load

import (
	"fmt"

	"github.com/troupekeeper/troupe/bench/internal/owned"
	"github.com/troupekeeper/troupe/bench/wire"
)

// This file has the requests other than get, set, create and delete of a key, and the checks for their replies.

// Exists requests the Stat of a key, without setting a watch.
func (s *Session) Exists(key uint32) { s.readKey(wire.OpExists, key, 0) }

// Children lists a directory of the keyspace, without setting a watch.
func (s *Session) Children(dir uint32) {
	b, start, ok := s.begin(wire.OpChildren, dir)
	if !ok {
		return
	}
	k := &s.loop.keys
	b = be.AppendUint32(b, uint32(k.DirBytes()))
	s.end(append(k.AppendDir(b, dir), 0), start)
}

// Multi sets several keys to new values in one transaction.
func (s *Session) Multi(keys ...uint32) {
	b, start, ok := s.begin(wire.OpMulti, uint32(len(keys)))
	if !ok {
		return
	}
	for _, key := range keys {
		b = wire.AppendMultiHeader(b, wire.OpSet.Code(), false)
		b = s.appendNewValue(s.appendKey(b, key), key)
		b = be.AppendUint32(b, ^uint32(0))
	}
	s.end(wire.AppendMultiHeader(b, -1, true), start)
}

// CreateAs creates a key's node with the given kind. Sequential nodes are created in a separate directory of the keyspace. When the
// reply arrives, [Session.Number] returns the sequence number.
func (s *Session) CreateAs(key uint32, kind wire.CreateKind) {
	op := wire.OpCreate
	if kind.Numbered() {
		op = wire.OpCreateSequential
	}
	b, start, ok := s.begin(op, key)
	if !ok {
		return
	}
	if kind.Numbered() {
		b = wire.AppendString(b, s.loop.keys.NumberedPrefix(key))
	} else {
		b = s.appendKey(b, key)
	}
	b = append(s.appendNewValue(b, key), owned.ACL(s.loop.keys.ValueBytes)...)
	s.end(be.AppendUint32(b, uint32(kind)), start)
}

// DeleteNumbered deletes a sequential node.
func (s *Session) DeleteNumbered(key uint32, number int32) {
	if b, start, ok := s.begin(wire.OpDelete, key); ok {
		b = wire.AppendString(b, fmt.Sprintf("%s%0*d", s.loop.keys.NumberedPrefix(key), wire.NumberDigits, number))
		s.end(be.AppendUint32(b, ^uint32(0)), start)
	}
}

// Number returns the sequence number from the most recent reply to a sequential create.
func (s *Session) Number() int32 { return s.number }

// checkNode checks the record of a reply according to the type of the request.
func (s *Session) checkNode(p outstanding, record []byte) error {
	keys := &s.loop.keys
	switch p.op {
	case wire.OpExists:
		return wire.CheckStat(record, keys.ValueBytes)
	case wire.OpChildren:
		return wire.CheckChildren(record, keys, p.key)
	case wire.OpMulti:
		return wire.CheckMulti(record, int(p.key), keys.ValueBytes)
	case wire.OpCreateSequential:
		number, err := wire.CheckNumbered(record, keys.NumberedPrefix(p.key))
		if err == nil && number <= s.number {
			err = fmt.Errorf("sequential node for key %d got sequence number %d after %d", p.key, number, s.number)
		}
		s.number = number
		return err
	case wire.OpRecipe:
		s.record = record // the recipe checks the contents itself
		return nil
	}
	if len(record) != 0 {
		return fmt.Errorf("reply to %s has %d bytes, want 0", p.op, len(record))
	}
	return nil
}
