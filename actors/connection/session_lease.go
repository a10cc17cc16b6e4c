package connection

// A learner that is cut off must not answer a session that its leader may have expired (F5). The limit is per session, so that a slow
// link does not stop the sessions that are still safe.
//
// Let T be the session's timeout, and C the time that engine.Lease.Confirm has recorded. The leader has the touches up to about half a
// tick before C, which is at most T/4. A client that is never silent for more than 2T/5 was therefore known to be active at C - 0.65T or
// later, so its session outlasts C + T/3. A later leader restarts the timeout. After a longer silence, the session is only safe until T
// after the start of that silence, until the touch that has ended it is confirmed.
//
// Requests then wait, because the outage may end. At C + 7T/12, the connection is closed. That outlasts an outage of T/2, and a client that
// pings every T/3 can still continue its session at another member. The wait always outlasts half a tick, because that is the longest
// interval between the heartbeats of a healthy leader.
//
// A leader that is cut off may have a successor, so the same limits apply to its sessions. There, C is at most half a tick after the last
// contact with a quorum. Silences do not matter, because the leader has its own touches.

// minLeaseTimeoutMs replaces shorter session timeouts, whose leases would lapse with ordinary delays.
const minLeaseTimeoutMs = 1500

// silence is a client's long period without a request, in monotonic milliseconds. Only the last two matter: if an earlier one is
// unconfirmed, C + T/3 has passed.
type silence struct{ from, to int64 }

func (c *Conn) leaseTimeoutMs() int64 { return max(int64(c.timeout), minLeaseTimeoutMs) }

// recordSilence is called before each touch.
func (c *Conn) recordSilence(nowMs int64) {
	if c.touched != 0 && nowMs-c.touched > c.leaseTimeoutMs()*2/5 {
		c.silences = [2]silence{c.silences[1], {from: c.touched, to: nowMs}}
	}
}

// sessionLease reports whether the session may have expired. If so, it also returns how long the connection may wait.
func (c *Conn) sessionLease(confirmedUs, nowUs int64, onLeader bool) (lapsed bool, waitMs int64) {
	if confirmedUs == 0 || c.session == 0 {
		return false, 0
	}
	confirmed, now, timeout := confirmedUs/1000, nowUs/1000, c.leaseTimeoutMs()
	until := confirmed + timeout/3
	for _, s := range c.silences {
		if !onLeader && s.to != 0 && s.to >= confirmed-c.opts.TickMs/2 {
			until = min(until, s.from+timeout)
		}
	}
	return now >= until, confirmed + max(timeout, c.opts.TickMs)*7/12 - now
}
