package zab

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// TestLearnerScenarios runs testdata/learner. The learner is server 2, and the commands are the messages of its leader.
func TestLearnerScenarios(t *testing.T) {
	runScenarios(t, "testdata/learner", learnerCommands, nil)
}

var learnerCommands = commands[Learner]{
	// learner [accepted=E] [current=E] [last=Z]: a role starts with this state on disk.
	"learner": func(l *Learner, s *step) {
		last := s.zxid("last", 0)
		current := s.epoch("current", last.Epoch())
		*l = *NewLearner(2, s.epoch("accepted", current), current, last)
	},
	"leader-info": func(l *Learner, s *step) {
		if fresh, err := l.LeaderInfo(s.epoch("epoch", 0)); !s.refused(err) {
			s.printf("%s promise", when(fresh, "new")+when(!fresh, "repeated"))
		}
	},
	// new-leader epoch=E last=Z [received=Z]: the synchronization ends. By default the learner has received the history up to last.
	"new-leader": func(l *Learner, s *step) {
		m := &messages.NewLeader{Epoch: s.epoch("epoch", 0), Last: s.zxid("last", 0)}
		s.refused(l.Synchronised(m, s.zxid("received", m.Last)))
	},
	"up-to-date": func(l *Learner, s *step) { s.refused(l.UpToDate(&messages.UpToDate{Epoch: s.epoch("epoch", 0)})) },
	"propose": func(l *Learner, s *step) {
		if items := scanProposals(s); !s.refused(l.Propose(items)) {
			s.printf("log %s", proposalsText(items))
		}
	},
	"commit": func(l *Learner, s *step) {
		if items, err := l.Commit(s.zxid("zxid", 0)); !s.refused(err) {
			s.printf("apply %s", proposalsText(items))
		}
	},
	"offer": func(l *Learner, s *step) {
		if items, err := l.offer(s.zxid("zxid", 0)); !s.refused(err) {
			s.printf("apply %s", proposalsText(items))
		}
	},
	// logged zxid=Z: the learner's own log is durable up to Z.
	"logged": func(l *Learner, s *step) {
		if items, err := l.acknowledged(s.zxid("zxid", 0)); !s.refused(err) {
			s.printf("apply %s", proposalsText(items))
		}
	},
	"inform": func(l *Learner, s *step) {
		if items := scanProposals(s); !s.refused(l.Inform(items)) {
			s.printf("apply %s", proposalsText(items))
		}
	},
	// transfer zxid=Z: the leader announces its successor.
	"transfer": func(l *Learner, s *step) {
		if !s.refused(l.CheckTransfer(&messages.TransferLeadership{Zxid: s.zxid("zxid", 0)})) {
			s.printf("clients stay connected")
		}
	},
	// successor epoch=E: the successor announces its epoch.
	"successor": func(l *Learner, s *step) {
		if !s.refused(CheckSuccession(l.current, s.epoch("epoch", 0))) {
			s.printf("clients stay connected")
		}
	},
	"state": func(l *Learner, s *step) {
		s.printf("acceptedEpoch %d, currentEpoch %d, logged %s, applied %s, pending %s",
			l.accepted, l.current, zxidText(l.logged), zxidText(l.applied), proposalsText(l.pending))
	},
}

// scanProposals reads: zxids=(Z,…) [origin=ID]. With an origin, each transaction belongs to request 7 of that server.
func scanProposals(s *step) (items []messages.Proposal) {
	p := messages.Proposal{Origin: messages.ServerID(s.number("origin", 0))}
	if p.Origin != 0 {
		p.Ticket = 7
	}
	for _, p.Header.Zxid = range s.zxids("zxids") {
		items = append(items, p)
	}
	return items
}
