package detector

import (
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// Silence is evidence against the leader only if the network works. A learner that has missed two heartbeats therefore starts to send empty
// Suspicions, which show the others that they can still hear it. A learner that does not receive these from a quorum is isolated. When the
// isolation ends, the leader gets as long again, and at least one timeout, because TCP doubles its retransmission interval and links return
// one by one. Only then does the learner accuse the leader, by naming it in its Suspicions.
//
// A learner whose timeout has passed joins another server's accusation immediately. The last member of a quorum to lose the leader is not
// isolated, so a real failure is noticed no later than the timeout. These rules only delay a departure, so they break no promise that the
// lease relies on.

// watch is the detector's state on a server that has had a heartbeat from a leader. It outlasts the learner's role until the next one
// begins, because the other members need this server's suspicion for their quorum.
type watch struct {
	d      *Detector
	leader messages.ServerID
	term   uint64

	leads     bool  // false once the leader has announced another state, or has closed its link
	beatAt    int64 // when its last heartbeat arrived
	heardAt   int64 // when its last message arrived, on either link
	promised  int64 // the latest time that this server has promised to wait for
	timeoutMs int64 // in its last heartbeat
	pausedMs  int64 // how long this server did not run since heardAt
	lapsedAt  int64 // the leader's last contact with a quorum if its lease has lapsed; otherwise 0

	suspects bool  // the timeout has passed
	accuses  bool  // the others have been notified of that
	accuseAt int64 // the end of the wait that follows an isolation
	repeatAt int64 // when the next Suspicion is due
}

func (w *watch) waitMs() int64 { return max(w.timeoutMs, w.d.timeout.ms) }

func (w *watch) follows() bool {
	return w.d.leader == w.leader && w.d.o.Contacts.heardFrom(w.leader) != abandoned
}

func (w *watch) heartbeat(m *messages.Heartbeat, now int64) {
	w.term, w.leads, w.beatAt, w.timeoutMs, w.lapsedAt = m.Term, true, now, m.TimeoutMs, 0
	w.promised = max(w.promised, now+m.TimeoutMs)
	if m.LapsedMs > 0 {
		w.lapsedAt = max(now-m.LapsedMs, 1)
	}
	w.heard(now, now)
	if w.follows() && !w.d.superseded {
		w.d.send(w.leader, &messages.HeartbeatAck{From: w.d.o.Self, Term: m.Term, SentMs: m.SentMs, TimeoutMs: m.TimeoutMs})
	}
}

// heard records a message that has arrived from the leader at the given time.
func (w *watch) heard(at, now int64) {
	if at <= w.heardAt {
		return
	}
	if w.suspects && w.follows() && !w.outage() {
		// No quorum has agreed, so the false alarm is only counted. A longer timeout would prevent nothing and delay the next failover.
		w.d.alarms, w.d.lastAlarmAt = w.d.alarms+1, now
	}
	w.retract()
	w.heardAt, w.pausedMs = at, min(w.pausedMs, now-at)
	w.accuseAt = 0
}

// outage reports whether the current silence is known to have affected other servers too.
func (w *watch) outage() bool {
	missedLeader := func(id messages.ServerID) bool { return w.d.suspicions[id].at > w.heardAt }
	return w.lapsedAt != 0 || slices.ContainsFunc(w.d.reachable(), missedLeader)
}

// paused records that this server has not run for a time. The leader's messages may be waiting in a socket.
func (w *watch) paused(ms, now int64) { w.pausedMs = min(w.pausedMs+ms, now-w.heardAt) }

func (w *watch) retract() {
	if w.accuses {
		w.d.broadcast(&messages.Suspicion{From: w.d.o.Self})
	}
	w.suspects, w.accuses = false, false
}

// update suspects or abandons the leader if it is time, and returns the state of the leader's lease.
func (w *watch) update(e Ensemble, now int64) Lease {
	d := w.d
	w.heard(d.o.Contacts.heardFrom(w.leader), now)
	if w.heardAt-w.beatAt > w.waitMs() {
		w.lapsedAt = 0 // only the election link is silent, so no heartbeat would ever report the renewal
	}
	d.wakeBy(nextInterval(w.waitMs(), now))
	w.checkIsolation(e, now)
	switch deadline := max(w.promised, w.heardAt+w.waitMs()+w.pausedMs); {
	case !w.leads:
		w.retract()
	case now < deadline && !w.suspects:
		d.timeout.observe(now-w.heardAt, now)
		d.wakeBy(deadline)
	default:
		w.suspect(e, now)
	}
	w.report(now)
	if w.lapsedAt == 0 || d.leader != w.leader {
		return Lease{}
	}
	return Lease{UntilMs: w.lapsedAt, Lapsed: true, ContactMs: w.lapsedAt}
}

// checkIsolation postpones the accusation if no quorum has been heard for half of the timeout.
func (w *watch) checkIsolation(e Ensemble, now int64) {
	since := w.heardAt + w.pausedMs
	heard := func(id messages.ServerID) bool {
		return id == w.d.o.Self || now-max(since, w.d.suspicions[id].at) < w.waitMs()/2
	}
	if !isQuorum(e.Rules, heard) {
		w.accuseAt = now + max(now-since, w.waitMs()) + intervalMs(w.waitMs()) // the isolation may last until the next check
	}
}

// report sends a Suspicion at each interval while the leader is silent.
func (w *watch) report(now int64) {
	if !w.leads {
		return
	}
	interval := intervalMs(w.waitMs())
	if due := max(w.repeatAt, w.heardAt+2*interval); now < due {
		w.d.wakeBy(due)
		return
	}
	m := &messages.Suspicion{From: w.d.o.Self}
	if w.accuses {
		m.Leader, m.Term = w.leader, w.term
	}
	w.d.broadcast(m)
	w.repeatAt = now + interval
}

func (w *watch) suspect(e Ensemble, now int64) {
	d := w.d
	if !w.suspects && w.follows() {
		d.out.Events = append(d.out.Events, Suspected{Leader: w.leader, SilentMs: now - w.heardAt})
	}
	w.suspects = true
	hasLost := func(id messages.ServerID) bool {
		s := d.suspicions[id]
		return id == d.o.Self || e.HasNextLeader(id) || (s.Leader == w.leader && s.Term == w.term && now-s.at <= w.waitMs())
	}
	if !w.accuses && (now >= w.accuseAt || slices.ContainsFunc(d.reachable(), hasLost)) {
		w.accuses, w.repeatAt = true, now
	}
	early := w.waitMs() < d.o.SyncLimitMs // otherwise the learner's own limit applies, and the lease relies on that
	if early && d.leader == w.leader && isQuorum(e.Rules, hasLost) && d.o.Contacts.abandon(w.leader, w.heardAt) {
		d.depart(w, now)
		d.out.Events = append(d.out.Events, Abandoned{Leader: w.leader})
	}
}
