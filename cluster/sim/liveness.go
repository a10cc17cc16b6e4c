package sim

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

// In liveness mode, a run starts with ordinary faults. It then chooses a healthy majority, gives the other machines faults that do not end,
// and checks that the majority serves (L1) and that a slow member counts as failed (L2). The idea is TigerBeetle's.

// livenessOptions select what happens in liveness mode.
type livenessOptions struct {
	faults []string // names of the permanent faults to draw from; nil: all
	// observe, if set, is called when the faults have begun, and again when they have been held for all periods. Only the second call may
	// harm the healthy majority.
	observe func(l *liveness, held time.Duration)
	bug     interceptor // a planted bug that acts while the faults last, or nil
	shared  bool        // the run has one of the faults of shared.go instead, and no healthy majority
}

// liveness is the phase of a run in which the faults are permanent.
type liveness struct {
	*World
	planted         interceptor
	healthy, faulty []*server
	oldCopies       map[*server]medium
	stale           *staleMachine // nil: there is none
	repeating       bool          // a fault keeps changing; clearing this leaves its machine as it is
	hadFaultyLink   []*server     // the end of an earlier partition may have repaired the link since
	probes          []*probe
	acknowledged    []acknowledgment // in zxid order
}

const (
	chaosMoves = 60
	periods    = 2 // for how many times the bound the faults last
)

// drawLiveness restricts a plan to settings with which the healthy machines are fast enough for their limits.
func (p *plan) drawLiveness(r *rand.Rand) {
	p.tick = pick[time.Duration](r, 100, 100, 200) * time.Millisecond
	p.syncLimit = pick(r, 3, 5)
	p.stepCost, p.drift, p.leaderRefuses, p.largest = 0, 0, false, pick(r, 2000, 20_000)
	p.delay, p.diskDelay, p.buffer = min(p.delay, 2*time.Millisecond), min(p.diskDelay, 10*time.Millisecond), max(p.buffer, 64<<10)
	p.clients, p.faultEvery, p.snapCount = 2, 10, max(p.snapCount, 30)
	p.lastCounter = pick[uint32](r, 0, 0, 0, 0, 100)
	if p.reconfig = p.reconfig && r.IntN(2) == 0; !p.reconfig {
		p.spares = 0
	}
}

func (p *plan) syncTime() time.Duration { return time.Duration(p.syncLimit) * p.tick }

// runLiveness goes through the phases of a run in liveness mode.
func (w *World) runLiveness(o *livenessOptions) {
	if o.shared {
		w.runShared(o)
		return
	}
	w.resolves = true
	l := &liveness{World: w, planted: o.bug, oldCopies: map[*server]medium{}}
	defer func() {
		for _, s := range w.servers {
			s.kill("is killed at the end of the run") // this ends the goroutines of blocked turns
		}
	}()
	l.prepare()
	if w.failed() {
		return
	}
	l.chooseMajority()
	l.begin(o.faults)
	held, began := periods*l.bound(), w.clock.us
	if o.observe != nil {
		o.observe(l, 0)
	}
	l.proceed(held - time.Duration(w.clock.us-began)*time.Microsecond)
	if o.observe != nil {
		o.observe(l, held)
	}
	l.conclude()
	l.endFaults()
	w.calm()
	w.await("all servers have applied the same transactions", w.plan.waitTimeout(), w.same)
	if !w.failed() {
		w.agree()
	}
}

