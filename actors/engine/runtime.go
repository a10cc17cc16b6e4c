package engine

import (
	"io"
	"log/slog"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/messages"
)

// World is everything that comes from outside, and makes a simulated run repeatable: the time, random numbers, and the order
// in which actors run.
type World struct {
	Clock       Clock
	Random      io.Reader // for session passwords; crypto/rand on a real server
	Dispatchers Dispatchers
	Log         zerolog.Logger
	LogLevel    *LogLevel    // nil if the level of Log is fixed
	Library     *slog.Logger // for the actor library's log lines; nil: they are dropped
	// Fatal ends the process, because a disk has failed or an invariant is broken. It may return in tests; its caller must
	// not continue its work then.
	Fatal func(error)
	// Wrap, if not nil, gets each new actor and the name of its kind ("prep", "connection", "bucket" …), and returns the
	// actor that runs in its place. Tests and the simulation record messages and inject panics with it.
	Wrap func(name string, inner actor.Actor) actor.Actor
	// EncodeMessages makes the mailboxes of the runtime's props hold msgpack, so that each actor receives a copy of the message, which shares
	// only its byte strings and handles. It does not apply to NewMailbox, which custom actors use.
	EncodeMessages bool
}

// Runtime is one server's actor system, with everything that its actors share. Any goroutine may use it.
type Runtime struct {
	World
	System  *actor.ActorSystem
	Conns   *ConnTable
	Metrics *Metrics
	// Lease is set by the failure detector, and checked by the connections and the session tracker.
	Lease Lease
	// StartedMs is the time at which the runtime was created, as Clock.WallMs returns it.
	StartedMs int64
	// outstanding counts requests that were read and not answered yet, for globalOutstandingLimit.
	outstanding  atomic.Int64
	directReads  atomic.Int64 // requests ever that connections have answered themselves
	panics       atomic.Int64
	shared       sync.Map     // by type, see Shared
	overloadedUs atomic.Int64 // see NoteOverload; 0 if it was never called
	census       census
	diskStall    atomic.Pointer[DiskStall]
}

// Shared returns the one T of a server; the first call makes it. It lives as long as the runtime, so it is the place for
// whatever must outlive a pipeline.
func Shared[T any](rt *Runtime, makeOne func() *T) *T {
	key := reflect.TypeFor[T]()
	one, ok := rt.shared.Load(key)
	if !ok {
		one, _ = rt.shared.LoadOrStore(key, makeOne())
	}
	return one.(*T)
}

// NewRuntime makes an actor system in a world.
func NewRuntime(w World) *Runtime {
	rt := &Runtime{World: w, Conns: newConnTable(), Metrics: newMetrics()}
	if w.Clock != nil {
		rt.StartedMs = w.Clock.WallMs()
	}
	library := w.Library
	if library == nil {
		library = slog.New(slog.DiscardHandler)
	}
	// After a dead letter, the library keeps a goroutine for this interval, even if the system stops. Its default of one second would fail
	// the leak checks of tests that embed a server.
	throttle := actor.WithDeadLetterThrottleInterval(time.Millisecond)
	rt.System = actor.NewActorSystem(throttle, actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return library }))
	// The registry has 1,024 buckets of 32 maps, and each map keeps memory after its first name. New names would grow it for months.
	names := rt.System.ProcessRegistry.LocalPIDs
	for _, name := range []string{"deadletter", "eventstream"} {
		names.LocalPIDs[0].MSet(names.GetBucket(name).Items())
	}
	names.LocalPIDs = slices.Clone(names.LocalPIDs[:1])
	rt.System.EventStream.Subscribe(rt.deadLetter)
	return rt
}

// deadLetter counts messages to actors that have stopped. Most of these are normal: the last messages to connections that
// have just closed.
func (rt *Runtime) deadLetter(event any) {
	if d, ok := event.(*actor.DeadLetterEvent); ok && d.PID != nil {
		rt.Metrics.DeadLetters.Inc()
		rt.Log.Debug().Str("to", d.PID.Id).Msgf("dropped a message of type %T: its receiver has stopped", d.Message)
	}
}

// Outstanding is how many requests of clients wait for answers.
func (rt *Runtime) Outstanding() int64 { return rt.outstanding.Load() }

// CountOutstanding adds n to that number.
func (rt *Runtime) CountOutstanding(n int64) { rt.outstanding.Add(n) }

// CountReads notes n requests that a connection has answered itself.
func (rt *Runtime) CountReads(n int) { rt.directReads.Add(int64(n)) }

// Panics returns the number of panics in actors, including those that were confined to one request.
func (rt *Runtime) Panics() int64 { return rt.panics.Load() }

// SendToConn puts a message into a connection's mailbox; it is dropped when the connection has ended.
func (rt *Runtime) SendToConn(id messages.ConnID, msg any) {
	if pid := rt.Conns.PID(id); pid != nil {
		rt.System.Root.Send(pid, msg)
	}
}
