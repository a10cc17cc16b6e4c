package peer

import (
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// joining is the state in which a new role runs discovery and synchronization. There is no pipeline yet, so clients must wait. A learner
// owns the data until it is up to date.
type joining struct{ *role }

// join starts the role that an election has assigned.
func (m *Machine) join(e *messages.Elected) {
	m.assume(e)
	m.joinAs(m.newRole(e))
}

func (m *Machine) joinAs(r *role) {
	m.state = &joining{r}
	r.begin(origin{last: m.data.Tree.LastZxid(), data: m.data})
}

func (s *joining) handle(event Event) {
	switch e := event.(type) {
	case *zab.LeaderActive:
		s.leaderActive(e, s.prepare)
	case *zab.LearnerActive:
		s.learnerActive(e, s.prepare)
	case *zab.RoleEnded:
		s.search.stalled = e.Stalled
		s.leave(endOf(e))
	case election.LeaderGone:
		if !s.following.active() {
			s.leave(because(e.Reason))
		}
	case election.LeaderElsewhere:
		if s.following.active() {
			s.following.logOtherLeader(e.Leader)
		} else if e.Leader != s.status.Leader { // this role can never be established
			s.leave(replacedBy(e.Leader))
		}
	default:
		s.role.handle(event)
	}
}

// prepare checks the data and then builds the pipeline. It may wait.
func (s *joining) prepare(established establishedRole) {
	task := PreparePipeline{Generation: s.generation}
	if s.following.active() {
		task.Sums, task.Fresh = s.following.sums, s.following.fresh
	}
	s.onDisk(task, func(outcome Done) {
		if outcome.Err != nil {
			s.following.mismatch(outcome.Err)
			return
		}
		s.serve(established, outcome.Result.(Preparation))
	})
}

// serve builds the pipeline and starts accepting clients. It may wait.
func (s *joining) serve(established establishedRole, prepared Preparation) {
	data := s.data
	s.data = nil // the pipeline owns it from now on
	p := &pipeline{id: s.generation, generation: s.generation, inMemory: data.Full != nil}
	p.env = stage.Env{
		Tree: tree.NewShared(data.Tree), Recovery: data, DiskFull: prepared.DiskFull, NoLog: !s.keepsLog() || p.inMemory,
		Role: s.stageRole(), Epoch: established.epoch, Links: established.links, Ensemble: s.members.ensemble(), ZooKeeper: prepared.ZooKeeper,
	}
	s.await(StartPipeline{s.generation, p.env}, func(outcome Done) {
		if outcome.Err != nil {
			s.leave(failure(outcome.Err))
			return
		}
		next := &serving{role: s.role, pipeline: p}
		next.enter(func() { s.gate.open(p.env.Role) })
	})
}

func (s *joining) owns(e ChildFailed) bool { return e.Role == s.generation }

// abort implements abortable. The role never served clients, so the backoff grows.
func (s *joining) abort(why ending) {
	s.search.backOff(why)
	s.endRole(why, nil)
}
