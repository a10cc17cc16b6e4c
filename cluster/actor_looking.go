package cluster

import (
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// looking: an election is to find this server's role, which will begin with the state on disk.
type looking struct {
	*peerActor
	disk *persistence.Recovered
}

// look begins to look for a leader, unless this server follows ZooKeeper's.
func (a *peerActor) look(ctx actor.Context, disk *persistence.Recovered) {
	if a.follows() {
		a.followZooKeeper(ctx, disk)
		return
	}
	disk, err := a.yieldToOlderEnsemble(disk)
	if err != nil {
		a.closeLog(disk)
		a.state = &halted{a}
		a.m.Failed(fmt.Errorf("discard the empty ensemble to join the older one: %w", err))
		return
	}
	s := &looking{a, disk}
	a.state = s
	a.search(ctx, disk)
}

func (s *looking) receive(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case election.Restarted:
		s.search(ctx, s.disk)
	case *messages.Elected:
		if !s.barred() {
			s.join(ctx, m, s.disk)
		}
	case Recover:
		s.recoverEnsemble(ctx, m)
	case readOnlyDue:
		if m.search == s.status.Looking && s.status.Excluded == nil && s.follower.awaited == 0 {
			s.serveReads(ctx, s.disk)
		}
	case *actor.Stopping:
		s.closeLog(s.disk)
	default:
		s.outdated(ctx, msg)
	}
}

// search asks the election for a role that can begin with the state on disk.
func (a *peerActor) search(ctx actor.Context, disk *persistence.Recovered) {
	start := a.beginSearch(ctx, disk.Tree.LastZxid())
	start.Abstain = start.Abstain || disk.Full != nil
	ctx.Send(a.election, start)
}

// beginSearch prepares everything for an election and returns what begins it. last is where this server's history ends.
func (a *peerActor) beginSearch(ctx actor.Context, last messages.Zxid) election.Start {
	a.become(messages.Looking, 0)
	a.updateListeners(ctx)
	if a.untold {
		a.untold = false
		a.tellMembers(ctx)
	}
	a.lookedAt = a.m.now()
	if a.lostAt == 0 {
		a.lostAt = a.lookedAt
	}
	a.status.Looking++
	a.identifySearch(last)
	abstain := !a.m.Store.MayVote() || !a.mayVote()
	a.status.Candidacy = &Candidacy{
		Accepted: a.epochs.accepted, Current: a.epochs.current, Last: last, Abstains: abstain, Proposed: a.members.Proposed(),
	}
	a.show()
	a.log.Info().Uint32("epoch", a.epochs.current).Stringer("zxid", last).Msg("looking for a leader")
	a.armReadOnly(ctx)
	if own, _ := a.members.Current().Member(a.m.Self.ID); !a.m.Store.MayVote() && own.Role != messages.Observer {
		a.log.Warn().Uint8("server", uint8(a.m.Self.ID)).Msg("this server has no data, or has lost some: it doesn't vote until it has " +
			"copied a leader's (db.autocreate). If no leader can be found without it, or the ensemble is new, make the file initialize " +
			"in dataDir and restart")
	}
	start := election.Start{Vote: messages.Vote{Leader: a.m.Self.ID, Zxid: last, Epoch: a.epochs.current}, Abstain: abstain}
	start.AwaitFollower = a.follower.awaited
	// Founders that found each other with --join start a moment apart, and their first election waits for the last one too.
	founder := a.m.SeekVote && a.epochs.current == 0 && a.members.Current().Version == 0
	if founder || a.m.Store.JustImported(last) {
		start.PatienceMs = importPatience.Milliseconds()
	}
	return start
}

// importPatience is how long members that have just imported the data of a ZooKeeper wait for each other. Any majority has all that was
// ever acknowledged. The longest history has more, and members with larger folders take longer to read them.
const importPatience = 5 * time.Second

// lookAgain ends the pause before the next search.
type lookAgain struct{}

// pausing: the next search is put off. What made the last role fail may not be over yet, or many observers have lost their leader at
// once.
type pausing struct {
	*peerActor
	disk *persistence.Recovered
}

func (a *peerActor) pauseFor(ctx actor.Context, pause time.Duration, disk *persistence.Recovered) {
	a.state = &pausing{a, disk}
	self, root := ctx.Self(), a.m.rt.System.Root
	a.m.rt.Clock.After(pause, func() { root.Send(self, lookAgain{}) })
}

func (s *pausing) receive(ctx actor.Context, msg any) {
	switch msg.(type) {
	case lookAgain:
		s.look(ctx, s.disk)
	case *actor.Stopping:
		s.closeLog(s.disk)
	default:
		s.outdated(ctx, msg)
	}
}
