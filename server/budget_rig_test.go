package server_test

import (
	"fmt"
	"maps"
	"reflect"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/config"
)

// The snapshotter pauses in proportion to the time that it has worked, so the clock follows a fixed model of a busy machine.
const (
	operationTime    = 4 * time.Microsecond
	snapshotByteTime = 3 * time.Nanosecond
)

// rig runs complete servers with the default configuration on the test's goroutine, and counts what they use.
type rig struct {
	t              testing.TB
	clock          *actortest.Clock
	shared, pinned steppedLoop
	ports          map[string]*meteredPort
	servers        []*server.Server // the leader is the last one
	dials          int
	discards       bool // the servers have started, so storedBytes applies

	keys   map[string]string               // further settings of all servers
	adjust func(id int, o *server.Options) // may be nil
	loops  []*countedLoop                  // those that adjust assigns, in order of priority; shared then runs only the network

	marked   bool     // callgrind counts the servers' work, which reading the memory statistics would increase
	part     string   // the part of the servers that is running
	profiles []string // the part for each call of endCount

	used    costs
	elapsed time.Duration // real time in the servers' code, for the benchmark
}

// steppedLoop gives an actor as many messages per turn as a real loop does, so that batches form in the same way.
type steppedLoop struct{ *actortest.Steps }

func (steppedLoop) Throughput() int { return (*engine.Loop)(nil).Throughput() }

func (r *rig) Shared() actor.Dispatcher                 { return r.shared }
func (r *rig) Conn(uint64) actor.Dispatcher             { return r.shared }
func (r *rig) Pinned(string) (actor.Dispatcher, func()) { return r.pinned, func() {} }

// step runs one turn. As on a real server, the log is written when the stages are idle.
func (r *rig) step() bool { return r.shared.Step() || r.pinned.Step() || r.drainLoop() }

// countedLoop is a loop whose instructions are counted as one part of a server.
type countedLoop struct {
	steppedLoop
	part  string
	woken atomic.Bool
}

func (l *countedLoop) init(part string) { l.Steps, l.part = actortest.NewSteps(), part }

func (l *countedLoop) Schedule(fn func()) {
	l.Steps.Schedule(fn)
	l.woken.Store(true)
}

// drainLoop runs the first counted loop that has work until it is idle, because each change of the part costs a profile.
func (r *rig) drainLoop() bool {
	for _, l := range r.loops {
		if !l.woken.Load() {
			continue
		}
		r.count(l.part)
		for l.woken.Swap(false) {
			l.Settle()
		}
		r.count("")
		return true
	}
	return false
}

func (r *rig) settle() {
	for r.step() {
	}
}

// constantRandom has no state, so an additional random number in one actor does not change those of the others.
type constantRandom byte

func (c constantRandom) Read(b []byte) (int, error) {
	for i := range b {
		b[i] = byte(c)
	}
	return len(b), nil
}

// Write counts a line of the servers' output.
func (r *rig) Write(line []byte) (int, error) {
	r.used[fileCalls]++
	return len(line), nil
}

// WriteLevel implements zerolog.LevelWriter. A server that has failed to write a snapshot, for example, would appear to be cheap.
func (r *rig) WriteLevel(level zerolog.Level, line []byte) (int, error) {
	if level >= zerolog.ErrorLevel {
		r.t.Errorf("a server logged an error: %s", line)
	}
	return r.Write(line)
}

// withoutPeriodicTasks disables the actors that wait for other members, which would block the only goroutine.
func withoutPeriodicTasks(_ string, inner actor.Actor) actor.Actor {
	if reflect.TypeOf(inner).String() == "feature.worker" {
		return actor.ReceiveFunc(func(actor.Context) {})
	}
	return inner
}

func newRig(t testing.TB, members int, options ...func(*rig)) *rig {
	r := &rig{
		t: t, clock: actortest.NewClock(), ports: map[string]*meteredPort{},
		shared: steppedLoop{actortest.NewSteps()}, pinned: steppedLoop{actortest.NewSteps()},
	}
	for _, option := range options {
		option(r)
	}
	for id := 1; id <= members; id++ {
		r.servers = append(r.servers, r.newServer(id, members))
	}
	for _, s := range r.servers {
		started := make(chan error, 1)
		go func() { started <- s.Start() }()
		for members == 1 && len(started) == 0 { // The start of a standalone server waits for its actors.
			r.settle()
			runtime.Gosched()
		}
		if err := <-started; err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { r.closeAdmin(s) })
	}
	r.settle()
	r.clock.Advance(10*time.Second, r.settle)
	if role, ok := r.servers[members-1].Serving(); !ok || members > 1 && role != stage.RoleLeader {
		t.Fatalf("the last server is not the leader: serving %v as %v", ok, role)
	}
	r.discards = true
	return r
}

// closeAdmin keeps the actors running, because a member announces its stop to the others and waits for their replies.
func (r *rig) closeAdmin(s *server.Server) {
	closed := make(chan struct{}, 1)
	go func() {
		s.CloseAdmin()
		closed <- struct{}{}
	}()
	for len(closed) == 0 {
		r.settle()
		runtime.Gosched()
	}
}

func (r *rig) newServer(id, members int) *server.Server {
	keys := map[string]string{"dataDir": "/budget", "clientPort": fmt.Sprint(2180 + id), "admin.enableServer": "false"}
	if members > 1 {
		keys["myid"] = fmt.Sprint(id)
		for m := 1; m <= members; m++ {
			keys[fmt.Sprint("server.", m)] = fmt.Sprintf("127.0.0.%d:2888:3888", m)
		}
	}
	if *encodingFlag != "" {
		keys["actors.encoding"] = *encodingFlag
	}
	maps.Copy(keys, r.keys)
	c, _, err := config.Load("", nil, keys)
	if err != nil {
		r.t.Fatal(err)
	}
	o := server.Options{
		Config: c, Log: zerolog.New(r).Level(zerolog.InfoLevel), FS: meteredDisk{disk.NewMemFS(), r}, Clock: r.clock,
		Random: constantRandom(id), Listen: r.Listen, Network: r, Wrap: withoutPeriodicTasks,
		Tune: func(o *cluster.Options) { o.CommitLogBytes = 64 << 20 }, // The default depends on the machine's memory.
	}
	o.SetDispatchers(r)
	if r.adjust != nil {
		r.adjust(id, &o)
	}
	s, err := server.New(o)
	if err != nil {
		r.t.Fatal(err)
	}
	return s
}

// run lets the servers handle everything that the clients have sent. The clients' allocations occur outside of it.
func (r *rig) run() {
	if r.marked {
		if r.loops == nil {
			r.count("all")
		}
		r.settle()
		r.count("")
		return
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	began := time.Now()
	r.settle()
	r.elapsed += time.Since(began)
	runtime.ReadMemStats(&after)
	r.used[allocations] += float64(after.Mallocs - before.Mallocs)
	r.used[allocatedBytes] += float64(after.TotalAlloc - before.TotalAlloc)
}

// uncounted calls f and discards its costs.
func (r *rig) uncounted(f func()) {
	used, elapsed := r.used, r.elapsed
	f()
	r.used, r.elapsed = used, elapsed
}
