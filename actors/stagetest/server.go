package stagetest

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/connection"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/internal/family"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Server is a standalone server or a member of an Ensemble. It runs on the test's goroutine. Its methods end the test after a failure
// that no stage can have caused.
type Server struct {
	Clock *actortest.Clock

	*world
	id        messages.ServerID // 0 for a standalone server
	disk      *disk.MemFS
	instances []*instance // one for each start
	*instance             // the last of them
}

// instance is the state of a server that a restart discards.
type instance struct {
	process  *process
	net      *actortest.Network // for clients
	acceptor acceptor
	rt       *engine.Runtime
	view     atomic.Pointer[actors.View]
	settings stage.Options
	auth     *auth.Registry
	store    *persistence.Store
	listener *actor.PID
	role     *actor.PID // nil after the instance has stopped
}

// New starts a standalone server with the stages. The server is stopped when the test ends.
func New(t testing.TB, o Options, stages ...custom.Spec) *Server {
	t.Helper()
	s := startIn(newWorld(o.loggingTo(t), fatalf(t), stages))
	t.Cleanup(func() { s.Stop() })
	return s
}

func fatalf(t testing.TB) func(string, ...any) {
	return func(format string, args ...any) { t.Helper(); t.Fatalf(format, args...) }
}

func startIn(w *world) *Server {
	s := newServer(w, 0)
	s.boot(actors.StandaloneName(), func() (*actor.Props, error) {
		role := actors.Standalone{Options: &s.settings, Auth: s.auth, Store: s.store, Listeners: []*actor.PID{s.listener}, Failed: s.noteFatal}
		return actors.NewStandalone(s.rt, role, &s.view), nil
	})
	s.Settle()
	return s
}

func newServer(w *world, id messages.ServerID) *Server {
	return &Server{Clock: w.clock, world: w, id: id, disk: disk.NewMemFS()}
}

// boot starts a new instance on the server's disk. role returns the actor that supervises the instance's pipeline.
func (s *Server) boot(name string, role func() (*actor.Props, error)) {
	var props *actor.Props
	err := s.assemble()
	if err == nil {
		props, err = role()
	}
	if err == nil {
		s.role, err = s.rt.System.Root.SpawnNamed(props, name)
	}
	if err != nil {
		s.fail("failed to start the server: %v", err)
	}
}

func (s *Server) assemble() error {
	var key [32]byte
	binary.BigEndian.PutUint64(key[:], s.options.Seed)
	key[8] = byte(s.id)
	binary.BigEndian.PutUint64(key[16:], uint64(len(s.instances)))
	p := &process{world: s.world, paused: map[string]bool{}}
	s.instance = &instance{process: p, net: actortest.NewNetwork(s.steps, s.options.Seed), settings: stage.DefaultOptions()}
	s.instances = append(s.instances, s.instance)
	s.settings.SetKeeper(stage.NewKeeper(s.options.KeeperCompatible))
	s.settings.Conn.ProvesSessions = true
	if s.id != 0 {
		s.settings.Conn.PromptTouches = true
		s.settings.SessionServer = s.id
	}
	for _, active := range s.stages {
		s.settings.Stages = append(s.settings.Stages, active)
	}
	log := zerolog.Nop()
	if s.options.Log != nil {
		log = zerolog.New(s.options.Log).Level(zerolog.InfoLevel).With().Uint8("server", uint8(s.id)).Logger()
	}
	s.rt = engine.NewRuntime(engine.World{
		Clock: p, Random: &lockedRandom{source: rand.NewChaCha8(key)}, Dispatchers: p, Log: log, Wrap: makeFragile, Fatal: s.noteFatal,
	})
	for _, active := range s.stages {
		if s.options.histories != nil {
			s.options.histories.Store(fmt.Sprintf("stage %s on server %d", active.ID, s.id), family.HistoryOf(s.rt, active.ID))
		}
	}
	stage.SetDeliveryObserver(s.rt, s.deliveries.add)
	digest, err := auth.NewDigest("", "")
	if err != nil {
		return err
	}
	if s.auth, err = auth.NewRegistry(auth.IP{}, digest, &auth.SASL{}, &auth.X509{}); err != nil {
		return err
	}
	s.store, err = persistence.OpenStore(persistence.StoreOptions{
		FS: s.disk, DataDir: "data", LogDir: "data", NewDatabaseID: uint64(s.id) + 1, SegmentBytes: 1 << 20, GrowBytes: 16 << 10,
	})
	if err != nil {
		return err
	}
	s.acceptor.Acceptor = s.net
	custom.SetDialer(s.rt, s.instance.dialForStage)
	s.listener, err = s.rt.System.Root.SpawnNamed(connection.NewListener(s.rt, &s.acceptor, connection.ListenerOptions{}), "listener")
	return err
}

