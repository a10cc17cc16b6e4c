package session

import (
	"maps"
	"slices"
	"sort"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Wheel decides when sessions expire. Deadlines are multiples of the tick, so the sessions of one tick form one bucket, and
// the work at a tick depends on how many sessions expire, not on how many live. A touch moves a session to a later bucket;
// most touches fall into the same tick as the one before and move nothing.
//
// All times are monotonic milliseconds. A bucket's number is its deadline divided by the tick.
type Wheel struct {
	tick     int64
	sessions map[messages.SessionID]*wheelSession
	buckets  map[int64]map[messages.SessionID]struct{}
	due      int64 // buckets up to this one have expired
	lastTick int64
}

type wheelSession struct {
	timeout     int32
	bucket      int64
	postponedMs int64 // how much of the deadline is due to postpone
	loginDue    int64 // see mayReconnect; 0 if a touch has followed the last reconnect
}

// NewWheel makes an empty wheel that begins at now.
func NewWheel(tickMs, now int64) *Wheel {
	return &Wheel{
		tick: tickMs, sessions: map[messages.SessionID]*wheelSession{}, buckets: map[int64]map[messages.SessionID]struct{}{},
		due: now / tickMs, lastTick: now,
	}
}

// bucketFor is the next tick strictly after the session's timeout.
func (w *Wheel) bucketFor(now int64, timeout int32) int64 { return (now+int64(timeout))/w.tick + 1 }

// Open enters a session with its whole timeout, or gives a known one a new timeout. first tells that the session is the
// first one in its bucket, here and below.
func (w *Wheel) Open(id messages.SessionID, timeout int32, now int64) (bucket int64, first bool) {
	s := w.sessions[id]
	if s == nil {
		s = &wheelSession{}
		w.sessions[id] = s
	}
	s.timeout = timeout
	return w.place(id, s, max(w.bucketFor(now, timeout), w.due+1))
}

// Touch moves a session to a later bucket, never to an earlier one. A session that has expired or is unknown stays as it is:
// a late touch can't revive it.
func (w *Wheel) Touch(id messages.SessionID, now int64) (bucket int64, first bool) {
	s := w.sessions[id]
	if s == nil || w.expired(s) {
		return 0, false
	}
	s.loginDue = 0
	if to := w.bucketFor(now, s.timeout); to > s.bucket {
		return w.place(id, s, to)
	}
	return 0, false
}

// unreported returns for how long a client of another member may stay active after a touch without causing another one.
func unreported(timeout int32) int64 { return int64(timeout) / jute.TouchesPerTimeout }

// touchRemote is Touch for a report from another member, which also covers the activity that follows it within unreported.
func (w *Wheel) touchRemote(id messages.SessionID, now int64) (bucket int64, first bool) {
	if s := w.sessions[id]; s != nil {
		now += unreported(s.timeout)
	}
	return w.Touch(id, now)
}

func (w *Wheel) place(id messages.SessionID, s *wheelSession, to int64) (bucket int64, first bool) {
	if s.bucket == to {
		return to, false
	}
	w.leave(id, s)
	s.bucket, s.postponedMs = to, 0
	if first = w.buckets[to] == nil; first {
		w.buckets[to] = map[messages.SessionID]struct{}{}
	}
	w.buckets[to][id] = struct{}{}
	return to, first
}

func (w *Wheel) leave(id messages.SessionID, s *wheelSession) {
	if delete(w.buckets[s.bucket], id); len(w.buckets[s.bucket]) == 0 {
		delete(w.buckets, s.bucket)
	}
}

// expired tells whether the session's bucket has expired, so that its end is under way.
func (w *Wheel) expired(s *wheelSession) bool { return s.bucket <= w.due }

// Alive tells whether a session is known and not expired.
func (w *Wheel) Alive(id messages.SessionID) bool {
	s := w.sessions[id]
	return s != nil && !w.expired(s)
}

// Close forgets a session that has ended.
func (w *Wheel) Close(id messages.SessionID) {
	if s := w.sessions[id]; s != nil {
		w.leave(id, s)
		delete(w.sessions, id)
	}
}

// Tick lists the buckets whose deadline has passed, oldest first. If the tick itself comes late by more than two ticks, the
// whole process was held up, and the touches of that time still wait in sockets and mailboxes. Nothing expires then, and
// every session has one tick more.
func (w *Wheel) Tick(now int64) (due []int64) {
	late := now-w.lastTick > 3*w.tick
	w.lastTick = now
	if late {
		return nil
	}
	upTo := now / w.tick
	for b := range w.buckets {
		if b <= upTo && b > w.due {
			due = append(due, b)
		}
	}
	sort.Slice(due, func(i, j int) bool { return due[i] < due[j] })
	w.due = max(w.due, upTo)
	return due
}

// NextTick is how many milliseconds are left to the next multiple of the tick.
func (w *Wheel) NextTick(now int64) int64 { return w.tick - now%w.tick }

// Members lists a bucket's sessions by id.
func (w *Wheel) Members(bucket int64) []messages.SessionID {
	return slices.Sorted(maps.Keys(w.buckets[bucket]))
}

// Called tells whether the bucket's deadline has passed.
func (w *Wheel) Called(bucket int64) bool { return bucket <= w.due }

// Len is the number of sessions, those that are ending included.
func (w *Wheel) Len() int { return len(w.sessions) }

// Report lists the buckets by deadline, for operators.
func (w *Wheel) Report() messages.SessionReport {
	var r messages.SessionReport
	for b := range w.buckets {
		r.Buckets = append(r.Buckets, messages.BucketReport{Deadline: b * w.tick})
	}
	sort.Slice(r.Buckets, func(i, j int) bool { return r.Buckets[i].Deadline < r.Buckets[j].Deadline })
	for i := range r.Buckets {
		r.Buckets[i].Sessions = w.Members(r.Buckets[i].Deadline / w.tick)
	}
	return r
}
