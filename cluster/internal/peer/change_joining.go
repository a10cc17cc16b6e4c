package peer

import (
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

// changeJoining is the state in which discovery and synchronization with the next leader run while clients stay connected.
type changeJoining struct {
	*role
	change     *leaderChange
	outcome    *messages.Elected
	catchingUp *catchUp // nil until the leader is established
}

// catchUp is the last phase of a change, in which the pipeline applies the end of the established leader's history.
type catchUp struct {
	establishedRole
	held []Event // for the state serving
	lost *ending // why the role has already ended, or nil
}

// elected starts the role that the election has assigned, with the running pipeline.
func (s *changeLooking) elected(e *messages.Elected) {
	c := s.change
	s.assume(e)
	if c.pipeline.env.NoLog == s.keepsLog() { // the log on disk would have a gap before this role's transactions
		s.leave(because("a reconfiguration changed whether this server keeps a transaction log"))
		return
	}
	next := &changeJoining{role: s.newRole(e), change: c, outcome: e}
	s.state = next
	next.begin(origin{last: c.last, tail: c.tail})
}

func (s *changeJoining) handle(event Event) {
	switch e := event.(type) {
	case *zab.LeaderActive:
		s.leaderActive(e, func(established establishedRole) { s.catchUp(established, s.change.tail) })
	case *zab.LearnerActive:
		s.learnerActive(e, func(established establishedRole) { s.catchUp(established, e.Unapplied) })
	case stage.Quiet:
		s.caughtUp()
	case transferTimeout:
		s.change.giveUpSuccessor(e)
	case holdExpired: // the connections close themselves, and another election would only delay the service
		e.failover.expired = true
	case *zab.RoleEnded:
		s.roleEnded(e)
	case election.LeaderGone:
		s.loseLeader(because(e.Reason))
	case election.LeaderElsewhere:
		if e.Leader != s.status.Leader {
			s.loseLeader(replacedBy(e.Leader))
		}
	case *zab.LeadershipTransferred:
		if s.catchingUp != nil {
			s.catchingUp.held = append(s.catchingUp.held, e)
		}
	default:
		s.role.handle(event)
	}
}

func (s *changeJoining) roleEnded(e *zab.RoleEnded) {
	if e.Rejoin {
		s.change.leave(endOf(e)).rejoin = s.outcome
		return
	}
	s.search.stalled = e.Stalled
	if e.Resumable {
		s.loseLeader(endOf(e))
	} else {
		s.leave(endOf(e))
	}
}

func (s *changeJoining) loseLeader(why ending) {
	if s.catchingUp != nil { // the pipeline must finish catching up first
		s.catchingUp.lost = &why
		return
	}
	s.change.failOver(why)
}

// catchUp lets the pipeline apply the end of the established leader's history.
func (s *changeJoining) catchUp(established establishedRole, items []messages.Proposal) {
	c, previous := s.change, s.change.pipeline.env.Epoch
	// Sessions may have moved under a leader of an epoch in between, so the old leader's knowledge of them holds only in the next epoch.
	consecutive := zab.CheckSuccession(previous, established.epoch) == nil
	if !consecutive {
		c.handover.owners = nil
	}
	s.catchingUp, c.tail = &catchUp{establishedRole: established}, nil
	s.send(RequestStage, stage.CatchUp{
		Items: items, Transferred: consecutive && c.handover.to == s.status.Leader, SameLeader: established.epoch == previous,
	})
}

// caughtUp links the waiting pipeline to the new role's stages. It may wait.
func (s *changeJoining) caughtUp() {
	done, p := s.catchingUp, s.change.pipeline
	if done == nil {
		return
	}
	if done.lost != nil {
		s.change.failOver(*done.lost)
		return
	}
	env := p.env
	env.Role, env.Epoch, env.Links, env.DiskFull = s.stageRole(), done.epoch, done.links, false
	env.Ensemble, env.SessionOwners = s.members.ensemble(), s.change.handover.owners
	s.await(SwitchPipeline{s.generation, env}, func(outcome Done) {
		if outcome.Err != nil {
			s.leave(failure(outcome.Err))
			return
		}
		was := p.env.Role
		p.generation, p.env.Role, p.env.Epoch = s.generation, env.Role, env.Epoch
		next := &serving{role: s.role, pipeline: p, startedBy: s.change}
		next.enter(func() { s.gate.reopen(was, env.Role, env.Epoch) })
		s.then(func() {
			for _, event := range done.held {
				s.send(Self, event)
			}
		})
	})
}

func (s *changeJoining) owns(e ChildFailed) bool {
	return e.Role == s.generation || e.Pipeline == s.change.pipeline.id
}

// abort implements abortable. The role never served clients, so the backoff grows.
func (s *changeJoining) abort(why ending) {
	s.search.backOff(why)
	s.change.leave(why)
}