// lockedRandom lets a stage's goroutines read Env.Random concurrently with the server.
type lockedRandom struct {
	mu     sync.Mutex
	source *rand.ChaCha8
}

// Read implements io.Reader.
func (r *lockedRandom) Read(b []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.source.Read(b)
}

// ID returns the server's id in its ensemble, starting at 1. It returns 0 for a standalone server.
func (s *Server) ID() messages.ServerID { return s.id }

// Settle runs the server until it has nothing left to do. The clock does not advance. In an ensemble, all members run.
func (s *Server) Settle() { s.settle() }

// Pass advances the clock by d and runs everything that becomes due. In an ensemble, all members share the clock.
func (s *Server) Pass(d time.Duration) { s.pass(d) }

// Await runs the server until done reports true, and ends the test if that does not happen. It advances the clock by up to a
// minute, and waits in real time for goroutines that a stage has started. what describes the condition for the failure message.
func (s *Server) Await(what string, done func() bool) {
	if !s.await(done) && !s.passUntil(time.Minute-s.holdTime(), done) && !s.awaitGoClients(done) {
		s.fail("timed out waiting until %s", what)
	}
}

// PauseStage suspends all calls into a stage on this server until resume is called, as if the stage were waiting for a slow receiver.
// A stage that is paused for longer than its limit fails as stuck.
func (s *Server) PauseStage(id string) (resume func()) {
	s.Status(id)
	p := s.process
	p.change(func() { p.paused[id] = true })
	return func() { p.change(func() { delete(p.paused, id) }) }
}

// Stop stops the server and reports whether all of its actors have stopped.
func (s *Server) Stop() bool {
	stopped := true
	for _, in := range s.instances {
		stopped = in.stop() && stopped
	}
	return stopped
}

// stop also stops an instance that was killed, so that its stages release their files and goroutines.
func (in *instance) stop() bool {
	role, p := in.role, in.process
	if role == nil {
		return true
	}
	in.role = nil
	gone := false
	in.rt.System.Root.Stop(role)
	in.rt.System.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch ctx.Message().(type) {
		case *actor.Started:
			ctx.Watch(role)
		case *actor.Terminated:
			gone = true
		}
	}, actor.WithDispatcher(p.Shared())))
	p.change(func() { p.killed = false; clear(p.paused) })
	for n := 0; n < maxSteps && p.world.steps.Step(); n++ {
	}
	return gone
}

// Status returns the state and the statistics of a stage on this server.
func (s *Server) Status(id string) (custom.Status, *custom.Stats) {
	for _, stats := range custom.BoardOf(s.rt).All() {
		if stats.ID == id {
			return stats.Status(), stats
		}
	}
	for _, active := range s.stages {
		if active.ID == id { // The server has not yet had a role with the stage's hook point.
			status := custom.Status{ID: id, Place: active.Place.String(), Policy: active.Policy.String(), State: "off"}
			return status, &custom.Stats{ID: id, Place: active.Place, Policy: active.Policy}
		}
	}
	s.fail("unknown stage %s", id)
	return custom.Status{}, nil
}

// Rebuild makes the final stage fail, so that a new pipeline is built from disk, with new instances of all stages.
// Connections are closed.
func (s *Server) Rebuild() error {
	before := s.view.Load()
	if before == nil {
		return errors.New("cannot rebuild the pipeline: the server is not serving")
	}
	s.rt.System.Root.Send(before.Final, injectedPanic{})
	rebuilt := func() bool { v := s.view.Load(); return v != nil && v.Generation != before.Generation }
	if !s.passUntil(electionTimeout, rebuilt) {
		return errors.New("the pipeline was not rebuilt")
	}
	return nil
}

// injectedPanic makes its receiver panic.
type injectedPanic struct{}

// fragile is an actor that panics when it receives injectedPanic.
type fragile struct{ actor.Actor }

func makeFragile(_ string, inner actor.Actor) actor.Actor { return fragile{inner} }

// Receive implements actor.Actor.
func (f fragile) Receive(ctx actor.Context) {
	if _, ok := ctx.Message().(injectedPanic); ok {
		panic("failure injected by the test")
	}
	f.Actor.Receive(ctx)
}

// lookup returns the data of a node directly from the tree, without passing through any stage.
func (s *Server) lookup(path string) (data string, ok bool) {
	s.view.Load().Tree.Read(func(t *tree.Tree) {
		if n, found := t.LookupString(path); found {
			data, ok = string(n.Data()), true
		}
	})
	return data, ok
}
