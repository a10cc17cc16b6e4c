package sim

import "time"

// maxHandshakeHold is how long a member without a leader may leave a connect request unanswered before it sends the client elsewhere.
const maxHandshakeHold = time.Second

// checkHandshakes checks that no member without a leader holds a handshake for too long.
func (f *failover) checkHandshakes() {
	for _, c := range f.clients {
		v := c.visit
		if v == nil || v.ready || v.t == nil || v.s.life == nil || v.lives != v.s.lives { // a rebooted machine knows no earlier connection
			continue
		}
		l := v.s.life
		if l.outage == nil || l.transferring || l.process.paused || f.net.Impaired(c.name, v.s.name) {
			v.heldSince = 0
			continue
		}
		if v.heldSince <= max(l.outage.since, l.process.resumedAt) {
			v.heldSince = f.clock.us
		}
		if held := f.since(v.heldSince); held > maxHandshakeHold+f.plan.tick {
			v.errorf(disconnectsInTime, "the member has had no leader for %v, but has neither answered nor refused the handshake", held)
		}
	}
}

// countHeldHandshake counts a granted session whose handshake has outlasted a search for a leader.
func (v *visit) countHeldHandshake(reconnect bool) {
	switch {
	case v.life == nil || v.began >= v.life.recoveredAt:
	case reconnect:
		v.c.w.stats.add("reconnect answered after a change of leader")
	default:
		v.c.w.stats.add("new session granted after a change of leader")
	}
}
