package peer

import (
	"fmt"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// pipeline describes the stages that serve clients. They outlive their role in a change of leader.
type pipeline struct {
	id         int // the generation in which it started
	generation int // the generation of the role that it is linked to
	env        stage.Env
	inMemory   bool // the disk is full, so the tree is ahead of the log
}

// reusableTree returns the tree that the next role may reuse when the pipeline ends. It returns nil if the tree may be damaged or ahead of
// the log, and must be loaded from disk.
//
// An observer without a log (syncEnabled=false) has only the data of its last synchronization on disk. Its tree contains later
// transactions, so reusing it would leave a gap in the log.
func (p *pipeline) reusableTree(damaged bool) *tree.Shared {
	if damaged || p.env.NoLog {
		return nil
	}
	return p.env.Tree
}

// serving is the state in which the role is established and its pipeline serves clients.
type serving struct {
	*role
	pipeline  *pipeline
	startedBy *leaderChange // the change of leader that started this role, until its transfer times out; otherwise nil
}

// enter publishes the role and its pipeline. The function open opens the gate. It may wait.
func (s *serving) enter(open func()) {
	s.state, s.search.backoff = s, 0
	s.send(RoleActor, zab.PipelineReady{})
	if s.status.Lagging || !s.gate.mayOpen() {
		s.startLagging()
	} else {
		open()
		s.log(Info, "serving", "role", s.pipeline.env.Role, "epoch", s.pipeline.env.Epoch, "zxid", s.in.Applied,
			"ms", s.nowMs()-s.search.startedMs)
	}
	s.measureOutage()
	s.status.noteUnsteady()
	s.status.show()
	if s.gate.holding {
		s.emit(Lagging{s.generation})
	}
	s.reportRole()
	s.restore.report()
	s.then(func() {
		if !s.status.Lagging {
			s.emit(Ready{})
		}
	})
}

// measureOutage records how long the server was unavailable.
func (s *serving) measureOutage() {
	took := s.nowMs() - s.search.lostMs
	s.emit(Measure{UnavailableTime, took})
	if s.status.leads() {
		s.emit(Measure{LeaderUnavailableTime, took})
	}
	s.search.lostMs = 0
}

func (s *serving) handle(event Event) {
	switch e := event.(type) {
	case zab.TransferLeadership:
		if !s.status.leads() {
			s.outdated(e)
			return
		}
		s.send(RoleActor, e)
	case *zab.LeadershipTransferred:
		s.transferred(e)
	case transferTimeout:
		s.transferOver(e)
	case *zab.TransferConfirmed:
		s.transferConfirmed()
	case *zab.RoleEnded:
		s.search.stalled = e.Stalled
		if e.Resumable {
			s.loseLeader(endOf(e))
		} else {
			s.leave(endOf(e))
		}
	case election.LeaderElsewhere:
		s.leaderElsewhere(e.Leader)
	case leaderReplaced:
		s.loseLeader(replacedBy(e.by))
	case *zab.LearnerLags:
		if e.Lagging {
			s.startLagging()
		} else {
			s.endLagging()
		}
	case zookeeper.TakeOver:
		s.following.takeOver(e)
	case TakeOverRejected:
		s.following.answerTakeOver(e.Err)
	case actors.ReplaceState:
		s.restore.begin(e)
	case FinishFailed:
		s.restore.answer(fmt.Errorf("nothing was restored: %w", e.Err))
	case *zab.Finished:
		s.beginReplacing(e)
	default:
		s.role.handle(event)
	}
}

// leaderReplaced is a timer event that ends a learner's role. It takes effect if another server has become the leader, and the old leader
// has neither announced a leadership transfer nor closed its link in time.
type leaderReplaced struct {
	generation int
	by         messages.ServerID
}

// leaderElsewhere gives a learner time to read its leader's last message. After a leadership transfer, other servers may announce the
// successor before that message arrives, and this server would then miss the transfer.
func (s *serving) leaderElsewhere(leader messages.ServerID) {
	switch {
	case s.following.active():
		s.following.logOtherLeader(leader)
	case leader == s.status.Leader:
	case s.status.leads():
		s.loseLeader(replacedBy(leader))
	default:
		s.after(zab.TransferLimit, leaderReplaced{s.generation, leader})
	}
}

// startLagging stops serving clients. The role and the pipeline continue, so that the server can catch up.
func (s *serving) startLagging() {
	s.status.setLagging(true)
	s.log(Warn, "not serving clients until this server has caught up: "+reasonLagging)
	s.gate.close(reasonLagging, reasonLagging)
	s.emit(Lagging{s.generation})
}

func (s *serving) endLagging() {
	s.status.setLagging(false)
	if !s.gate.mayOpen() {
		return // a later event from the learner is waiting
	}
	s.gate.open(s.pipeline.env.Role)
	s.log(Info, "serving: this server has caught up with the leader", "zxid", s.in.Applied)
	s.emit(Ready{})
}

func (s *serving) owns(e ChildFailed) bool {
	return e.Role == s.generation || e.Pipeline == s.pipeline.id
}

// abort implements abortable.
func (s *serving) abort(why ending) { s.endRole(why, s.pipeline) }
