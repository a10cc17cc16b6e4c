package sim

import (
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"time"

	cmap "github.com/orcaman/concurrent-map"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/clustertest"
	"github.com/troupekeeper/troupe/messages"
)

// World is one run: an ensemble, its clients, and what is done to them.
type World struct {
	rand       *rand.Rand
	plan       plan
	stages     []stage.Custom
	abilities  *abilities // nil unless the run checks what stages promise
	steps      *actortest.Steps
	clock      *Clock
	net        *clustertest.Network
	trace      *trace
	stats      Stats
	membership messages.Membership // of all servers
	servers    []*server
	clients    []*client
	history    *history
	operator   *operator // nil: the run has no operator actions
	encoded    bool      // the mailboxes hold msgpack
	resolves   bool      // servers look up host names
	liveness   *liveness // nil: the run has no permanent faults
	failover   *failover // nil unless the run is in failover mode
	clientView

	leaders      map[uint32]string // by epoch
	restores     restores
	kept         []messages.Zxid // restores that were reported as done
	told         messages.Zxid   // the newest transaction that any client was told of, or has seen by a read
	lost         []messages.SessionID
	machines     int
	serial       int
	clientSerial int
	dismissed    int // the clients up to this serial receive nothing, even those that are no longer in clients
	visits       int

	triggers []*trigger
	fired    []*firedTrigger
	rush     int // moves that are short and the clients'

	count      int64
	still      int64 // steps since time last passed
	chaos      bool  // faults go on
	ending     bool  // some process must end
	property   string
	reason     string
	tail       int
	unreadable string // a pattern for the files that no starting server can read, or ""
	events     []string
}

// Each server start allocates the actor library's registry, 1,024 maps. With the default of 32 shards each, that takes a fifth of a run.
func init() { cmap.SHARD_COUNT = 1 }

// Run runs an ensemble and tells what has come of it.
func Run(o Options) (res Result) {
	if o.Moves == 0 {
		o.Moves = 600
	}
	if o.Tail == 0 {
		o.Tail = 200
	}
	w := newWorld(o)
	w.checksAtEnd = true
	defer func() {
		if r := recover(); r != nil {
			w.fail("panic", "outside any actor: %v\n%s", r, debug.Stack())
		}
		w.checkGuarantees()
		res = w.result(o)
	}()
	switch {
	case w.operator != nil:
		w.operator.work()
	case w.failover != nil:
		w.failover.run()
	case o.liveness != nil:
		w.runLiveness(o.liveness)
	default:
		w.live(o.Moves)
	}
	return res
}

func (w *World) result(o Options) Result {
	return Result{
		Seed: o.Seed, Plan: fmt.Sprintf("%+v", w.plan), Property: w.property, Reason: w.reason, Events: w.events, Hash: w.trace.hash,
		Steps: w.count, Txns: len(w.history.entries), Elapsed: time.Duration(w.clock.us) * time.Microsecond, Stats: w.stats,
	}
}

func newWorld(o Options) *World {
	w := &World{
		stages: o.Stages, clientView: clientView{bug: o.bug},
		rand: rand.New(rand.NewPCG(o.Seed, 3)), steps: actortest.NewSeeded(o.Seed), clock: NewClock(),
		leaders: map[uint32]string{}, restores: restores{},
		tail: o.Tail, stats: newStats(), encoded: o.encoded,
	}
	w.trace = newTrace(w, o)
	w.plan = newPlan(w.rand)
	w.plan.drawSpares(rand.New(rand.NewPCG(o.Seed, 4)))
	w.plan.drawHold(rand.New(rand.NewPCG(o.Seed, 40)))
	w.plan.outstandingLimit = o.outstandingLimit
	if o.Seed >= laterSeeds {
		w.plan.drawOutstandingLimit(rand.New(rand.NewPCG(o.Seed, 54)))
	}
	if o.failover {
		w.failover = &failover{World: w, round: newRound(0)}
		w.drawFailover(rand.New(rand.NewPCG(o.Seed, 41)))
	}
	if o.commands != nil {
		w.operator = newOperator(w, o.commands)
		w.plan.drawOperations(rand.New(rand.NewPCG(o.Seed, 9)))
	}
	if o.abilities {
		w.addAbilities(o.Seed)
	}
	if o.tune != nil {
		o.tune(&w.plan)
	} else if o.commands == nil && !o.failover {
		w.plan.drawFaultProfile(rand.New(rand.NewPCG(o.Seed, 6)))
		if o.Seed >= laterSeeds {
			w.plan.drawLaterFaultProfile(rand.New(rand.NewPCG(o.Seed, 8)))
		}
		w.plan.drawTriggers(rand.New(rand.NewPCG(o.Seed, 7)))
		w.drawFeatures(o.Seed)
	}
	if o.tune == nil {
		w.plan.drawDetection(rand.New(rand.NewPCG(o.Seed, 42)))
		w.plan.drawFullAPI(rand.New(rand.NewPCG(o.Seed, 22)))
	}
	if o.largeWrites {
		w.plan.stepSize = 1
	}
	w.plan.drawPlacement(rand.New(rand.NewPCG(o.Seed, 80)), o.placement)
	w.history = newHistory(w)
	w.startClientHistory()
	w.net = clustertest.NewNetwork(w.steps, w.clock, o.Seed)
	w.net.Buffer = w.plan.buffer
	w.net.Delay = w.delay
	rates := rand.New(rand.NewPCG(o.Seed, 5))
	for i := range w.plan.voters + w.plan.observers + w.plan.spares {
		id := messages.ServerID(i + 1)
		s := w.newServer(id, rates)
		m := s.ownLine()
		if i >= w.plan.voters && i < w.plan.voters+w.plan.observers {
			m.Role = messages.Observer
		}
		w.membership.Members = append(w.membership.Members, m)
	}
	w.configure()
	return w
}

