package sim

import (
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

// This file checks the early replacement of a silent leader (F4): it needs a quorum, and the old leader is silent by then.

const noNeedlessElection = "F4"

// drawDetection chooses failover.leaderTimeout. A few runs have a server without a detector.
func (p *plan) drawDetection(r *rand.Rand) {
	if r.IntN(4) == 0 {
		return
	}
	p.leaderTimeout = max(p.syncTime()/pick[time.Duration](r, 2, 4, 8), 100*time.Millisecond)
	if p.stepCost > 50 {
		p.leaderTimeout = max(p.leaderTimeout, leastLimit/2)
	}
	if r.IntN(5) == 0 {
		p.withoutDetector = messages.ServerID(1 + r.IntN(p.voters))
	}
}

func (s *server) leaderTimeout() time.Duration {
	if s.id == s.w.plan.withoutDetector {
		return 0
	}
	return s.w.plan.leaderTimeout
}

// detection is the record of one process's part in early replacements.
type detection struct {
	abandoned uint32 // the epoch of the last role if the detector has ended it; otherwise 0
	// endSilence is not nil while this process leads although a successor has replaced it early.
	endSilence func()
}

// watchDetection is called when a peer has handled a message.
func (s *server) watchDetection(msg any) {
	l := s.life
	if l == nil {
		return
	}
	if m, ok := msg.(*zab.RoleEnded); ok {
		l.abandoned = 0
		if strings.Contains(m.Reason, "failover.leaderTimeout") {
			l.abandoned = l.epoch
		}
	}
	if l.endSilence != nil && l.board.Status().State != messages.Leading {
		l.stopSilence()
	}
}

func (l *life) stopSilence() {
	if l.endSilence != nil {
		l.endSilence()
		l.endSilence = nil
	}
}

// fenceOldLeader is called when a server starts to serve as the leader. If it has left its predecessor early, that server must answer no
// more pings and reads, because the timeouts of all sessions count from now.
func (w *World) fenceOldLeader(next *server) {
	const toleratedDrift = 60 // two clocks then differ by less than the lease's margin of an eighth
	if w.plan.drift > toleratedDrift {
		return
	}
	epoch := next.life.abandoned
	for _, s := range w.servers {
		if epoch != 0 && s != next && s.life != nil && s.life.epoch == epoch && s.life.endSilence == nil {
			if status := s.life.board.Status(); status.State == messages.Leading && status.Epoch == epoch {
				w.stats.add("F4: a leader was replaced while it still led")
				s.life.endSilence = w.witnessed.Leaderless(s.name)
			}
		}
	}
}

// The following scenarios of failover mode end before syncLimit, and must not cost any member its role.

func (f *failover) cutOneLink(leader *server) {
	s := f.other(leader)
	f.withoutElection(leader, func() {
		f.trace.say(s.name, "is cut off from the leader")
		f.net.Partition([]string{s.name}, []string{leader.name})
	}, func() {
		f.net.Heal(s.name, leader.name)
		f.net.Heal(leader.name, s.name)
	})
}

// pauseLearners suspends all servers except the leader, which may be suspended too.
func (f *failover) pauseLearners(leader *server) {
	var paused []*process
	all := f.rand.IntN(2) == 0
	f.withoutElection(leader, func() {
		for _, s := range f.servers {
			if s != leader || all {
				f.trace.say(s.name, "is suspended")
				s.life.process.paused = true
				paused = append(paused, s.life.process)
			}
		}
	}, func() {
		for _, p := range slices.Backward(paused) {
			p.resume()
		}
	})
}

func (f *failover) withoutElection(leader *server, harm, repair func()) {
	f.pass(4 * f.plan.tick) // the faults that have prepared the round are over
	if f.leader() != leader || slices.ContainsFunc(f.servers, func(s *server) bool { return !s.follows(leader) }) {
		return
	}
	searches := map[*server]int64{}
	for _, s := range f.servers {
		searches[s] = s.life.board.Status().Looking
	}
	harm()
	f.workUntil(f.between(0, f.plan.syncTime()-2*f.plan.tick), func() bool { return false })
	repair()
	f.pass(f.plan.tick)
	for _, s := range f.servers {
		if s.life.board.Status().Looking != searches[s] {
			f.fail(noNeedlessElection, "%s has left its role although no quorum had lost the leader", s.name)
		}
	}
}