// prepare bootstraps the ensemble with all members, and runs ordinary faults. In some runs the ensemble has not recovered from them when
// the permanent faults begin.
func (l *liveness) prepare() {
	allServe := func() bool {
		return !slices.ContainsFunc(l.servers, func(s *server) bool { return !s.serving() && l.belongs(s) })
	}
	l.heal()
	l.await("all members serve", l.plan.waitTimeout(), allServe)
	for _, s := range l.servers {
		l.oldCopies[s] = medium{s.volume, s.disk.CrashClone(nil)}
	}
	for range l.plan.clients {
		l.clients = append(l.clients, l.newClient(nil))
	}
	l.chaos = true
	for i := 0; i < chaosMoves && !l.failed(); i++ {
		l.move()
	}
	// Faults that are still scheduled must not hit the healthy majority later.
	l.await("the last faults have happened", l.plan.waitTimeout(), func() bool {
		return !slices.ContainsFunc(l.servers, func(s *server) bool { return s.up() && s.life.stopping })
	})
	l.pass(100 * time.Millisecond)
	if l.plan.reconfig { // the majority is one of the final membership
		l.calm()
		for _, c := range l.clients[l.plan.clients:] {
			c.gone = true
			c.hangUp()
		}
		l.clients = l.clients[:l.plan.clients]
		for _, c := range l.clients {
			c.idle = false
		}
		return
	}
	l.chaos = false
	l.heal()
	if l.rand.IntN(4) > 0 {
		l.await("all members serve", l.plan.waitTimeout(), allServe)
	}
}

// chooseMajority divides the servers. In most runs the leader is faulty, and the healthy voters are a bare quorum.
func (l *liveness) chooseMajority() {
	members := l.members()
	rule, err := quorum.RuleOf(members)
	if err != nil {
		l.fail("harness", "%v", err)
		return
	}
	order := slices.Clone(l.servers)
	l.rand.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
	if i := slices.IndexFunc(order, (*server).leads); i >= 0 && l.rand.IntN(4) > 0 {
		order[0], order[i] = order[i], order[0]
	}
	healthy := map[messages.ServerID]bool{}
	for _, s := range order {
		_, healthy[s.id] = members.Member(s.id)
	}
	for i, s := range order {
		if spared := i > 0 && l.rand.IntN(4) == 0; healthy[s.id] && !spared {
			healthy[s.id] = false
			healthy[s.id] = !rule.Quorum(func(id messages.ServerID) bool { return healthy[id] })
		}
		if healthy[s.id] {
			l.healthy = append(l.healthy, s)
		} else {
			l.faulty = append(l.faulty, s)
		}
	}
}

// begin gives each faulty machine one or two faults, and starts the probes.
func (l *liveness) begin(names []string) {
	var machine, dns []permanentFault
	for _, f := range permanentFaults {
		switch {
		case names != nil && !slices.Contains(names, f.name):
		case f.dns:
			dns = append(dns, f)
		default:
			machine = append(machine, f)
		}
	}
	if names != nil && len(machine)+len(dns) != len(names) {
		l.fail("harness", "%q contains an unknown fault", names)
	}
	for _, s := range l.servers {
		l.probes = append(l.probes, l.newProbe(s))
	}
	l.pass(50 * time.Millisecond) // a probe may get no session at a member that is already faulty
	l.liveness = l
	l.trace.say("world", "the healthy members are %v", l.names(l.isHealthy))
	apply := func(f permanentFault, s *server) {
		l.trace.say(s.name, "has a permanent fault: %s", f.name)
		if l.stats.add("permanent fault: " + f.name); s.leads() && !f.dns {
			l.stats.add("permanent fault of the leader: " + f.name)
		}
		f.apply(l, s)
	}
	// A member cannot know an address that it has never resolved.
	if len(dns) > 0 && (len(machine) == 0 || l.rand.IntN(4) == 0) {
		l.pass(time.Second)
		apply(pick(l.rand, dns...), l.servers[0])
	}
	for _, s := range l.faulty {
		if len(machine) == 0 {
			l.switchOff(s)
			continue
		}
		for range pick(l.rand, 1, 1, 2) {
			apply(pick(l.rand, machine...), s)
		}
	}
}

func (l *liveness) isHealthy(s *server) bool { return slices.Contains(l.healthy, s) }

// proceed lets the clients work for a while, and checks the promises.
func (l *liveness) proceed(d time.Duration) {
	for end := l.clock.us + d.Microseconds(); l.clock.us < end && !l.failed(); {
		if l.rand.IntN(4) == 0 {
			l.act()
		}
		for _, p := range l.probes {
			p.send()
		}
		l.pass(l.between(l.plan.tick/2, 3*l.plan.tick/2))
		l.checkProgress()
		l.checkStalledLeader()
		l.startStaleMachine()
	}
}
