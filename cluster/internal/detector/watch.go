package detector

import "github.com/troupekeeper/troupe/messages"

// needlessFactor decides whether the replacement of a leader was needless: it was if that leader's process is heard again within so many
// configured timeouts after the departure. Otherwise the election has spared the clients a long wait.
const needlessFactor = 3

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

	suspects bool
	repeatAt int64 // when the suspicion is sent again
}

// departure is a role that the detector has ended.
type departure struct {
	leader            messages.ServerID
	incarnation       uint64
	heardAt, waitedMs int64
}

func (w *watch) waitMs() int64 { return max(w.timeoutMs, w.d.timeout.ms) }

func (w *watch) follows() bool {
	return w.d.leader == w.leader && w.d.o.Contacts.heardFrom(w.leader) != abandoned
}

func (w *watch) heartbeat(m *messages.Heartbeat, now int64) {
	w.heard(now, now)
	w.term, w.leads, w.beatAt, w.timeoutMs, w.lapsedAt = m.Term, true, now, m.TimeoutMs, 0
	w.promised = max(w.promised, now+m.TimeoutMs)
	if m.LapsedMs > 0 {
		w.lapsedAt = max(now-m.LapsedMs, 1)
	}
	if w.follows() {
		w.d.send(w.leader, &messages.HeartbeatAck{From: w.d.o.Self, Term: m.Term, SentMs: m.SentMs, TimeoutMs: m.TimeoutMs})
	}
}

// heard records a message that has arrived from the leader at the given time.
func (w *watch) heard(at, now int64) {
	if at <= w.heardAt {
		return
	}
	if w.suspects && w.follows() { // no quorum has agreed, so a longer timeout would prevent nothing and delay the next failover
		w.d.falseAlarm(0, at-w.heardAt, now)
	}
	w.retract()
	w.heardAt, w.pausedMs = at, min(w.pausedMs, now-at)
}

// paused records that this server has not run for a time. The leader's messages may be waiting in a socket.
func (w *watch) paused(ms, now int64) { w.pausedMs = min(w.pausedMs+ms, now-w.heardAt) }

func (w *watch) retract() {
	if w.suspects {
		w.suspects = false
		w.d.broadcast(&messages.Suspicion{From: w.d.o.Self})
	}
}

// update suspects or abandons the leader if it is time, and returns the state of the leader's lease.
func (w *watch) update(e Ensemble, now int64) Lease {
	d := w.d
	w.heard(d.o.Contacts.heardFrom(w.leader), now)
	if w.heardAt-w.beatAt > w.waitMs() {
		w.lapsedAt = 0 // only the election link is silent, so no heartbeat would ever report the renewal
	}
	d.wakeBy(now + intervalMs(w.waitMs()))
	switch deadline := max(w.promised, w.heardAt+w.waitMs()+w.pausedMs); {
	case !w.leads:
		w.retract()
	case now < deadline && !w.suspects:
		d.timeout.observe(now-w.heardAt, now)
		d.wakeBy(deadline)
	default:
		w.suspect(e, now)
	}
	if w.lapsedAt == 0 || d.leader != w.leader {
		return Lease{}
	}
	return Lease{UntilMs: w.lapsedAt, Lapsed: true, ContactMs: w.lapsedAt}
}

func (w *watch) suspect(e Ensemble, now int64) {
	d := w.d
	if !w.suspects && w.follows() {
		d.out.Events = append(d.out.Events, Suspected{Leader: w.leader, SilentMs: now - w.heardAt})
	}
	if !w.suspects || now >= w.repeatAt {
		w.suspects, w.repeatAt = true, now+intervalMs(w.waitMs())
		d.broadcast(&messages.Suspicion{From: d.o.Self, Leader: w.leader, Term: w.term})
	}
	hasLost := func(id messages.ServerID) bool {
		s := d.suspicions[id]
		return id == d.o.Self || e.HasNextLeader(id) || (s.Leader == w.leader && s.Term == w.term && now-s.at <= w.waitMs())
	}
	early := w.waitMs() < d.o.SyncLimitMs // otherwise the learner's own limit applies, and the lease relies on that
	if early && d.leader == w.leader && isQuorum(e.Rules, hasLost) && d.o.Contacts.abandon(w.leader, w.heardAt) {
		d.departure = &departure{leader: w.leader, incarnation: d.incarnations[w.leader], heardAt: w.heardAt, waitedMs: w.waitMs()}
		d.out.Events = append(d.out.Events, Abandoned{Leader: w.leader})
	}
}
