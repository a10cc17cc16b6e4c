package custom

import (
	"context"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// The sessions of an instance end with that instance, and prep rejects the writes of a closed session. Closing them therefore both
// deletes the ephemeral nodes and fences the writes that are still in flight.
//
//   - When an instance ends, its wrapper closes its sessions. A wrapper that stops, or a process that is killed, cannot do that, so each
//     start also closes the sessions that the stage has left in the tree; see stage.SessionMark. If the stage runs only on the leader,
//     those include the sessions of other members.
//   - A server with a prep sends the request directly to it. The request overtakes the writes that stages at BeforePrep are holding, and
//     precedes every request of the next instance.
//   - A follower or observer sends it to the leader, where it follows the session's writes. Another session could overtake them, so the
//     next instance opens none until the old ones have left the tree.
//   - The request has no reply and is lost with its leader, so it is repeated for each new leader, and periodically, until the session has
//     left the tree.

// The interval between two checks of the tree doubles from minCloseCheck to maxCloseCheck. A shutdown waits only two seconds for the
// result, so the interval then stays at or below maxStoppingCheck. A check repeats a request that is at least closeRetryInterval old.
const (
	minCloseCheck      = 2 * time.Millisecond
	maxCloseCheck      = time.Second
	maxStoppingCheck   = 50 * time.Millisecond
	closeRetryInterval = time.Second
)

// sessionFence is the wrapper's state for the sessions of instances that have ended.
type sessionFence struct {
	self *actor.PID
	life *lifetime // of the current or the last instance; nil before the first

	old     []messages.SessionID // sessions that are being closed
	sinceUs int64                // when the last of them was given up
	round   int                  // identifies the current series of checks
	timer   engine.Timer
	sentUs  int64 // when the last request to close them was sent

	stopping bool          // the server is stopping
	stopped  bool          // the wrapper is stopping
	closed   chan struct{} // see CloseSessions; nil if the wrapper is not registered
}

// checkOldSessions is the timer for the next check of the tree.
type checkOldSessions struct {
	round    int
	interval time.Duration
}

func (f *sessionFence) add(id messages.SessionID) {
	if !slices.Contains(f.old, id) {
		f.old = append(f.old, id)
	}
}

// beginSessions returns the lifetime of a new instance, and closes the sessions that instances of other wrappers have left.
func (a *wrapperActor) beginSessions(self *actor.PID) *lifetime {
	f, life := &a.fence, &lifetime{fenced: make(chan struct{})}
	life.ctx, life.cancel = context.WithCancel(context.Background())
	life.access, life.revoke = context.WithCancel(context.Background())
	life.ended = func() { a.endSessions(life) }
	if f.life == nil {
		f.self, f.closed = self, make(chan struct{})
		f.stopping = !hubOf(a.env.Runtime).register(self, f.closed)
	}
	f.life = life
	if a.core.state != stateFailed && !a.replacing { // after a failure, endSessions has searched the tree
		a.findOldSessions()
		a.closeOldSessions()
	}
	if f.stopping {
		a.serverStopping()
	}
	a.admitSessions()
	return life
}

// endSessions closes the sessions of an instance that can no longer use them.
func (a *wrapperActor) endSessions(life *lifetime) {
	a.endSession()
	if life.dialed.Load() {
		a.findOldSessions()
	}
	a.closeOldSessions()
}

// stopSessions must be called when the wrapper stops. Its neighbors stop too, so the next instance closes the sessions.
func (a *wrapperActor) stopSessions() {
	a.fence.stopped = true
	stopTimer(&a.fence.timer)
	a.signalClosed()
}

// serverStopping closes the sessions. A stage with a hook point keeps running, because other members' requests may still reach it.
func (a *wrapperActor) serverStopping() {
	life := a.fence.life
	a.fence.stopping = true
	if life.revoke(); a.stage.Place == stage.Service {
		life.cancel()
	}
	a.endSessions(life)
	a.admitSessions()
}

// signalClosed ends the wait of CloseSessions for this wrapper.
func (a *wrapperActor) signalClosed() {
	if f := &a.fence; f.closed != nil {
		hubOf(a.env.Runtime).unregister(f.self)
		close(f.closed)
		f.closed = nil
	}
}

// findOldSessions adds the stage's sessions in the tree to the old ones. No instance on this server may be using one.
func (a *wrapperActor) findOldSessions() {
	env, found := a.env, []messages.SessionID(nil)
	if a.fence.stopped {
		return
	}
	env.Tree.ReadSystem(func(t *tree.Tree) { found = t.SessionsWithSuffix(stage.SessionMark(stage.RemotePrefix + a.stage.ID)) })
	sole := env.Role == stage.RoleStandalone ||
		env.Role == stage.RoleLeader && !a.stage.RunsOn(stage.RoleFollower) && !a.stage.RunsOn(stage.RoleObserver)
	for _, id := range found {
		// The sessions of server 255 start with 0, but stored ones may start with 255.
		if sole || messages.ServerID(uint64(id)>>56)%messages.MaxServerID == env.Options.SessionServer%messages.MaxServerID {
			a.fence.add(id)
		}
	}
}

// closeOldSessions sends the requests that close the old sessions, and starts to check the tree.
func (a *wrapperActor) closeOldSessions() {
	f := &a.fence
	if f.stopped || a.env.Role == stage.RoleReadOnly { // local sessions own no nodes and cannot write
		f.old = nil
	}
	if a.forgetClosedSessions(); len(f.old) == 0 {
		return
	}
	f.sinceUs = a.env.Clock.MonoUs()
	a.startClosing()
}

// resumeClosing repeats the requests after a change of leader, which may have lost them.
func (a *wrapperActor) resumeClosing() {
	if len(a.fence.old) > 0 {
		a.startClosing()
	}
}

// startClosing sends the requests and starts a new series of checks.
func (a *wrapperActor) startClosing() {
	a.fence.round++
	stopTimer(&a.fence.timer)
	a.requestClose()
	a.checkLater(minCloseCheck)
}

func (a *wrapperActor) requestClose() {
	requests := &messages.Requests{}
	for _, id := range a.fence.old {
		a.env.Metrics.Notify(engine.ClientEvent{Kind: engine.SessionCondemned, Session: id, Reason: messages.EndStage, Text: a.stage.ID})
		end := stage.Fence(id)
		if a.mustAwaitOldSessions() {
			end = messages.Request{Session: id, Op: messages.OpCloseSession}
		}
		requests.Items = append(requests.Items, end)
	}
	to := a.env.Writes
	if chain := a.env.Custom.BeforePrep; len(chain) > 0 {
		to = chain[len(chain)-1]
	}
	a.env.System.Root.Send(to, requests)
	a.fence.sentUs = a.env.Clock.MonoUs()
}

func (a *wrapperActor) checkLater(interval time.Duration) {
	self, root, msg := a.fence.self, a.env.System.Root, checkOldSessions{round: a.fence.round, interval: interval}
	a.fence.timer = a.env.Clock.After(interval, func() { root.Send(self, msg) })
}

func (a *wrapperActor) checkOldSessions(m checkOldSessions) {
	if m.round != a.fence.round {
		return
	}
	if a.forgetClosedSessions(); len(a.fence.old) > 0 {
		if a.env.Clock.MonoUs()-a.fence.sentUs >= closeRetryInterval.Microseconds() {
			a.requestClose()
		}
		limit := maxCloseCheck
		if a.fence.stopping {
			limit = maxStoppingCheck
		}
		a.checkLater(min(2*m.interval, limit))
	}
	a.admitSessions()
}

func (a *wrapperActor) forgetClosedSessions() {
	if f := &a.fence; len(f.old) > 0 {
		a.env.Tree.ReadSystem(func(t *tree.Tree) {
			f.old = slices.DeleteFunc(f.old, func(id messages.SessionID) bool { _, open := t.Session(id); return !open })
		})
	}
}

// mustAwaitOldSessions reports whether a new session could overtake the writes of an old one.
func (a *wrapperActor) mustAwaitOldSessions() bool {
	return len(a.fence.old) > 0 && a.env.Role != stage.RoleLeader && a.env.Role != stage.RoleStandalone
}

// admitSessions continues the work that waits for the old sessions, if it can.
func (a *wrapperActor) admitSessions() {
	f := &a.fence
	if f.stopping && len(f.old) == 0 {
		a.signalClosed()
	}
	if a.mustAwaitOldSessions() {
		return
	}
	select {
	case <-f.life.fenced:
	default:
		close(f.life.fenced)
	}
	a.submit()
}

// postponeRestart delays the restart of a failed stage until the old sessions have left the tree, so that the next instance reads all of
// their writes. The delay is at most the stage's limit, because a member without a leader must still serve reads.
func (a *wrapperActor) postponeRestart() bool {
	f := &a.fence
	if a.core.state != stateFailed || a.replacing || a.env.Clock.MonoUs()-f.sinceUs >= a.stage.Limit.Microseconds() {
		return false
	}
	if a.forgetClosedSessions(); len(f.old) == 0 {
		return false
	}
	self, root, instance := f.self, a.env.System.Root, a.instance
	a.restart = a.env.Clock.After(minPause, func() { root.Send(self, restartStage{instance}) })
	return true
}
