package sim

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// commands connects the simulation to the packages that are built on package cluster. This package must not import them, so its tests
// supply the functions. None of the functions blocks. A test injects a bug by replacing one of them.
type commands struct {
	// discover runs a server that has no membership yet. It calls s.joined once the server has found a membership.
	discover func(s *server)
	// starting is called before a member's peer starts with the given options. It starts the member's background actors.
	starting func(s *server, o *cluster.Options)
	// leave asks a leader to remove a member, and reports the resulting membership.
	leave func(leader *server, id messages.ServerID, done func(messages.Membership, error))
	// recover decides on a recovery requested at one server, based on the responses of the reachable servers. It returns a nil order if
	// the recovery is refused. mayLose reports whether the operator is warned that acknowledged writes may be lost.
	recover func(at *server, reachable []*server) (order *persistence.RecoveryOrder, mayLose bool)
	// unfenced is a planted bug: members that doubt their files keep their votes during a recovery.
	unfenced bool
	// ignores is a planted bug, or nil: a recovery does not query these servers.
	ignores func(*server) bool
	// startRecovery previews a recovery at a server, and returns the obstacle or confirms it. The server's life is recovering until the
	// command has its result. It calls sending just before the chosen server's peer first receives the order.
	startRecovery func(at *server, acceptLoss bool, sending func(order *persistence.RecoveryOrder, mayLose bool)) (obstacle string)
	// beforeRecoveryStep, if set, is called before each step of a recovery on any server, and returns how long that step is delayed.
	beforeRecoveryStep func(at *server) time.Duration
	// advise returns the findings and suggestions of a server's status, or "" unless the ensemble is down. It lets time pass.
	advise func(at *server) string
	// backup requests a backup from a server that considers itself the leader, and reports the last zxid in the backup.
	backup func(leader *server, done func(messages.Zxid, error))
	// checkStatus, if set, examines the health status after the last procedure. All members serve before and after it.
	checkStatus func(*World)
}

// operator performs the procedures in the manual, and makes common mistakes, while faults and client requests continue. It performs one
// procedure at a time and waits until all members are in sync before the next, so a quorum of directories stays intact unless a
// procedure deliberately destroys it.
type operator struct {
	*World
	invariants
	growing
	commands *commands
}

func newOperator(w *World, c *commands) *operator {
	return &operator{World: w, commands: c, invariants: newInvariants()}
}

// procedure is one task of the operator.
type procedure struct {
	name string
	fits func(*plan) bool // nil if it applies to every ensemble
	run  func(*operator)
}

func joined(p *plan) bool { return p.joins }
func listed(p *plan) bool { return !p.joins }

func procedures() []procedure {
	return append([]procedure{
		{"empty a disk", nil, (*operator).emptyDisk},
		{"mount a replaced directory", nil, (*operator).mountReplaced},
		{"mount an older copy", nil, (*operator).mountOlderCopy},
		// With --join the server id and the membership are on the volume, so a wrong volume is simply another server.
		{"mount a copy of another member", listed, (*operator).mountOtherMember},
		{"swap two disks", func(p *plan) bool { return listed(p) && p.voters == 3 }, (*operator).swapDisks},
		{"mount a disk of another ensemble", listed, (*operator).mountForeign},
		{"join", joined, (*operator).join},
		{"leave", joined, (*operator).leave},
		{"replace a machine", joined, (*operator).replace},
		{"switch machines off", joined, (*operator).outage},
		{"recover", nil, (*operator).recoverMajority},
		{"recover despite a leader", nil, (*operator).recoverDespiteLeader},
		{"back up a deposed leader", nil, (*operator).backupDeposed},
		{"restore", nil, (*operator).restoreWithoutFollower},
	}, fileProcedures()...)
}

// operatorFaults may happen at any time in a run with an operator, even in the middle of a procedure.
var operatorFaults = []fault{
	{"a waiting server is killed", (*World).killWaiting},
	{"the reconciler panics", (*World).panicReconciler},
	{"a backup is requested", func(w *World) bool { return w.operator.backup(w.victim()) }},
	{"recover is tried", func(w *World) bool { return w.operator.tryRecover(w.anyServer()) }},
}

// drawOperations adapts a plan for a run with an operator. Such runs are short, so that thousands take only minutes.
func (p *plan) drawOperations(r *rand.Rand) {
	p.voters, p.observers, p.spares, p.clients = pick(r, 3, 3, 3, 5), 0, 0, 2+r.IntN(3)
	p.tick, p.stepCost, p.lastCounter = pick[time.Duration](r, 200, 500)*time.Millisecond, 0, pick[uint32](r, 0, 0, 0, 40)
	p.delay, p.diskDelay = min(p.delay, 2*time.Millisecond), min(p.diskDelay, 10*time.Millisecond)
	p.snapCount, p.segmentBytes, p.largest = pick(r, 10, 30, 100), min(p.segmentBytes, 16<<10), min(p.largest, 2000)
	p.leaderRefuses, p.bootstrapExpect = false, p.voters
	// The wait after a restore is measured by clocks, like a session timeout, so it requires similar clock rates. Other runs drift by up
	// to 50%.
	p.drift = min(p.drift, 50)
	p.joins = r.IntN(2) == 0
	p.reconfig, p.distrustEmpty = p.joins || r.IntN(2) == 0, p.joins || r.IntN(2) == 0
	if p.joins {
		p.removeAfter = pick(r, 0, time.Second)
	}
	names := []string{"a backup is restored", "the ensemble is partitioned", "a process is killed"}
	for _, f := range operatorFaults {
		names = append(names, f.name)
	}
	for _, f := range allFaults {
		// Only the operator changes members.
		if r.IntN(3) == 0 && f.name != "members change" && f.name != "members change during a power outage" {
			names = append(names, f.name)
		}
	}
	p.only(names...)
	p.faultEvery = pick(r, 6, 12, 24)
	for len(p.procedures) < 3 {
		if next := pick(r, procedures()...); next.fits == nil || next.fits(p) {
			p.procedures = append(p.procedures, next.name)
		}
	}
	if r.IntN(3) == 0 {
		p.drawGrowth(r)
	}
}

