package custom

import (
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// servicePlace is the place of a stage without a hook point, which receives no items.
type servicePlace struct{}

func (servicePlace) take(actor.Context, any) bool { return false }
func (servicePlace) send(actor.Context, []entry)  {}
func (servicePlace) begin(actor.Context) error    { return nil }
func (servicePlace) fail()                        {}
func (servicePlace) check()                       {}

// lifetime is the time during which one instance of a stage runs and may use sessions.
type lifetime struct {
	ctx    context.Context
	cancel context.CancelFunc
	access context.Context // ends with the instance, or at CloseSessions; it outlasts ctx only after StopServices
	revoke context.CancelFunc
	fenced chan struct{} // closed when no write of an earlier instance can follow a write of this one
	dialed atomic.Bool   // the instance may have sessions of the Go client
	ended  func()        // closes the sessions; nil after it has been called
}

// end must be called on the wrapper's goroutine.
func (l *lifetime) end() {
	l.revoke() // first, so that no write succeeds after ctx has ended
	l.cancel()
	if ended := l.ended; ended != nil {
		l.ended = nil
		ended()
	}
}

// Lifetime returns a context that is canceled when this instance of the stage stops or fails. Pass it to every call that can block.
func (e *Env) Lifetime() context.Context { return e.runner.life.ctx }

// Fail makes this instance of the stage fail with err, between two calls into the stage. The server reports the error and creates a new
// instance after a delay. Fail does nothing if err is nil, or if the instance has already stopped.
func (e *Env) Fail(err error) {
	e.runner.do(callOther, func() ([]Item, error) { return nil, err })
}

// Dialer is low-level server plumbing. It opens an in-process connection for the client address remote, with the given identities. After
// ctx has ended, no write to the connection may succeed.
type Dialer func(ctx context.Context, remote string, ids []messages.Identity) (io.ReadWriteCloser, error)

// ErrNoClient means that the server cannot connect the Go client to a stage, because it is simulated. The servers of stagetest can.
var ErrNoClient = errors.New("this simulated server cannot serve the Go client: test the stage with stagetest or clienttest")

// Dialer is low-level server plumbing: stages use service.Dial. It returns a function that opens connections for this instance's sessions,
// as the super user or without an identity. The context ends when the instance may no longer use them. The error is nil or ErrNoClient.
func (e *Env) Dialer(super bool) (context.Context, func(context.Context) (io.ReadWriteCloser, error), error) {
	dial, life := hubOf(e.env.Runtime).dialer.Load(), e.runner.life
	if dial == nil {
		return nil, nil, ErrNoClient
	}
	life.dialed.Store(true)
	return life.access, func(ctx context.Context) (io.ReadWriteCloser, error) {
		select {
		case <-life.fenced:
		case <-life.access.Done():
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		if life.access.Err() != nil {
			return nil, errors.New("the stage has stopped")
		}
		var ids []messages.Identity
		if super {
			ids = stageIdentities()
		}
		return (*dial)(life.access, stage.RemotePrefix+e.stats.ID, ids) // a plainDecoder's sessions belong to its caller
	}, nil
}

// hub connects the wrappers to the server around the pipeline. It outlives pipelines.
type hub struct {
	dialer atomic.Pointer[Dialer]

	mu         sync.Mutex
	wrappers   map[*actor.PID]chan struct{}
	activities map[*activity]bool
	stopping   bool
}

// serverStopping tells a wrapper to close its stage's sessions.
type serverStopping struct{}

func hubOf(rt *engine.Runtime) *hub {
	return engine.Shared(rt, func() *hub { return &hub{wrappers: map[*actor.PID]chan struct{}{}, activities: map[*activity]bool{}} })
}

// register adds a wrapper. It returns false if the server is stopping.
func (h *hub) register(wrapper *actor.PID, closed chan struct{}) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.wrappers[wrapper] = closed
	return !h.stopping
}

func (h *hub) unregister(wrapper *actor.PID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.wrappers, wrapper)
}

// SetDialer is low-level server plumbing. It lets the stages of a server use the Go client.
func SetDialer(rt *engine.Runtime, dial Dialer) { hubOf(rt).dialer.Store(&dial) }

// CloseSessions is low-level server plumbing. It ends the work of the services and closes the sessions of all stages, before a server
// stops. Each of the channels is closed when the sessions of one stage have left the tree. It does not depend on the code of any stage.
func CloseSessions(rt *engine.Runtime) (closed []<-chan struct{}) {
	h := hubOf(rt)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.stopping = true
	for wrapper, c := range h.wrappers { // each by itself, so map order does not matter
		rt.System.Root.Send(wrapper, serverStopping{})
		closed = append(closed, c)
	}
	return closed
}
