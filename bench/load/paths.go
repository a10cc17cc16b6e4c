//go:build unix

package load

import (
	"fmt"
	"strings"

	"github.com/troupekeeper/troupe/bench/internal/owned"
	"github.com/troupekeeper/troupe/bench/wire"
)

// Requests on any path and of any kind, and events on them, as recipes need them.

// PathWatcher is a load that leaves watches on paths of its own with
// [Session.Call]. It is told of all events, and no other load method is.
type PathWatcher interface {
	// PathEvent is called when a watch fires, with the protocol's type of the
	// event. An error says that nobody asked for it, which is a wrong answer.
	PathEvent(s *Session, kind int32, path string) error
}

// Call sends any request: an opcode of the protocol, and the record as the
// protocol encodes it. The answer comes as [wire.OpRecipe] with the tag as its key;
// [Session.Answer] holds its record, which only the load can check.
func (s *Session) Call(code int32, tag uint32, record []byte) {
	if b, start, ok := s.beginRecipe(code, tag); ok {
		s.end(append(b, record...), start)
	}
}

// Answer is the record of the answer to a [Session.Call] that is being handled.
// It is valid until the callback returns.
func (s *Session) Answer() []byte { return s.record }

// beginRecipe starts a request of a recipe. The tag comes back with the answer.
func (s *Session) beginRecipe(code int32, tag uint32) (b []byte, start int, ok bool) {
	b, start, ok = s.begin(wire.OpRecipe, tag)
	if ok {
		be.PutUint32(b[len(b)-4:], uint32(code))
	}
	return b, start, ok
}

// CreatePath creates a node with a new value of key 0.
func (s *Session) CreatePath(tag uint32, path string, kind wire.CreateKind) {
	if b, start, ok := s.beginRecipe(wire.OpCreate.Code(), tag); ok {
		b = append(s.appendNewValue(wire.AppendString(b, path), 0), owned.ACL(s.loop.keys.ValueBytes)...)
		s.end(be.AppendUint32(b, uint32(kind)), start)
	}
}

// DeletePath deletes a node, whatever its version.
func (s *Session) DeletePath(tag uint32, path string) {
	if b, start, ok := s.beginRecipe(wire.OpDelete.Code(), tag); ok {
		s.end(be.AppendUint32(wire.AppendString(b, path), ^uint32(0)), start)
	}
}

// ReadPath gets data, existence or children of a node.
func (s *Session) ReadPath(op wire.Op, tag uint32, path string, watch bool) {
	if b, start, ok := s.beginRecipe(op.Code(), tag); ok {
		flag := byte(0)
		if watch {
			flag = 1
		}
		s.end(append(wire.AppendString(b, path), flag), start)
	}
}

// Fail counts a wrong answer that only the load could notice.
func (s *Session) Fail(why error) { s.loop.rec.fail(why) }

// Names reads the list that answered a request for children.
func (s *Session) Names() ([]string, error) { return wire.ParseNames(s.record) }

// Created reads the path that answered a create.
func (s *Session) Created(prefix string) (path string, err error) {
	if len(s.record) < 4 || len(s.record) != 4+int(be.Uint32(s.record)) || !strings.HasPrefix(string(s.record[4:]), prefix) {
		return "", fmt.Errorf("create of %s returned a different path", prefix)
	}
	return string(s.record[4:]), nil
}
