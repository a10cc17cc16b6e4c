//go:build unix

package load

import (
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/bench/wire"
)

// Watches: a get that leaves one, the event that it fires, and what a load that
// waits for events needs besides.

var errNoEvent = errors.New("timed out waiting for a watch event")

// ErrUnaskedEvent says that a watch fired which nobody has left.
var ErrUnaskedEvent = errors.New("received a watch event without a matching watch")

// Watch asks for the data of a key and leaves a watch on it. When the key is
// set, the load's Event is called once.
func (s *Session) Watch(key uint32) { s.readKey(wire.OpWatch, key, 1) }

// Now is the time since the run began, as of the last read call.
func (s *Session) Now() time.Duration { return s.loop.now }

// Record counts something that the load itself has timed, as if it were the
// answer to a request of that kind.
func (s *Session) Record(op wire.Op, took time.Duration) {
	if op == s.loop.round {
		s.loop.lastRound = s.loop.now
	}
	s.loop.rec.done(op, took)
}

// GiveUp ends a session from which an event is missing, and counts it as lost.
// It may be called from the load's Tick only.
func (s *Session) GiveUp() {
	if s.state == stateOpen {
		s.loop.drop(s, fmt.Errorf("session with %v: %w", s.addr, errNoEvent))
	}
}

// Watches counts the watches of [Session.Watch] whose event has not come yet.
func (s *Session) Watches() int { return len(s.armed) }

// arm notes a watch, which servers keep once for each key and session.
func (s *Session) arm(key uint32, record []byte) {
	if s.armed == nil {
		s.armed = make(map[uint32]uint32)
	}
	s.armed[key] = versionOf(record)
}

// versionOf returns the version in the record of a verified reply to a get.
func versionOf(record []byte) uint32 {
	const offset = 32
	return be.Uint32(record[len(record)-wire.StatBytes+offset:])
}

// checkWatched returns an error if a get shows a change whose watch event has not arrived.
func (s *Session) checkWatched(key uint32, record []byte) error {
	if version, watched := s.armed[key]; watched && version != versionOf(record) {
		return errors.New("a read shows a change of a watched key, but the watch event is missing")
	}
	return nil
}

// event handles the record of a watch event. One that no watch asked for, or
// that tells of something else than was done, is wrong.
func (l *loop) event(s *Session, record []byte) error {
	kind, state, path, err := wire.ParseEvent(record)
	if err != nil || l.halted() {
		return err
	}
	if recipe, ok := l.load.(PathWatcher); ok {
		return recipe.PathEvent(s, kind, string(path))
	}
	key, ok := l.keys.KeyOf(path)
	if ok {
		_, ok = s.armed[key]
	}
	if !ok {
		return fmt.Errorf("%w: %s", ErrUnaskedEvent, path)
	}
	if kind != wire.EventDataChanged || state != wire.EventStateConnected {
		return fmt.Errorf("watch event on %s has type %d and state %d, want %d and %d",
			path, kind, state, wire.EventDataChanged, wire.EventStateConnected)
	}
	delete(s.armed, key)
	l.load.Event(s, key)
	return nil
}
