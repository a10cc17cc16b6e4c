package cluster

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
)

// A stalled disk may block the peer, the learner and the stages for any length of time, so the role cannot end in the usual way. The stall
// guard never blocks, and does the part that other processes can see: it closes the client connections and the link to the leader, and
// withdraws this server from elections. The election then notifies the peer, which ends the role as soon as it can. No new role starts
// before all actors of the old one have stopped, so the log keeps a single owner.

const reasonDiskStalled = "the disk is stalled"

// The peer and the learner tell the stall guard which actors it must reach.
type (
	electionStarted struct{ pid *actor.PID }
	leaderStarted   struct{ pid *actor.PID }
	leaderLinked    struct{ pid *actor.PID }
	roleStopping    struct{} // a stopping leader no longer replies, and does not terminate while a sync sender waits for the disk
)

// stallGuard keeps its state across a restart.
type stallGuard struct {
	m    *member
	view *atomic.Pointer[actors.View]
	log  zerolog.Logger

	election  *actor.PID
	leader    *actor.PID // nil unless this server leads
	link      *actor.PID // the latest link to a leader
	withdrawn bool
}

// monitorDisk starts the disk monitor and the stall guard. It must precede the peer's first disk operation. Neither is a child of the
// peer, because a blocked peer cannot supervise.
func (a *peerActor) monitorDisk() (err error) {
	rt, root := a.m.rt, a.m.rt.System.Root
	guard := &stallGuard{m: a.m, view: a.view, log: a.log}
	if a.stallGuard, err = root.SpawnNamed(rt.SharedProps("stallguard", func() actor.Actor { return guard }), "stallguard"); err != nil {
		return err
	}
	a.diskMonitor, err = actors.DiskMonitor{
		Store: a.m.Store, View: a.view, Notify: a.stallGuard,
		SyncLimit: a.m.Tick * time.Duration(a.m.SyncLimit), InitLimit: a.m.Tick * time.Duration(a.m.InitLimit),
	}.Start(rt)
	return err
}

// linked runs on the learner's goroutine.
func (a *peerActor) linked(pid *actor.PID) { a.m.rt.System.Root.Send(a.stallGuard, leaderLinked{pid}) }

func (a *peerActor) stopMonitoring(ctx actor.Context) {
	for _, pid := range []*actor.PID{a.diskMonitor, a.stallGuard} {
		if pid != nil {
			ctx.Stop(pid)
		}
	}
}

// Receive implements actor.Actor.
func (g *stallGuard) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case electionStarted:
		g.election = m.pid
	case leaderStarted:
		g.leader = m.pid
		ctx.Watch(m.pid)
	case leaderLinked:
		g.link = m.pid
	case roleStopping:
		g.leader = nil
	case zab.LeaderEnded:
		g.leaderEnded(m.Leader)
	case *actor.Terminated:
		g.leaderEnded(m.Who)
	case engine.DiskStall:
		g.measured(ctx, m)
	default:
		g.m.rt.Unexpected(ctx, &g.log)
	}
}

func (g *stallGuard) leaderEnded(pid *actor.PID) {
	if g.leader != nil && g.leader.Equal(pid) {
		g.leader = nil
	}
}

func (g *stallGuard) measured(ctx actor.Context, m engine.DiskStall) {
	if g.leader != nil { // the leader decides when and how its term ends
		notice := zab.DiskStalled{ReplyTo: ctx.Self()}
		if m.Stalled {
			notice.Age = max(m.Age, m.BackgroundAge)
		}
		ctx.Send(g.leader, notice)
	}
	switch {
	case !m.Stalled && g.withdrawn:
		g.withdrawn = false
		ctx.Send(g.election, election.DiskStalled{})
	case m.Stalled && (g.withdrawn || g.leader == nil && g.election != nil && g.mayWithdraw()):
		g.withdraw(ctx)
	}
}

// mayWithdraw reports whether withdrawing helps. No server can replace the only voter, and ZooKeeper does not wait for an observer's disk.
func (g *stallGuard) mayWithdraw() bool {
	s := g.m.Board.Status()
	follows := s.Following != nil && s.Following.Phase != zookeeper.PhaseTakenOver
	return !follows && !slices.Equal(s.Members.Voters(), []messages.ServerID{g.m.Self.ID})
}

// withdraw is repeated during the stall, because the peer may still have been starting a role, and the election may have restarted.
func (g *stallGuard) withdraw(ctx actor.Context) {
	if !g.withdrawn {
		g.log.Warn().Msg("the disk is stalled: this server neither serves clients nor votes until the disk responds")
	}
	if g.view.Swap(nil) != nil {
		g.m.rejectClients(ctx, reasonDiskStalled, reasonDiskStalled)
	}
	if g.link != nil {
		ctx.Send(g.link, link.Close{Reason: reasonDiskStalled})
		g.link = nil
	}
	g.withdrawn = true
	ctx.Send(g.election, election.DiskStalled{Stalled: true})
}

// withdrawn ends the role or the search that the election has abandoned. The other states lead to a new search by themselves.
func (a *peerActor) withdrawn(ctx actor.Context) {
	switch s := a.state.(type) {
	case interface {
		leave(ctx actor.Context, reason string, failed bool)
	}:
		s.leave(ctx, reasonDiskStalled, false)
	case *leaving:
		s.rejoin = nil
	case *looking:
		a.search(ctx, s.disk)
	case *readOnly:
		s.end(ctx, reasonDiskStalled, nil)
		a.search(ctx, s.disk)
	case *endingReads:
		s.next = nil
		a.search(ctx, s.disk)
	}
	a.m.Board.withdrawn.Store(false)
}
