package connection

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// ListenerOptions are the limits on connections.
type ListenerOptions struct {
	PerHost int // connections of one address (maxClientCnxns), 0: no limit
	Total   int // connections of all (maxCnxns), 0: no limit
	// Sessionless is how many connections may have asked for nothing yet (maxSessionlessCnxns), 0: any number.
	Sessionless int
	// Operator receives the connections that carry operator requests. If it is nil, the listener accepts none.
	Operator *OperatorHandler
}

// OperatorHandler receives operator connections. ListenerOptions refers to it by pointer in order to stay comparable.
type OperatorHandler struct {
	// Serve takes over a connection, with the identities that its client has proved. It must not block, and returns false to refuse
	// the connection.
	Serve func(conn net.Conn, ids []messages.Identity) bool
}

type (
	clientAccepted struct{ transport engine.Transport }
	// sweepAccepted follows the connections that were accepted before a failure of this actor. Those that are still waiting
	// were lost in the failure, and are closed.
	sweepAccepted struct{ newest engine.Transport }
	acceptFailed  struct{ err error }
	// Serve gives the listener a pipeline to connect clients to.
	Serve struct {
		Links   stage.Links
		Options stage.ConnOptions
		Auth    *auth.Registry
	}
	// Hold takes the pipeline away: all connections are closed, and new ones too, until the next Serve. Operator connections are exempt.
	Hold struct{ Reason string }
)

// withoutLinks returns the settings alone. The links would keep the tree of a stopped pipeline in memory after a restore or a snapshot.
func (s *Serve) withoutLinks() *Serve { return &Serve{Options: s.Options, Auth: s.Auth} }

// listenerActor accepts connections and is the parent of their actors.
type listenerActor struct {
	engine.Supervisor
	log       zerolog.Logger
	acceptor  engine.Acceptor
	opts      ListenerOptions
	kept      *listenerState
	hosts     map[string]int    // connections by address
	children  map[string]string // address by child
	spare     map[string]string // the same for spare connections, which do not count toward the limits
	strangers sessionlessConns
}

// listenerState outlives a restart of the actor: the socket goes on listening, and the pipeline is still there.
type listenerState struct {
	serve     *Serve
	suspend   *Suspend // applies to new connections too; nil unless the server waits for a leader
	held      *Serve   // the Serve before the last Hold, whose settings apply to operator connections
	operators operatorPort
	accepted  bool // the acceptor has been started
	came      engine.Accepted
}

// NewListener makes the props of a listener on an acceptor. It serves nobody until it gets a Serve.
func NewListener(rt *engine.Runtime, acceptor engine.Acceptor, o ListenerOptions) *actor.Props {
	kept := &listenerState{}
	if o.Operator != nil {
		kept.operators.serve = o.Operator.Serve
	}
	props := rt.SharedProps("listener", func() actor.Actor {
		return &listenerActor{
			Supervisor: engine.Supervisor{Rt: rt, Class: func(*actor.PID) engine.FailureClass { return engine.Private }},
			log:        rt.Log.With().Str("component", "listener").Str("address", acceptor.Addr()).Logger(),
			acceptor:   acceptor, opts: o, kept: kept,
			hosts: map[string]int{}, children: map[string]string{}, spare: map[string]string{},
			strangers: sessionlessConns{limit: o.Sessionless},
		}
	})
	return props.Configure(actor.WithReceiverMiddleware(func(next actor.ReceiverFunc) actor.ReceiverFunc {
		return func(ctx actor.ReceiverContext, envelope *actor.MessageEnvelope) {
			kept.note(envelope.Message)
			next(ctx, envelope)
		}
	}))
}

// note keeps whom to serve before the actor handles the message. If the actor panics on that message nobody repeats it, and
// the server would reject its clients for ever.
func (k *listenerState) note(msg any) {
	switch m := msg.(type) {
	case Serve:
		k.serve, k.suspend = &m, nil
	case Suspend:
		k.suspend = &m
	case stage.Relink:
		k.suspend = nil
		if k.serve != nil {
			serve := *k.serve
			serve.Links = m.Links
			k.serve = &serve
		}
	case Hold:
		k.suspend = nil
		if k.serve != nil {
			k.serve, k.held = nil, k.serve.withoutLinks()
		}
	}
}

