package engine

import (
	"fmt"
	"runtime/debug"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine/metric"
	"github.com/troupekeeper/troupe/messages"
)

// SharedProps are for an actor that never blocks. It runs on the stages' loop.
func (rt *Runtime) SharedProps(name string, producer func() actor.Actor) *actor.Props {
	return rt.PropsOn(name, rt.Dispatchers.Shared(), producer)
}

// SharedPropsFor is like SharedProps for an actor that serves one other member. Inspect lists it separately for each member.
func (rt *Runtime) SharedPropsFor(name string, member messages.ServerID, producer func() actor.Actor) *actor.Props {
	return rt.propsWith(groupKey{kind: name, member: member}, rt.Dispatchers.Shared(), nil, nil, producer)
}

// PinnedProps are for an actor that may block. It has a goroutine of its own, which starts with this call and ends when the
// actor has stopped, so use the props for one actor only.
func (rt *Runtime) PinnedProps(name string, producer func() actor.Actor) *actor.Props {
	d, release := rt.Dispatchers.Pinned(name)
	return rt.propsWith(groupKey{kind: name}, d, release, nil, producer)
}

// BriefProps are PinnedProps for an actor that blocks mostly for a short time only. With few CPUs or a light load, it takes its turns
// on the stages' loop as long as they are short.
func (rt *Runtime) BriefProps(name string, producer func() actor.Actor) *actor.Props {
	brief, ok := rt.Dispatchers.(interface {
		Brief(name string, busy func() bool) (actor.Dispatcher, func())
	})
	if !ok {
		return rt.PinnedProps(name, producer)
	}
	d, release := brief.Brief(name, rt.busy())
	return rt.propsWith(groupKey{kind: name}, d, release, nil, producer)
}

// PropsOn are for an actor that runs on the dispatcher d.
func (rt *Runtime) PropsOn(name string, d actor.Dispatcher, producer func() actor.Actor) *actor.Props {
	return rt.propsWith(groupKey{kind: name}, d, nil, nil, producer)
}

// propsWith makes the props. release is called when the actor has stopped, and inbox shows its mailbox; both may be nil.
func (rt *Runtime) propsWith(key groupKey, d actor.Dispatcher, release func(), inbox *Inbox, producer func() actor.Actor) *actor.Props {
	name := key.kind
	busy := rt.busyTime(name, d, release != nil)
	withLifecycle := func() actor.Actor { return rt.lifecycle(key, release, producer()) }
	makeMailbox := func() actor.Mailbox {
		m := newMailbox(func(reason, message any, stack []byte) { rt.reportPanic(name, reason, message, stack) })
		m.busy.Kind = busy
		m.encodes = rt.EncodeMessages
		m.track = func(ctx actor.Context) { rt.track(m, ctx.Self(), ctx.Parent(), key, busy.Loop) }
		if inbox != nil {
			inbox.box.Store(m)
		}
		return m
	}
	props := actor.PropsFromProducer(withLifecycle, actor.WithDispatcher(d), actor.WithMailbox(makeMailbox))
	if rootActors[name] {
		props.Configure(actor.WithGuardian(Shared(rt, func() *rootSupervisor { return &rootSupervisor{starts: Supervisor{Rt: rt}} })))
	}
	return props
}

// busyTime is that of a kind of actor, one of which has the dispatcher d.
func (rt *Runtime) busyTime(kind string, d actor.Dispatcher, own bool) *metric.BusyTime {
	loop := metric.LoopConnections
	brief, _ := d.(*briefDispatcher)
	switch {
	case brief != nil && brief.shared.layout == nil:
		loop = metric.LoopStages // for most of its turns
	case own:
		loop = metric.LoopOwn
	case d == rt.Dispatchers.Shared():
		loop = metric.LoopStages
	}
	return rt.Metrics.Busy.Of(kind, loop, d, own, rt.Clock.MonoUs)
}

