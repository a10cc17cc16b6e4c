package cluster

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/connection"
	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

// clientGate disconnects the clients when the data is too old, and suspends them when the leader is lost. It does not need the peer, whose
// messages may queue up behind any number of disk operations that are each too short to count as a stall.
type clientGate struct {
	m    *member
	view *atomic.Pointer[actors.View]

	mu        sync.Mutex
	outdated  int  // the roles up to this generation must not serve
	suspended bool // the view is withdrawn, but the clients are still connected
}

// SetOutdated implements zab.Gate.
func (g *clientGate) SetOutdated(generation int, outdated bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !outdated {
		g.outdated = min(g.outdated, generation-1)
		return
	}
	g.outdated = max(g.outdated, generation)
	if view := g.view.Load(); view != nil && view.Generation <= generation && g.view.CompareAndSwap(view, nil) {
		g.m.rejectClients(g.m.rt.System.Root, reasonLagging, reasonLagging)
	}
}

// open calls admit and publishes the view, unless the role's data is outdated. It reports whether it did.
func (g *clientGate) open(view *actors.View, admit func(hasClients bool)) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if view.Generation <= g.outdated {
		return false
	}
	admit(g.suspended || g.view.Load() != nil)
	g.suspended = false
	g.view.Store(view)
	return true
}

// Suspend implements zab.Gate.
func (g *clientGate) Suspend(generation int, lastContactMs int64) {
	g.suspend(generation, lastContactMs)
}

// suspend withdraws the view of a role, and reports whether clients are waiting for the next one.
func (g *clientGate) suspend(generation int, lastContactMs int64) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.outdated = max(g.outdated, generation)
	view, root := g.view.Load(), g.m.rt.System.Root
	if view == nil || view.Generation > generation || !g.view.CompareAndSwap(view, nil) {
		return g.suspended
	}
	if g.m.HoldClients <= 0 {
		g.m.rejectClients(root, reasonLooking, reasonLooking)
		return false
	}
	g.suspended = true
	g.m.rejectClients(root, "", reasonLooking) // new clients should try another member
	limits := holdLimits{limit: g.m.HoldClients, silent: time.Duration(g.m.now()-lastContactMs) * time.Millisecond}
	began := g.m.now()
	remaining := func(timeout time.Duration) time.Duration {
		return limits.remaining(timeout, time.Duration(g.m.now()-began)*time.Millisecond, g.m.reachesQuorum)
	}
	for _, l := range g.m.Listeners {
		root.Send(l, connection.Suspend{Remaining: remaining})
	}
	return true
}

// endSuspension must be called when the clients are disconnected.
func (g *clientGate) endSuspension() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.suspended = false
}

// holdLimits decides how long a connection waits for a new leader.
type holdLimits struct {
	limit  time.Duration // Options.HoldClients
	silent time.Duration // the time between the last contact with the leader and the start of the wait
}

const (
	// electionGrace is how long a session waits at most for an election although it has no safe time left.
	electionGrace = time.Second
	graceRecheck  = 50 * time.Millisecond
)

// remaining implements connection.Suspend for a connection that has waited for some time.
//
// The other members may still have a leader, which expires the session. A client sends something at least every third of its timeout, so
// half the timeout after the last contact leaves it a sixth to reconnect. A hung leader is noticed later than that if the timeout is
// short. Such a session gets a moment anyway if an election can succeed, because a new leader restarts its timeout.
func (h holdLimits) remaining(timeout, waited time.Duration, reachesQuorum func() bool) time.Duration {
	if safe := min(h.limit, timeout/2-h.silent) - waited; safe > 0 {
		return safe
	}
	if grace := min(h.limit, electionGrace, timeout/4) - waited; grace > 0 && reachesQuorum() {
		return min(grace, graceRecheck)
	}
	return 0
}

// reachesQuorum reports whether this server and the voters that it has election links to are a quorum.
func (m *member) reachesQuorum() bool {
	rule, err := quorum.RuleOf(m.Board.Status().Members)
	return err == nil && rule.Quorum(func(id messages.ServerID) bool {
		contact, _ := m.Board.Contact(id)
		return contact.Up || id == m.Self.ID
	})
}
