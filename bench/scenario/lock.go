//go:build unix

package scenario

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
)

// Lock has all sessions contend for one lock, as the recipe without a herd has
// it: an ephemeral sequential node each, and a watch on the one before. Who
// holds the lock gives it up at once. Timed is each hand-over, from sending the
// delete that gives the lock up until the next holder knows.
func Lock() load.Scenario {
	s := recipe("lock", "hand-over of a lock between all sessions", func(p load.Part, parent string) load.Load {
		return &lock{parent: parent, waiters: make(map[*load.Session]*lockWaiter), line: make(map[string]struct{})}
	})
	s.Round = wire.OpHandOver
	return s
}

// Steps of a session, as tags of its requests.
const (
	lockCreate = iota
	lockList
	lockWatch
	lockRelease
)

var errTwoHolders = errors.New("a session acquired the lock while another was ahead of it in line")

type lock struct {
	load.Quiet
	parent   string
	waiters  map[*load.Session]*lockWaiter
	line     map[string]struct{} // nodes acknowledged whose delete was not sent yet
	released time.Duration       // when the lock was given up last; 0: never
	moved    time.Duration       // when anybody got on
}

// lockWaiter is the place of a session in the line.
type lockWaiter struct {
	name   string // of its node
	before string // path of the node that it watches
}

// Start queues the session up.
func (k *lock) Start(s *load.Session) {
	k.waiters[s] = &lockWaiter{}
	s.CreatePath(lockCreate, k.parent+"/lock-", wire.EphemeralSequential)
}

// Expected applies if another load wraps this one, which hides ExpectedAt.
func (*lock) Expected(_ wire.Op, code int32) bool { return code == wire.CodeNoNode }

// ExpectedAt accepts that the node before is gone already. Answered reports the loss of the holder's own node as a wrong reply.
func (*lock) ExpectedAt(step uint32, code int32) bool {
	return code == wire.CodeNoNode && (step == lockWatch || step == lockRelease)
}

// Answered goes on to the next step.
func (k *lock) Answered(s *load.Session, op wire.Op, step uint32, code int32) {
	if op != wire.OpRecipe {
		return
	}
	w := k.waiters[s]
	k.moved = s.Now()
	switch {
	case step == lockWatch && code == wire.CodeNoNode:
		s.ReadPath(wire.OpChildren, lockList, k.parent, false)
	case code != wire.CodeOK:
		if step == lockRelease {
			s.Fail(errors.New("the lock holder's node no longer exists"))
		}
	case step == lockCreate:
		path, err := s.Created(k.parent + "/lock-")
		if err != nil {
			s.Fail(err)
			return
		}
		w.name = strings.TrimPrefix(path, k.parent+"/")
		k.line[w.name] = struct{}{}
		s.ReadPath(wire.OpChildren, lockList, k.parent, false)
	case step == lockList:
		k.listed(s, w)
	case step == lockRelease:
		s.CreatePath(lockCreate, k.parent+"/lock-", wire.EphemeralSequential)
	}
}

// listed takes the lock if the session is first in line, and else watches who
// is before it.
func (k *lock) listed(s *load.Session, w *lockWaiter) {
	names, err := s.Names()
	at := slices.Index(names, w.name)
	if err == nil && at < 0 {
		err = errors.New("a session does not see its own node among the lock's children")
	}
	if err != nil {
		s.Fail(err)
		return
	}
	if at > 0 {
		w.before = k.parent + "/" + names[at-1]
		s.ReadPath(wire.OpExists, lockWatch, w.before, true)
		return
	}
	for other := range k.line {
		if other < w.name {
			s.Fail(errTwoHolders)
		}
	}
	if k.released > 0 {
		s.Record(wire.OpHandOver, s.Now()-k.released)
	}
	delete(k.line, w.name)
	k.released = s.Now()
	s.DeletePath(lockRelease, k.parent+"/"+w.name)
}

// PathEvent looks again who is first in line.
func (k *lock) PathEvent(s *load.Session, kind int32, path string) error {
	w := k.waiters[s]
	if w == nil || path != w.before || kind != wire.EventDeleted {
		return load.ErrUnaskedEvent
	}
	w.before, k.moved = "", s.Now()
	s.ReadPath(wire.OpChildren, lockList, k.parent, false)
	return nil
}

// Tick notices an event that does not come.
func (k *lock) Tick(now time.Duration, sessions []*load.Session) { stalled(now, k.moved, sessions) }
