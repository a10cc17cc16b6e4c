package sim

import (
	"slices"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// The promises that failover mode checks, in addition to those of package guarantees.
const (
	staysConnected    = "F1"
	disconnectsInTime = "F2"
)

// readOnlyDelay is how long a member searches for a leader before it enters read-only mode.
const readOnlyDelay = 2 * time.Second

func (c *client) sessionTimeout() time.Duration { return time.Duration(c.timeout) * time.Millisecond }

func (f *failover) since(us int64) time.Duration {
	return time.Duration(f.clock.us-us) * time.Microsecond
}

// noticeTime returns how long a server may take to notice that it is cut off.
func (f *failover) noticeTime() time.Duration { return f.plan.syncTime() + 2*f.plan.tick }

// checkDeadlines checks that members without a leader have disconnected their clients in time. The time counts from the partition, if
// there is one, and from the moment at which the member's status showed the loss.
func (f *failover) checkDeadlines() {
	f.checkHandshakes()
	for _, v := range f.connected() {
		l := v.s.life
		if l == nil || l.process.paused || v.life != l || f.net.Impaired(v.c.name, v.s.name) {
			continue
		}
		timeout, hold, slack := v.c.sessionTimeout(), f.plan.holdTime(), f.plan.tick
		if o := l.outage; o != nil && !l.transferring && f.since(max(o.since, l.process.resumedAt)) > min(hold, timeout/2)+slack {
			v.errorf(disconnectsInTime, "the connection is open %v after the member lost its leader", f.since(o.since))
		}
		limit := min(f.noticeTime()+hold, max(timeout/2, f.noticeTime()+min(time.Second, timeout/4)))
		if at, cut := f.cutOff[v.s]; cut && f.since(at) > limit+slack {
			v.errorf(disconnectsInTime, "the connection is open %v after the member was cut off; the session timeout is %v", f.since(at), timeout)
		}
	}
}

// disconnected is called when a server has closed a connection. A client whose member is cut off continues its session at the leader.
func (f *failover) disconnected(v *visit) {
	if !v.ready || v.closing || v.abandoned() {
		return
	}
	v.droppedAt = f.clock.us
	c, leader := v.c, f.leader()
	if _, cut := f.cutOff[v.s]; !cut || !f.recovered() || f.plan.localSessions || c.sessionTimeout() < 4*f.noticeTime() {
		return
	}
	f.later(0, func() {
		if c.visit == nil && !f.net.Impaired(c.name, leader.name) {
			c.connect(leader)
			c.visit.rescued = true
			c.visit.onReady = func(*visit) { f.stats.add("F2: session continued outside the minority") }
		}
	})
}

// judge accounts for the connections that were open when the leader was removed.
func (f *failover) judge() {
	if f.forgotten {
		f.doubtfulUntil = f.clock.us
	}
	for _, v := range f.witnesses {
		switch {
		case f.failed():
		case v.usable() && f.deposed[v.s]:
			f.stats.add("F1: connection kept by the old leader")
		case v.usable():
			f.stats.add("F1: connection kept")
		case v.droppedAt != 0:
			reason := f.exception(v)
			if reason == "" {
				v.errorf(staysConnected, "the member closed the connection at %v, %v into the round, with %d requests pending",
					time.Duration(v.droppedAt)*time.Microsecond, time.Duration(v.droppedAt-f.began)*time.Microsecond, len(v.asked))
			}
			f.stats.add("F1: connection closed: " + reason)
		case v.timedOut && !f.harmed[v.s] && v.c.sessionTimeout() >= 4*f.noticeTime():
			v.errorf(disconnectsInTime, "the member neither answered nor closed the connection within the client's read timeout")
		}
	}
}

// exception returns the documented reason for which a member may have closed a connection, or "" if there is none. It relies on the faults
// and on the history, not on the reason that the member gives.
func (f *failover) exception(v *visit) string {
	waited, timeout := time.Duration(v.droppedAt-f.began)*time.Microsecond, v.c.sessionTimeout()
	silent := f.plan.tick // the last contact with the leader may be a heartbeat older than the first fault
	if f.overtaken[v.s] {
		silent = f.plan.syncTime() // such a member assumes the worst case
	}
	switch {
	case v.life == nil || v.life.process.dead:
		return "the member crashed"
	case f.plan.holdTime() == 0:
		return "holdClients is 0"
	case waited >= min(f.plan.holdTime(), max(timeout/2-silent, min(time.Second, timeout/4))):
		return "no leader in time"
	case v.began < f.doubtfulUntil:
		return "a member of the new quorum had restarted"
	case f.lagged[v.s] && waited >= f.plan.syncTime()-f.plan.tick:
		return "the member lagged by syncLimit"
	case f.plan.readOnly && waited >= readOnlyDelay:
		return "the member entered read-only mode"
	case f.needsTree[v.s]:
		return "the new leader needed a member that had rebuilt its pipeline"
	case f.copied[v.s]:
		return "the member received a snapshot"
	case f.rejoined[v.s] && len(v.asked) > 0:
		return "the member rejoined the same leader with requests pending"
	case f.lostRejection(v):
		return "the member missed a rejection and the session's next write"
	case slices.ContainsFunc(f.visits, v.mayBeReplacedBy):
		return "the session may have moved"
	}
	return ""
}

// lostRejection reports whether a connection has an unanswered write without a transaction, followed by one with a transaction that
// its member has not received from the old leader.
func (f *failover) lostRejection(v *visit) bool {
	rejected := false
	for _, q := range v.asked {
		zxid, committed := f.history.xids[v.session][q.xid]
		if committed && rejected && !slices.Contains(f.received[v.s], zxid) {
			return true
		}
		rejected = !committed && (rejected || q.op.IsWrite())
	}
	session := f.history.sessions[v.session] // the upgrade of a local session is a write too
	return rejected && f.plan.localUpgrading && session != nil && session.opened > v.last
}

func (f *failover) noteReceived(s *server, items []messages.Proposal) {
	for i := range items {
		f.received[s] = append(f.received[s], items[i].Header.Zxid)
	}
}

// mayBeReplacedBy reports whether another connection has an unanswered connect request for the same session, which may arrive late.
func (v *visit) mayBeReplacedBy(other *visit) bool {
	return other != v && other.session == v.session && other.t != nil && !other.ready
}

// checkReply verifies that the session of a current connection has not been lost to a stale connection or to the failover.
func (f *failover) checkReply(v *visit, q question, h jute.ReplyHeader) {
	if h.Err == messages.ErrSessionMoved && !v.abandoned() && !slices.ContainsFunc(f.visits, v.mayBeReplacedBy) {
		v.errorf(staysConnected, "%v#%d returned %q on the session's newest connection", q.op, q.xid, h.Err)
	}
}