// newServer adds a machine that has never run. Its clock rate is drawn from rates.
func (w *World) newServer(id messages.ServerID, rates *rand.Rand) *server {
	w.machines++
	s := &server{w: w, id: id, name: fmt.Sprintf("s%d", w.machines), disk: w.newDisk(), volume: &volume{}}
	s.skew = int64(w.rand.IntN(20_000)) - 10_000
	s.rate = 1000 - w.plan.drift + rates.Int64N(2*w.plan.drift+1)
	s.host = w.net.Host(s.name)
	w.servers = append(w.servers, s)
	return s
}

// live goes through the phases of a run.
func (w *World) live(moves int) {
	w.chaos = true
	for _, s := range w.servers {
		s.startIn(w.between(0, time.Second))
	}
	for range w.plan.clients {
		w.clients = append(w.clients, w.newClient(nil))
	}
	for i := 0; i < moves && !w.failed(); i++ {
		w.move()
	}
	w.calm()
	w.farewell()
}

// step lets one thing happen: a turn of an actor, or the next timer that is due by the end. False: there is neither.
func (w *World) step(end int64) bool {
	if w.failed() {
		return false
	}
	if w.steps.Step() {
		w.count++
		if w.still++; w.still > 3_000_000 {
			w.fail("rest", "livelock: the servers keep exchanging messages while no time passes")
		}
		if w.plan.stepCost > 0 {
			w.moveTo(w.clock.us + w.rand.Int64N(w.plan.stepCost+1))
		}
		if len(w.fired) > 0 {
			w.runFired(false)
		}
		if w.ending {
			w.reap()
		}
		return true
	}
	if len(w.fired) > 0 {
		w.runFired(true)
		return true
	}
	at, ok := w.clock.Next()
	if !ok || at > end {
		return false
	}
	w.moveTo(at)
	return true
}

func (w *World) moveTo(us int64) {
	if us > w.clock.us {
		w.still = 0
	}
	w.clock.Move(us)
	if w.ending {
		w.reap()
	}
}

// pass lets time pass.
func (w *World) pass(d time.Duration) {
	end := w.clock.us + d.Microseconds()
	for w.clock.us < end && w.step(end) {
	}
	if !w.failed() && w.clock.us < end {
		w.moveTo(end)
	}
}

// later calls f after a while.
func (w *World) later(d time.Duration, f func()) engine.Timer {
	return w.clock.After(d, func() {
		if !w.failed() {
			f()
		}
	})
}

// await lets time pass until something has come about. It fails the run when that takes too long.
func (w *World) await(what string, timeout time.Duration, done func() bool) {
	began := w.clock.us
	for !w.failed() && !done() {
		if w.clock.us-began > timeout.Microseconds() {
			serve := w.names((*server).serving)
			w.fail("liveness", "timed out after %v without new faults, waiting until %s; serving: %v", timeout, what, serve)
			return
		}
		w.pass(50 * time.Millisecond)
	}
	w.stats.longest("ms until "+what, (w.clock.us-began)/1000)
	if !w.checksAtEnd && w.bug == nil {
		w.judgeClients(w.witnessed.Check())
	}
}

// fail ends the run with the first violation.
func (w *World) fail(property, format string, args ...any) {
	if w.property != "" || (w.bug != nil && property != noNeedlessElection) { // operators can see an election
		return
	}
	w.property, w.reason = property, fmt.Sprintf(format, args...)
	w.trace.say("world", "VIOLATED %s: %s", property, w.reason)
	words := w.trace.words()
	w.events = words[max(0, len(words)-w.tail):]
}

func (w *World) failed() bool { return w.property != "" }

func (w *World) between(from, to time.Duration) time.Duration {
	return from + time.Duration(w.rand.Int64N(int64(to-from)+1))
}

func (w *World) anyServer() *server { return w.servers[w.rand.IntN(len(w.servers))] }
