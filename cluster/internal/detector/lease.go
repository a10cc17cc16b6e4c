package detector

import (
	"cmp"
	"math"
	"slices"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

// A new leader gives every session a full timeout. An old leader that went on answering pings until syncLimit would therefore make its
// clients believe in sessions that have expired. It answers only while it has a lease, which is a time until which no election that this
// package has caused can succeed.
//
// A learner leaves early only after a silence of at least the timeout in the last heartbeat that it has received, and it acknowledges
// nothing afterwards. The leader thus knows three kinds of promises:
//
//   - The acknowledgment of a heartbeat holds until that heartbeat's timeout has passed since it was sent.
//   - The first heartbeat to a server holds for as long, because a learner suspects only a leader from which it has had a heartbeat.
//   - A reply to Zab's Ping holds for the configured timeout, which is the lowest that this leader announces.
//
// Every election needs one member of a quorum that has promised, so the lease lasts as long as the promises of a quorum. It has no end
// while the servers that have had a heartbeat are no quorum, because no learner can then leave early.
//
// A member of a successor's quorum may join the old leader again, which steps down only when it sees that member's epoch. Such a member
// acknowledges no heartbeat, and every quorum has one, so no acknowledgment renews the lease of a leader that has been replaced.
// A first heartbeat still extends that lease once, but it confirms no session.
//
// A leader whose lease has lapsed does not step down, because its followers may only have been paused. Its clients wait, and so do those
// of the learners that still receive its heartbeats, because these may be in the same minority.
//
// The lease protects only what clients are told about their sessions, and shortens stale reads. Commits and syncs do not rely on it.

// usable returns how long the leader relies on a promise. It leaves a margin for differences in the speed of clocks. A learner that waits
// for syncLimit does not leave early at all, so that promise outlasts the leader's own check of its quorum.
func (l *lease) usable(timeoutMs int64) int64 {
	if timeoutMs >= l.d.o.SyncLimitMs {
		return 2 * timeoutMs
	}
	return timeoutMs - timeoutMs/8
}

// lease is the detector's state on a leader.
type lease struct {
	d        *Detector
	term     uint64
	promises map[messages.ServerID]promise // of the servers that have had a heartbeat
	sentAt   int64                         // when the last heartbeat was sent
	beatAt   int64                         // when the next heartbeat is due

	contactAt int64 // when the newest message that a quorum has acknowledged was sent
	alarmAt   int64 // when this lease last caused a false alarm
	lapsed    bool
	outage    bool  // a running server has missed heartbeats during this lapse
	lateAt    int64 // when a quorum first replied during this lapse
}

type promise struct {
	sentAt, until int64
	ackedAt       int64 // like sentAt, but 0 until the server has replied: it may follow a successor, which expires sessions
}

func (l *lease) acknowledged(m *messages.HeartbeatAck) {
	if p, found := l.promises[m.From]; found && m.Term == l.term {
		until := m.SentMs + l.usable(min(m.TimeoutMs, l.d.timeout.ms))
		l.promises[m.From] = promise{sentAt: max(p.sentAt, m.SentMs), until: max(p.until, until), ackedAt: max(p.ackedAt, m.SentMs)}
	}
}

// update sends the heartbeats that are due, and returns the lease.
func (l *lease) update(rules []quorum.Rule, now int64) Lease {
	d := l.d
	d.timeout.observe(now-l.contactAt, now)
	due := now >= l.beatAt
	for _, id := range d.reachable() {
		if _, found := l.promises[id]; !found {
			l.promises[id], due = promise{sentAt: now, until: now + l.usable(d.timeout.ms)}, true
		}
	}
	for id, p := range l.promises { // the timeout may have shrunk; iteration order does not matter
		p.until = min(p.until, now+l.usable(d.timeout.ms))
		l.promises[id] = p
	}
	until, contactAt := l.evaluate(rules, now)
	if l.lapsed && now >= until && contactAt-l.contactAt < d.timeout.ms/4 {
		contactAt = l.contactAt // the reply was in flight when the links failed, and its sender may have left since
	}
	if until != 0 && (l.stalled(now) || l.repliedLate(contactAt, now)) {
		l.alarmAt, due = now, true
		d.falseAlarm(d.timeout.ms, now-l.contactAt, now)
	}
	l.contactAt = max(l.contactAt, contactAt)

	lapsed := until != 0 && now >= until
	if !lapsed {
		l.outage, l.lateAt = false, 0
	}
	if due || lapsed != l.lapsed {
		l.lapsed = lapsed
		l.beat(now)
	}
	d.wakeBy(l.beatAt)
	if until > now {
		d.wakeBy(until)
	}
	return Lease{UntilMs: until, Lapsed: lapsed, ContactMs: l.contactAt}
}

// stalled reports whether this process has just missed its lease, by so little that an election gains less than the timeout.
func (l *lease) stalled(now int64) bool {
	silentMs := now - l.sentAt
	return l.beatAt != 0 && silentMs >= l.usable(l.d.timeout.ms) && silentMs < 2*l.d.o.TimeoutMs
}

// repliedLate reports whether a quorum still follows during a lapse. Its late replies may not suffice to renew the lease, and only a longer
// timeout helps then. It does not help against an outage, so the replies after one count only if the lapse persists. The same applies to
// replies to Pings, which may overtake the signs of an outage.
func (l *lease) repliedLate(contactAt, now int64) bool {
	if !l.lapsed || contactAt <= max(l.contactAt, l.alarmAt) || now-contactAt > l.d.o.SyncLimitMs {
		return false
	}
	l.lateAt = cmp.Or(l.lateAt, now)
	lost := contactAt-l.contactAt >= l.usable(l.d.timeout.ms) // the heartbeats in between got no reply
	excused := l.outage || lost || contactAt > l.d.o.Contacts.QuorumAcknowledged()
	return !excused || now-l.lateAt >= l.d.timeout.ms
}

// evaluate returns the end of the lease, which is 0 if there is none, and the last contact with a quorum.
func (l *lease) evaluate(rules []quorum.Rule, now int64) (until, contactAt int64) {
	hadHeartbeat := func(id messages.ServerID) bool { _, found := l.promises[id]; return found }
	if !slices.ContainsFunc(rules, func(rule quorum.Rule) bool { return rule.Quorum(hadHeartbeat) }) {
		return 0, now
	}
	pingAt := l.d.o.Contacts.quorumAt.Load()
	until = max(l.reachedByQuorum(rules, func(p promise) int64 { return p.until }), pingAt+l.usable(l.d.o.TimeoutMs))
	l.d.o.Contacts.ackedAt.Store(l.reachedByQuorum(rules, func(p promise) int64 { return p.ackedAt }))
	return until, max(l.reachedByQuorum(rules, func(p promise) int64 { return p.sentAt }), pingAt)
}

// reachedByQuorum returns the highest value that the promises of a quorum reach, or 0. This server belongs to that quorum.
func (l *lease) reachedByQuorum(rules []quorum.Rule, value func(promise) int64) (highest int64) {
	of := func(id messages.ServerID) int64 {
		if id == l.d.o.Self {
			return math.MaxInt64
		}
		return value(l.promises[id])
	}
	for _, p := range l.promises { // iteration order does not matter
		if v := value(p); v > highest && isQuorum(rules, func(id messages.ServerID) bool { return of(id) >= v }) {
			highest = v
		}
	}
	return highest
}

func (l *lease) beat(now int64) {
	d := l.d
	m := &messages.Heartbeat{From: d.o.Self, Term: l.term, SentMs: now, TimeoutMs: d.timeout.ms}
	if l.lapsed {
		m.LapsedMs = max(now-l.contactAt, 1)
	}
	d.broadcast(m)
	l.sentAt, l.beatAt = now, nextInterval(d.timeout.ms, now)
}