// Receive implements actor.Actor.
func (a *listenerActor) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case clientAccepted:
		if a.kept.came.Take(m.transport) {
			a.accept(ctx, m.transport)
		}
	case sweepAccepted:
		if a.kept.came.Take(m.newest) {
			m.newest.Close()
		}
	case *actor.Started:
		a.started(ctx)
	case acceptFailed:
		if errors.Is(m.err, engine.ErrFilesKept) {
			a.Rt.Metrics.ConnRejected.Inc()
		}
		engine.Limited(a.Rt).On(&a.log, zerolog.ErrorLevel, "accept").Err(m.err).Msg("temporarily unable to accept connections")
	case Serve:
		a.start(ctx)
	case stage.Relink, Suspend:
		a.tellConnections(ctx, m)
	case Hold:
		for _, child := range ctx.Children() {
			ctx.Send(child, &messages.CloseConn{Why: messages.EndNotServing, Reason: m.Reason})
		}
	case *actor.Terminated:
		a.forget(m.Who.Id)
	case *actor.Stopping:
		a.acceptor.Close()
		a.kept.came.Close()
	default:
		a.Rt.Unexpected(ctx, &a.log)
	}
}

// started continues after a failure.
func (a *listenerActor) started(ctx actor.Context) {
	if t := a.kept.came.Newest(); t != nil {
		ctx.Send(ctx.Self(), sweepAccepted{t})
	}
	if a.kept.serve != nil {
		a.start(ctx)
	}
}

// tellConnections notifies all connections of a change behind the stages that they know.
func (a *listenerActor) tellConnections(ctx actor.Context, m any) {
	if a.kept.serve == nil {
		return
	}
	for _, child := range ctx.Children() {
		ctx.Send(child, m)
	}
}

// start begins to accept with the first Serve: clients that come while the state is recovered wait in the socket's
// queue and are served the moment that it is done.
func (a *listenerActor) start(ctx actor.Context) {
	if a.kept.accepted {
		return
	}
	a.kept.accepted = true
	self, root, kept := ctx.Self(), a.Rt.System.Root, a.kept
	a.acceptor.Start(
		func(t engine.Transport) {
			if kept.came.Put(t) {
				root.Send(self, clientAccepted{t})
			}
		},
		func(err error) { root.Send(self, acceptFailed{err}) })
}

func (a *listenerActor) accept(ctx actor.Context, t engine.Transport) {
	host, _, err := net.SplitHostPort(t.Remote())
	if err != nil {
		host = t.Remote()
	}
	reason := a.rejectReason(host)
	if reason != "" {
		a.Rt.Metrics.ConnRejected.Inc()
		engine.Limited(a.Rt).On(&a.log, zerolog.WarnLevel, "connection rejected").Str("client", t.Remote()).
			Msg("connection rejected: " + reason)
	}
	spare := reason != "" && reason != notServing && a.hasSpare(host)
	if reason != "" && !spare {
		why := messages.EndLimit
		if reason == notServing {
			why = messages.EndNotServing
		}
		a.Rt.Metrics.ConnsClosed[why].Inc()
		t.Close()
		return
	}
	s, id := a.kept.serve, a.Rt.Conns.NextID()
	held := s == nil
	if held {
		s = &Serve{Options: a.kept.held.Options, Auth: a.kept.held.Auth}
	}
	if spare {
		s = &Serve{Options: s.Options, Auth: s.Auth}
		s.Options.HandshakeTimeout = min(s.Options.HandshakeTimeout, spareTimeout)
	}
	operators, suspend := &a.kept.operators, a.kept.suspend
	next := &sessionlessConn{all: &a.strangers.count, spare: spare}
	inbox := new(engine.Inbox)
	props := a.Rt.InboxProps(inbox, "connection", a.Rt.Dispatchers.Conn(uint64(id)), func() actor.Actor {
		c := newConnActor(a.Rt, s.Links, s.Options, s.Auth, id, t)
		c.stranger, s = next, s.withoutLinks() // an operator connection, and with it this function, outlives the pipeline
		// A message leaves the count after it has entered the inbox, so the count must be read first.
		c.upToDate = func() bool { return c.stats.InStages.Load() == 0 && inbox.Empty() }
		c.operators, c.core.operatorAllowed, c.core.operatorOnly = operators, operators.serve != nil, held || spare
		if suspend != nil {
			c.core.wait.suspend(*suspend)
		}
		return c
	})
	pid, err := ctx.SpawnNamed(props, id.String())
	if err != nil {
		a.log.Error().Err(err).Msg("failed to start the connection actor")
		t.Close()
		return
	}
	next.pid = pid
	if oldest := a.strangers.add(next); oldest != nil {
		ctx.Send(oldest.pid, evictSessionless{})
	}
	if spare {
		a.spare[pid.Id] = host
		root := a.Rt.System.Root
		a.Rt.Clock.After(spareSilence, func() { root.Send(pid, evictSessionless{}) })
		return
	}
	a.hosts[host]++
	a.children[pid.Id] = host
}