// work executes the phases of a run.
func (o *operator) work() {
	o.chaos = true
	for range o.plan.clients {
		o.clients = append(o.clients, o.newClient(nil))
	}
	if o.plan.growth.enabled {
		o.perform(procedure{name: "grow a standalone server", run: (*operator).grow})
	} else {
		o.perform(procedure{name: "bootstrap", run: (*operator).bootstrap})
	}
	for _, name := range o.plan.procedures {
		all := procedures()
		o.perform(all[slices.IndexFunc(all, func(p procedure) bool { return p.name == name })])
	}
	for range o.plan.incidents {
		o.perform(procedure{name: "handle an incident", run: (*operator).runIncident})
	}
	o.calm()
	if o.commands.checkStatus != nil {
		o.commands.checkStatus(o.World)
	}
	o.farewell()
}

func (o *operator) perform(p procedure) {
	if o.failed() {
		return
	}
	o.trace.say("operator", "starts the procedure %q", p.name)
	o.stats.add("procedure: " + p.name)
	p.run(o)
	o.settle()
	o.proceed()
}

// did records an action that has taken effect.
func (o *operator) did(s *server, action string) {
	o.trace.say("operator", "%s: %s", s.name, action)
	o.stats.add("operator: " + action)
}

// proceed runs the simulation for a short while, with client requests and faults.
func (o *operator) proceed() {
	for range 5 + o.rand.IntN(25) {
		if o.failed() {
			return
		}
		o.move()
	}
}

// proceedFor is like proceed, but runs for at least d.
func (o *operator) proceedFor(d time.Duration) {
	for end := o.clock.us + d.Microseconds(); o.clock.us < end && !o.failed(); {
		o.move()
		o.pass(o.between(0, 100*time.Millisecond))
	}
}

// waitFor lets clients work, without new faults, until done returns true. The run fails if that takes too long.
func (o *operator) waitFor(what string, done func() bool) {
	o.chaos = false
	o.await(what, 2*o.plan.waitTimeout(), func() bool {
		if o.rand.IntN(4) == 0 && len(o.clients) > 0 {
			o.act()
		}
		return done()
	})
	o.chaos = true
}

// settle lets faults continue for a while, then ends them and waits until every machine that is switched on serves and votes.
func (o *operator) settle() {
	o.proceed()
	if o.failed() {
		return
	}
	o.heal()
	o.waitFor("all machines serve and vote", func() bool {
		voters := o.members().Voters()
		// Followers still serve for a moment after their leader has been switched off, and may not know its last change of the members.
		return o.leader() != nil && !slices.ContainsFunc(o.servers, func(s *server) bool {
			configured, _ := o.membership.Member(s.id)
			return !s.serving() || !slices.Contains(voters, s.id) && configured.Role != messages.Observer
		})
	})
	if !o.failed() {
		o.removeAbsent()
		clear(o.named)
	}
}

// leader returns the serving leader with the newest epoch, or nil.
func (o *operator) leader() (leader *server) {
	for _, s := range o.servers {
		if s.serving() && s.leads() && (leader == nil || s.life.epoch > leader.life.epoch) {
			leader = s
		}
	}
	return leader
}

// awaitLeader ends all faults and returns a leader, or nil if the run has failed.
func (o *operator) awaitLeader() *server {
	o.heal()
	o.waitFor("a leader serves", func() bool { return o.leader() != nil })
	if o.failed() {
		return nil
	}
	return o.leader()
}

// otherThan returns a random server that is not s.
func (o *operator) otherThan(s *server) *server {
	return pick(o.rand, slices.DeleteFunc(slices.Clone(o.servers), func(other *server) bool { return other == s })...)
}

// cutOff partitions some servers from the others for d. Clients can still reach all of them.
func (o *operator) cutOff(d time.Duration, side ...*server) {
	inside := func(s *server) bool { return slices.Contains(side, s) }
	o.partitionFor(d, o.names(inside), o.names(func(s *server) bool { return !inside(s) }))
}

// switchOff cuts a machine's power. It stays off until switchOn.
func (o *operator) switchOff(s *server) {
	s.vanished = s.vanished || o.rand.IntN(2) == 0
	s.cutPower(false)
	s.off = true
	o.servers = slices.DeleteFunc(slices.Clone(o.servers), func(other *server) bool { return other == s })
}

func (o *operator) switchOn(s *server) {
	s.off, s.disk.Capacity = false, 0
	o.servers = append(o.servers, s)
	s.start()
}
