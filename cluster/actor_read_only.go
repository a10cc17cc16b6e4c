package cluster

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/connection"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// How a member serves reads while it looks for a leader (readonlymode.enabled): from the state that it would bring into its
// next role, the end of its log included. What it shows may be old, and may yet be cut off: clients ask for it expressly.
// The election goes on beside it.

// readOnlyAfter is how long a server looks before it serves reads, or a tick, if that is longer: most searches end sooner,
// and clients are better off with a server that takes writes.
const readOnlyAfter = 2 * time.Second

// readOnlyDue tells that the search of that number has lasted long enough.
type readOnlyDue struct{ search int64 }

// armReadOnly sends readOnlyDue when the present search has lasted long enough. Only the state looking can serve reads then.
func (a *peerActor) armReadOnly(ctx actor.Context) {
	if !a.m.ReadOnlyMode || !a.m.Store.MayVote() { // a server that has lost its data has nothing to show
		return
	}
	self, root, search := ctx.Self(), a.m.rt.System.Root, a.status.Looking
	a.m.rt.Clock.After(max(readOnlyAfter, a.m.Tick), func() { root.Send(self, readOnlyDue{search}) })
}

// readOnly: as looking, and a pipeline serves clients that are content with reads. It ends before a role begins, because the role
// changes the tree.
type readOnly struct {
	*peerActor
	disk     *persistence.Recovered
	pipeline *actors.Pipeline
}

// serveReads lets clients in that are content with reads.
func (a *peerActor) serveReads(ctx actor.Context, disk *persistence.Recovered) {
	if a.m.rt.DiskStall().Stalled { // this server would not notice the next leader
		a.armReadOnly(ctx)
		return
	}
	a.generation++
	shared := tree.NewShared(disk.Tree)
	base := stage.Env{
		Runtime: a.m.rt, Options: a.m.Actors, Auth: a.m.Auth, Tree: shared, Store: a.m.Store, Role: stage.RoleReadOnly,
		Links: stage.Links{Commands: a.m.Commands},
	}
	pipeline, err := actors.Spawn(ctx, base, a.generation)
	s := &readOnly{a, disk, pipeline}
	a.state = s
	if err != nil {
		s.end(ctx, err.Error(), nil)
		return
	}
	o := a.m.Actors.Conn
	o.ReadOnly = true
	// The listeners learn it before the view is there, as in established.
	for _, l := range a.m.Listeners {
		ctx.Send(l, connection.Serve{Links: pipeline.Links, Options: o, Auth: a.m.Auth})
	}
	a.view.Store(&actors.View{Links: pipeline.Links, Role: stage.RoleReadOnly, Tree: shared, Generation: a.generation})
	a.status.ReadOnly = true
	a.show()
	a.log.Warn().Stringer("zxid", shared.LastZxid()).Int64("ms", a.m.now()-a.lookedAt).
		Msg("no leader yet: serving reads to clients that allow read-only mode (readonlymode.enabled)")
}

func (s *readOnly) receive(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case election.Restarted:
		s.search(ctx, s.disk)
	case *messages.Elected:
		s.end(ctx, "a leader was elected", m)
	case Recover:
		s.end(ctx, "the ensemble is being recovered", nil)
		ctx.Send(ctx.Self(), m) // until the reads have ended it is answered as in every other state
	case childFailed:
		s.end(ctx, m.String(), nil)
	case *actor.Stopping:
		s.closeLog(s.disk)
	default:
		s.outdated(ctx, msg)
	}
}

func (s *readOnly) class(child string) (engine.FailureClass, bool) { return s.pipeline.Class(child) }

// end closes the connections and stops the pipeline. next is the role that begins then; nil: the search goes on.
func (s *readOnly) end(ctx actor.Context, reason string, next *messages.Elected) {
	s.log.Info().Msg("leaving read-only mode: " + reason)
	s.view.Store(nil)
	s.status.ReadOnly = false
	s.show()
	s.holdClients(ctx, "the server is leaving read-only mode")
	ending := &endingReads{peerActor: s.peerActor, disk: s.disk, next: next, left: s.stopChildren(ctx)}
	s.state = ending
	ending.proceed(ctx)
}

// endingReads: the pipeline for reads stops.
type endingReads struct {
	*peerActor
	disk *persistence.Recovered
	next *messages.Elected // the role that begins then; nil: the search goes on
	left children
}

func (s *endingReads) receive(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case *actor.Terminated:
		s.left.remove(m.Who)
		s.proceed(ctx)
	case *messages.Elected:
		s.next = m
	case election.Restarted:
		if s.next == nil {
			s.search(ctx, s.disk)
		}
	case *actor.Stopping:
		s.closeLog(s.disk)
	default:
		s.outdated(ctx, msg)
	}
}

// proceed goes on when the last of the pipeline's actors has stopped.
func (s *endingReads) proceed(ctx actor.Context) {
	switch {
	case len(s.left) > 0:
	case s.next != nil:
		s.join(ctx, s.next, s.disk)
	default:
		s.state = &looking{s.peerActor, s.disk}
		s.armReadOnly(ctx)
	}
}