// rejectReason returns why a client from a host cannot be served, or "". It records a rejection by a limit.
func (a *listenerActor) rejectReason(host string) string {
	switch {
	case a.kept.serve == nil && (a.kept.held == nil || a.opts.Operator == nil):
		return notServing
	case a.opts.PerHost > 0 && a.hosts[host] >= a.opts.PerHost:
		rejectionsOf(a.Rt).add(rejection{host, a.Rt.Clock.MonoUs()})
		return fmt.Sprintf("already %d connections from %s (maxClientCnxns)", a.hosts[host], host)
	case a.opts.Total > 0 && len(a.children) >= a.opts.Total:
		rejectionsOf(a.Rt).add(rejection{"", a.Rt.Clock.MonoUs()})
		return fmt.Sprintf("already %d connections in total (maxCnxns)", len(a.children))
	}
	return ""
}

func (a *listenerActor) forget(child string) {
	delete(a.spare, child)
	host, ok := a.children[child]
	if !ok {
		return
	}
	delete(a.children, child)
	if a.hosts[host]--; a.hosts[host] <= 0 {
		delete(a.hosts, host)
	}
}

// A machine whose applications have used up its connections is often the one on which an operator investigates. A few connections above
// the limits are therefore accepted as spare ones, which are closed unless they turn out to be operator connections.
const (
	maxSpare, maxSparePerHost = 16, 4
	// spareTimeout is how long a spare connection may take to complete the login of an operator connection.
	spareTimeout = 2 * time.Second
	// spareSilence is how long it may wait before it sends its first byte. Probes expect the prompt close that they get from ZooKeeper.
	spareSilence = 250 * time.Millisecond
)

// maxRejections is the number of addresses whose last rejection is remembered.
const maxRejections = 16

type rejection struct {
	host string // "" if the limit was that of all connections
	us   int64  // monotonic time
}

// rejections holds the last rejections that connection limits have caused. Only the listener with the limits writes it.
type rejections struct{ last atomic.Pointer[[]rejection] }

func rejectionsOf(rt *engine.Runtime) *rejections {
	return engine.Shared(rt, func() *rejections {
		r := &rejections{}
		r.last.Store(&[]rejection{})
		return r
	})
}

func (r *rejections) add(next rejection) {
	list := slices.DeleteFunc(slices.Clone(*r.last.Load()), func(old rejection) bool { return old.host == next.host })
	list = append(list[max(0, len(list)+1-maxRejections):], next)
	r.last.Store(&list)
}

// RejectedSince returns the addresses that ListenerOptions.PerHost has rejected since a monotonic time in microseconds, at most the last
// 16. An empty address stands for rejections by ListenerOptions.Total.
func RejectedSince(rt *engine.Runtime, us int64) (hosts []string) {
	for _, r := range *rejectionsOf(rt).last.Load() {
		if r.us >= us {
			hosts = append(hosts, r.host)
		}
	}
	return hosts
}

// hasSpare reports whether the listener may accept a spare connection from a host.
func (a *listenerActor) hasSpare(host string) bool {
	own := 0
	for _, other := range a.spare {
		if other == host {
			own++
		}
	}
	return a.opts.Operator != nil && len(a.spare) < maxSpare && own < maxSparePerHost
}