// reportPanic logs what has panicked, on which message, and where in the code.
func (rt *Runtime) reportPanic(name string, reason, message any, stack []byte) {
	rt.panics.Add(1)
	rt.Metrics.Panics.Inc()
	rt.Log.Error().Str("actor", name).Str("message_type", fmt.Sprintf("%T", message)).Bytes("stack", stack).
		Msgf("actor %s panicked: %v", name, reason)
	if roleActors[name] {
		rt.Fatal(fmt.Errorf("the top-level role actor panicked and has no supervisor: %v", reason))
	}
}

// Kinds of actors that supervise a pipeline, and have no supervisor themselves.
const (
	StandaloneActor = "standalone"
	// PeerActor is the kind of the actor that is a member of an ensemble.
	PeerActor = "peer"
)

var roleActors = map[string]bool{StandaloneActor: true, PeerActor: true}

// lifecycle stands between the library and an actor. It makes sure that an actor stops even if it panics while it stops, and
// ends the goroutine of a pinned one.
type lifecycle struct {
	actor.Actor
	rt      *Runtime
	name    string
	release func()
	peer    messages.ServerID // see SharedPropsFor
	// stopping is set when the actor has been told to stop. The library continues to deliver messages until the last child
	// has stopped. A child that was spawned in that time would never be told to stop, and its parent would wait for ever, so
	// messages are dropped.
	stopping bool
}

// supervisingLifecycle is the lifecycle of an actor with children. The library asks the actor that it runs how to handle a
// child's failure. Without this method it would restart every child that fails.
type supervisingLifecycle struct {
	lifecycle
	actor.SupervisorStrategy
}

func (rt *Runtime) lifecycle(key groupKey, release func(), inner actor.Actor) actor.Actor {
	s := lifecycle{Actor: inner, rt: rt, name: key.kind, peer: key.member, release: release}
	if rt.Wrap != nil {
		s.Actor = rt.Wrap(key.kind, inner)
	}
	if strategy, ok := inner.(actor.SupervisorStrategy); ok {
		return &supervisingLifecycle{lifecycle: s, SupervisorStrategy: strategy}
	}
	return &s
}

// Receive implements actor.Actor.
func (s *lifecycle) Receive(ctx actor.Context) {
	switch ctx.Message().(type) {
	case *actor.Stopping:
		s.stopping = true
		s.lastMessage(ctx)
	case *actor.Restarting:
		s.lastMessage(ctx)
	case *actor.Terminated:
		if s.stopping {
			s.lastMessage(ctx)
			return
		}
		s.Actor.Receive(ctx)
	case *actor.Touch: // the library answers it, which tells a probe that this actor gets to its messages
	case *actor.Stopped:
		s.lastMessage(ctx)
		s.rt.Untrack(ctx.Self())
		if s.release != nil {
			s.release()
		}
	default:
		if s.stopping {
			s.rt.Metrics.DeadLetters.Inc()
			return
		}
		if observe := s.rt.Metrics.StepObserver.Load(); observe != nil {
			s.receiveObserved(ctx, *observe)
			return
		}
		s.Actor.Receive(ctx)
	}
}

func (s *lifecycle) receiveObserved(ctx actor.Context, observe StepObserver) {
	defer observe(Step{Actor: s.name, Peer: s.peer}, ctx.Message())()
	s.Actor.Receive(ctx)
}

// lastMessage catches a panic. Otherwise the library would leave the actor half stopped for ever, and the next pipeline
// would wait for it.
func (s *lifecycle) lastMessage(ctx actor.Context) {
	defer func() {
		if reason := recover(); reason != nil {
			s.rt.census.groupOf(ctx.Self()).failed(reason)
			s.rt.reportPanic(s.name, reason, ctx.Message(), debug.Stack())
		}
	}()
	s.Actor.Receive(ctx)
}

// Unexpected handles messages that an actor has no case for. Life-cycle messages are normal; all others are counted and
// logged.
func (rt *Runtime) Unexpected(ctx actor.Context, log *zerolog.Logger) {
	switch m := ctx.Message().(type) {
	case *actor.Started, *actor.Stopping, *actor.Stopped, *actor.Restarting, *actor.Terminated, Drained:
	default:
		rt.Metrics.Unexpected.Inc()
		log.Warn().Str("actor", ctx.Self().Id).Msgf("dropped a message of unexpected type %T", m)
	}
}
