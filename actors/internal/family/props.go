package family

import (
	"errors"
	"reflect"
	"slices"

	"github.com/asynkron/protoactor-go/actor"
)

// adopt returns a copy of props for a member. The family's hooks surround the user's: its receiver middleware sees each message first,
// its context is the one that the user's decorators wrap, and its spawn middleware sees the final props of a child.
func (f *Family) adopt(props *actor.Props) *actor.Props {
	props = props.Clone(actor.WithMailbox(f.newMember), actor.WithSpawnMiddleware(f.spawn))
	decorators := field[[]actor.ContextDecorator](props, "contextDecorator")
	*decorators = slices.Insert(*decorators, 0, f.decorate)
	receivers := field[[]actor.ReceiverMiddleware](props, "receiverMiddleware")
	*receivers = slices.Insert(*receivers, 0, f.lifecycle)
	onInit := field[[]func(actor.Context)](props, "onInit")
	hooks := *onInit
	*onInit = []func(actor.Context){func(ctx actor.Context) { f.initialize(ctx, hooks) }}
	return props.Configure(actor.WithContextDecorator(), actor.WithReceiverMiddleware()) // rebuilds the two chains
}

// field returns the address of an unexported field of props. The library's options can only append to the lists of hooks.
func field[T any](props *actor.Props, name string) *T {
	if v := reflect.ValueOf(props).Elem().FieldByName(name); v.IsValid() {
		if p, ok := reflect.NewAt(v.Type(), v.Addr().UnsafePointer()).Interface().(*T); ok {
			return p
		}
	}
	panic(errors.New("unsupported version of protoactor-go: use the version in Troupe's go.mod"))
}

// binding is the system message that tells a new mailbox which actor it belongs to. The library does so only after the OnInit hooks.
type binding struct{ ctx actor.Context }

// initialize adds an actor to the family and calls the user's OnInit hooks.
func (f *Family) initialize(ctx actor.Context, hooks []func(actor.Context)) {
	registry := f.rt.System.ProcessRegistry
	process, _ := registry.Get(ctx.Self())
	process.SendSystemMessage(ctx.Self(), binding{ctx})
	m, complete := f.member(ctx.Self()), false
	defer func() {
		if !complete { // the panic reaches the parent, and the actor never starts
			registry.Remove(m.pid)
			for _, child := range ctx.Children() {
				ctx.Stop(child)
			}
			m.stopping = true
			m.setTimeout(0)
			m.Mailbox.RegisterHandlers(m, actor.NewDefaultDispatcher(throughput))
			m.exit()
			m.Mailbox.Start() // discards the messages that count as waiting
		}
	}()
	for _, hook := range hooks {
		hook(&memberContext{Context: ctx, member: m})
	}
	complete = true
}

// spawn is the middleware through which members spawn their children.
func (f *Family) spawn(next actor.SpawnFunc) actor.SpawnFunc {
	return func(system *actor.ActorSystem, id string, props *actor.Props, parent actor.SpawnerContext) (*actor.PID, error) {
		if f.closed.Load() {
			return nil, errClosed
		}
		props = f.adopt(props)
		m := f.member(parent.Self())
		if m == nil || *field[actor.SpawnFunc](props, "spawner") == nil {
			return next(system, id, props, parent)
		}
		return m.spawnRouter(id, func(id string) (*actor.PID, error) { return next(system, id, props, parent) })
	}
}
