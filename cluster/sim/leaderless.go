package sim

import (
	"time"

	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

// outage is a period in which a server's own status shows no established leader. It tells the clients' history when F2 applies.
type outage struct {
	since int64
	end   func() // ends the period in the clients' history; nil until the period has begun there
}

// suspendTime is how long a server may take to suspend its connections. It is enough because messages take no time.
const suspendTime = time.Millisecond

func (l *life) hasLeader() bool {
	st := l.board.Status()
	return st.State != messages.Looking && st.Phase == zab.PhaseBroadcast
}

// watchLeader starts or ends a server's outage. Runs with a slow processor or with blocked actors have no bound for suspendTime.
func (s *server) watchLeader() {
	w, l := s.w, s.life
	switch {
	case l == nil || s.standalone || w.plan.stepCost > 0 || w.resolves:
	case l.hasLeader():
		if l.outage != nil {
			l.transferring, l.recoveredAt = false, w.clock.us
		}
		l.endOutage()
	case l.outage == nil:
		l.outage = &outage{since: w.clock.us}
		if l.transferring { // a planned transfer does not suspend the connections
			s.beginSilence(l, zab.TransferLimit+suspendTime)
		} else {
			s.beginSilence(l, suspendTime)
		}
	}
}

// beginSilence requires silence of a server once it has run for a time without interruption.
func (s *server) beginSilence(l *life, after time.Duration) {
	o, since := l.outage, s.w.clock.us
	l.process.After(after, func() {
		switch {
		case l.outage != o:
		case l.process.resumedAt >= since:
			s.beginSilence(l, after)
		default:
			o.end = s.w.witnessed.Leaderless(s.name)
		}
	})
}

// lostTwoLeadersSince reports whether the server has found a leader since a time, and has lost that one too. Its own deadline then counts
// from the second loss, so a client that has waited since the first may give up earlier. l may be nil.
func (l *life) lostTwoLeadersSince(us int64) bool {
	return l != nil && l.outage != nil && l.recoveredAt > us
}

func (l *life) endOutage() {
	if l.outage != nil && l.outage.end != nil {
		l.outage.end()
	}
	l.outage = nil
}
