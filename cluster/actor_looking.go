package cluster

import (
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// looking is the state in which an election determines this server's role. The new role will start from the data on disk.
type looking struct {
	*peerActor
	disk *persistence.Recovered
}

// look starts looking for a leader, unless this server follows ZooKeeper.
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
	for _, msg := range a.postponed {
		ctx.Send(ctx.Self(), msg)
	}
	a.postponed = nil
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

// search starts an election. The resulting role will start from the data on disk.
func (a *peerActor) search(ctx actor.Context, disk *persistence.Recovered) {
	start := a.beginSearch(ctx, disk.Tree.LastZxid())
	start.Abstain = start.Abstain || disk.Full != nil
	ctx.Send(a.election, start)
}

// beginSearch prepares an election and returns the message that starts it. last is this server's last zxid.
func (a *peerActor) beginSearch(ctx actor.Context, last messages.Zxid) election.Start {
	a.become(messages.Looking, 0)
	a.updateListeners(ctx)
	if a.membersUnsent {
		a.membersUnsent = false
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
		Standalone: a.identity.standalone,
	}
	a.show()
	a.log.Info().Uint32("epoch", a.epochs.current).Stringer("zxid", last).Msg("looking for a leader")
	a.armReadOnly(ctx)
	if own, _ := a.members.Current().Member(a.m.Self.ID); !a.m.Store.MayVote() && own.Role != messages.Observer {
		a.log.Warn().Uint8("server", uint8(a.m.Self.ID)).Msg("this server's data is missing or incomplete, so it does not vote until it has " +
			"synchronized with a leader (db.autocreate); if the ensemble is new or cannot elect a leader without this server, create a file " +
			"named initialize in dataDir and restart")
	}
	start := election.Start{Vote: messages.Vote{Leader: a.m.Self.ID, Zxid: last, Epoch: a.epochs.current}, Abstain: abstain}
	a.answerRollCall(&start)
	start.AwaitFollower, start.Bootstrap = a.follower.awaited, !a.identity.Member && !a.identity.known.Confirmed
	start.Stalled, a.lastTerm = a.lastTerm.stalled, termNotes{}
	// Founding members that discovered each other with --join start at slightly different times, so their first election waits for the
	// founder that starts last.
	founder := a.m.SeekVote && a.epochs.current == 0 && a.members.Current().Version == 0
	if founder || a.m.Store.JustImported(last) {
		start.PatienceMs = importTimeout.Milliseconds()
	}
	return start
}

// termNotes is what an election and the role that follows it pass to each other. Each search starts with the zero value.
type termNotes struct {
	passedOver []messages.ServerID // see election.PassedOver
	stalled    bool                // see election.Start
}

// aboutLeader handles what the election reports about a leader, besides the outcome itself.
func (a *peerActor) aboutLeader(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case election.PassedOver:
		a.lastTerm.passedOver = m.IDs
	case election.LeaderGone:
		a.leaderGone(ctx, m)
	case election.LeaderPlace:
		a.unlisted = m.Line
	}
}

// leaderGone ends a role that is still waiting for its leader. A role that has clients continues, because it may be about to read the
// announcement of a leadership transfer, and otherwise loses its link.
func (a *peerActor) leaderGone(ctx actor.Context, m election.LeaderGone) {
	switch s := a.state.(type) {
	case *joining:
		if !a.follows() {
			s.leave(ctx, m.Reason, false)
		}
	case *transferJoining:
		s.loseLeader(ctx, m.Reason)
	}
}

// importTimeout is how long members that have just imported ZooKeeper's data wait for each other in their first election. Any majority
// has every acknowledged transaction, but a member outside that majority may have additional transactions, and members with larger data
// directories take longer to load them.
const importTimeout = 5 * time.Second

// lookAgain is the timer message that ends the delay before the next search.
type lookAgain struct{}

// pausing is the state in which the next search is delayed, either because the cause of the last role's failure may persist, or because
// many observers have lost their leader at the same time.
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
