package connection

import "slices"

// A member must not answer a session that may have expired (F5). One rule decides that, on the leader and on learners: a session's lease
// lasts for its timeout T from its last confirmed touch.
//
// A touch is confirmed if the leader has received it while the session was alive, and a quorum has followed that leader after the touch.
// The first condition binds the current leader. The second binds every later one, because a new leader gives each session a full timeout.
// There are two kinds of confirmations:
//
//   - Zab's heartbeats confirm all touches up to some time (engine.Lease.ConfirmTouches). They do not show that the session was still
//     alive, so they count only while its lease lasts.
//   - A lease is overdue after T/2. The connection then requests a renewal (actors/session/actor_renewal.go), which the leader grants only
//     to a live session. A renewal does not wait behind proposals or for TCP's backoff, and it also restores a lease that has ended.
//
// A leader without a failure detector grants no renewals. Its heartbeats therefore count at any time, and T is at least two ticks, because
// they may be half a tick apart. An expiry then ends the connection only when its commit arrives.
//
// Requests wait while the session has no lease. A member that is cut off should disconnect the client before that, so that it can continue
// elsewhere. The connection is closed once the lease has been overdue for T/4, but not within 7T/12 of the last contact with the leader.
// That outlasts an outage of T/2, and still leaves time to a client that pings every T/3.

// minLeaseTimeoutMs replaces shorter session timeouts, whose leases would end with ordinary delays.
const minLeaseTimeoutMs = 1500

// renewalsPerTimeout is the rate at which an overdue lease repeats its request.
const renewalsPerTimeout = 32

// sessionLease is the lease of a connection's session. All times are monotonic milliseconds.
type sessionLease struct {
	timeout     int64       // 0 until the connection has a session
	noRenewals  bool        // the leader grants none
	confirmedAt int64       // the time of the last confirmed touch
	contactAt   int64       // the last contact with the leader while the lease lasted
	overdueAt   int64       // when the connection first found the lease overdue; 0 if it is not
	unreported  []sentTouch // the touches that the leader may lack, oldest first
}

// sentTouch is a touch, and a time at which it was in the mailbox of the session tracker.
type sentTouch struct{ at, sentAt int64 }

func (l *sessionLease) lasts(now int64) bool { return l.timeout == 0 || now < l.confirmedAt+l.timeout }

// touched records a touch that has just been sent. A list that spans a whole timeout is no longer extended, because no heartbeat can
// confirm its end in time.
func (l *sessionLease) touched(at, now int64) {
	if n := len(l.unreported); n > 1 && at-l.unreported[0].at > l.timeout {
		l.unreported = l.unreported[:n-1]
	}
	l.unreported = append(l.unreported, sentTouch{at, now})
}

// heartbeats records that Zab's heartbeats have confirmed the touches that were sent before a time.
func (l *sessionLease) heartbeats(before, contactAt, now int64) {
	n := 0
	for n < len(l.unreported) && l.unreported[n].sentAt < before {
		n++
	}
	if l.lasts(now) || l.noRenewals {
		l.contactAt = max(l.contactAt, contactAt)
		if n > 0 {
			l.confirmedAt = max(l.confirmedAt, l.unreported[n-1].at)
		}
	}
	l.unreported = slices.Delete(l.unreported, 0, n)
}

// renewed records that the leader has confirmed a touch.
func (l *sessionLease) renewed(at, now int64) {
	if at > l.confirmedAt {
		l.confirmedAt, l.contactAt = at, now
		l.unreported = slices.DeleteFunc(l.unreported, func(t sentTouch) bool { return t.at <= at })
	}
}

// leaseAction is the result of sessionLease.check.
type leaseAction uint8

const (
	leaseRest  leaseAction = iota // no check is needed until the next touch
	leaseWait                     // check again later
	leaseRenew                    // request a renewal, and check again later
	leaseClose                    // disconnect the client
)

// check returns the next action, and the time until the next check.
func (l *sessionLease) check(lastTouch, now int64) (action leaseAction, waitMs int64) {
	if lastTouch <= l.confirmedAt {
		l.overdueAt = 0
		return leaseRest, 0
	}
	if due := l.confirmedAt + l.timeout/2; now < due {
		l.overdueAt = 0
		return leaseWait, due - now
	}
	if l.overdueAt == 0 {
		l.overdueAt = now
	}
	if left := max(l.overdueAt+l.timeout/4, l.contactAt+l.timeout*7/12) - now; left > 0 {
		return leaseRenew, min(left, l.timeout/renewalsPerTimeout)
	}
	return leaseClose, 0
}
