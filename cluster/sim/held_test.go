package sim

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
)

var (
	heldShares  = flag.Uint64("held.shares", 1000, "number of shares into which the scenarios of TestHeldMessages are divided")
	heldShare   = flag.Uint64("held.share", 0, "share to run, modulo -held.shares")
	heldSeed    = flag.Uint64("held.seed", 0, "varies the settings, the order of the actors, and the write and the ending of each pair")
	heldPattern = flag.String("held.only", "", "regular expression for the names of the scenarios to run")
	heldKey     = flag.Bool("held.key", true, "set followerCommit; false shows whether a failure depends on it")
	heldReplay  = flag.String("held.replay", "", "instead, run the scenario with this name, and print the servers' logs")
)

// The second action of a pair follows the first one after a gap. Any other gap is a message of a follower's synchronization, which is held.
const (
	noGap   = "now"
	longGap = "later"
)

// heldScenario is one run of TestHeldMessages.
type heldScenario struct {
	write     heldWrite
	obstacles obstacles
	actions   []heldAction
	gap       string
	lost      bool   // the held messages are lost in the end
	seed      uint64 // decides the settings and the order of the actors
}

func (s heldScenario) String() string {
	actions := s.actions[0].String()
	if len(s.actions) > 1 {
		actions += fmt.Sprintf(",%s,%v", s.gap, s.actions[1])
	}
	ending := map[bool]string{false: "delivered", true: "lost"}[s.lost]
	return fmt.Sprintf("%s/%v/%s/%s/%d", s.write.name, s.obstacles, actions, ending, s.seed)
}

func parseHeldScenario(t *testing.T, name string) (s heldScenario) {
	t.Helper()
	if parts := strings.Split(name, "/"); len(parts) == 5 {
		writes := slices.Concat(heldWrites, heldReconnects)
		all := slices.Concat(writeObstacles(), reconnectObstacles())
		s.write = writes[max(slices.IndexFunc(writes, func(w heldWrite) bool { return w.name == parts[0] }), 0)]
		s.obstacles = all[max(slices.IndexFunc(all, func(o obstacles) bool { return o.String() == parts[1] }), 0)]
		for _, word := range strings.Split(parts[2], ",") {
			if i := slices.IndexFunc(heldActions(), func(a heldAction) bool { return a.String() == word }); i >= 0 {
				s.actions = append(s.actions, heldActions()[i])
			} else {
				s.gap = word
			}
		}
		s.lost = parts[3] == "lost"
		_, _ = fmt.Sscan(parts[4], &s.seed) // the comparison below reveals an error
	}
	if len(s.actions) == 0 || s.String() != name {
		t.Fatalf("there is no scenario %q", name)
	}
	return s
}

// gaps returns the moments at which the second action of a pair is tried, or none if the pair exceeds what three voters can survive.
func gaps(first, second heldAction) []string {
	weakens := func(a heldAction) bool { return a.losesData() || (a.is("remove") && a.role != theObserver) }
	switch {
	case first.role != second.role && weakens(first) && weakens(second) && (first.losesData() || second.losesData()):
		return nil
	case first.role == second.role && first.is("wipe") && second.is("fill"):
		return nil // a server that cannot create its data directory exits
	case first.rejoins() && second.role == theLeader && second.is("kill", "restart"):
		return []string{noGap, longGap, "EpochAck", "NewLeader", "NewLeaderAck", "UpToDate", "Propose", "Ack"}
	case first.is("wait") || second.is("wait"):
		return []string{noGap}
	}
	return []string{noGap, longGap}
}

// heldScenarios returns each single action with each write and both endings, and each ordered pair with one write and one ending.
func heldScenarios(seed uint64, writes []heldWrite, stops []obstacles) (all []heldScenario) {
	add := func(s heldScenario, drawn bool) {
		r := rand.New(rand.NewPCG(hashOf(s.String()), seed))
		s.seed = r.Uint64N(1000)
		if drawn {
			s.write = pick(r, writes...)
			s.lost = r.IntN(2) == 0
		}
		all = append(all, s)
	}
	for _, o := range stops {
		for _, first := range heldActions() {
			for _, w := range writes {
				add(heldScenario{write: w, obstacles: o, actions: []heldAction{first}}, false)
				add(heldScenario{write: w, obstacles: o, actions: []heldAction{first}, lost: true}, false)
			}
			for _, second := range heldActions() {
				for _, gap := range gaps(first, second) {
					add(heldScenario{obstacles: o, actions: []heldAction{first, second}, gap: gap}, true)
				}
			}
		}
	}
	return all
}

// settings varies the configuration with the seed. The seed 0 has the defaults.
func (s heldScenario) settings(p *plan) {
	p.linearizable = s.seed%2 == 1
	p.localSessions = s.seed%7 == 1
	p.localUpgrading = p.localSessions
	if s.seed%3 == 1 {
		withDetector(p)
	}
	if s.seed%5 == 1 {
		p.commitLogCount = 1
	}
	if s.seed%11 == 1 {
		p.followerCommit = keyOnAllButOne
		p.withoutKey = 2
	}
	if !*heldKey {
		p.followerCommit = ""
	}
}

func (s heldScenario) has(verbs ...string) bool {
	return slices.ContainsFunc(s.actions, func(a heldAction) bool { return a.is(verbs...) })
}

// play returns the first problem, or "", and the servers' logs.
func (s heldScenario) play() (problem string, log fmt.Stringer) {
	r := &heldRun{farScene: newFarScene(s.seed+1, s.settings)}
	if s.seed%4 < 2 {
		r.room = r.plan.segmentBytes / 2 // small files still fit
	}
	if r.problem == "" {
		s.prepare(r)
		s.act(r)
		s.recover(r)
	}
	return r.finish(), &r.log
}

// prepare returns when the write has advanced as far as its obstacles allow, or the follower has applied it and the obstacles are in use.
func (s heldScenario) prepare(r *heldRun) {
	if s.has("read") {
		r.readers = map[*server][3]*sceneConn{}
		for _, at := range r.servers {
			r.readers[at] = [3]*sceneConn{r.connect(at, nil, nil), r.connect(at, nil, nil), r.connect(at, nil, nil)}
		}
		r.pass(4 * roundTrip)
	}
	if s.has("restore") {
		r.expect("the backup is taken", sceneSync, r.backup())
	}
	for i, at := range slices.Backward(voterRoles) { // filling the third disk takes a write, which the follower must not hold
		r.obstruct(r.member(at), s.obstacles[i])
	}
	before := r.follower.applied
	r.writer = r.residents[r.follower]
	s.write.start(r)
	r.within(2*roundTrip, func() bool {
		return r.follower.applied > before && !slices.ContainsFunc(r.held, func(l *heldLink) bool { return !l.caught() })
	})
	r.pass(time.Millisecond)
}

func (s heldScenario) act(r *heldRun) {
	const reaction = time.Second // is enough for an election or a synchronization
	for i, a := range s.actions {
		at := r.member(a.role)
		r.trace.say("world", "action %v", a)
		a.do(r, at)
		switch {
		case i == len(s.actions)-1 || s.gap == longGap:
			r.pass(reaction)
		case s.gap != noGap:
			r.pass(time.Millisecond) // the old link has ended
			r.within(2*sceneSync, r.hold(at, s.gap).caught)
			r.pass(oneWay + time.Millisecond) // the earlier messages arrive
		}
	}
}

// recover ends the faults one by one. Members return in the order in which they have failed, so that those that lack the write can elect a
// leader first.
func (s heldScenario) recover(r *heldRun) {
	r.trace.say("world", "the held messages continue")
	r.release(s.lost)
	for _, at := range r.servers {
		at.setDiskFault(diskFault{})
	}
	const spaceRetry = 30 * time.Second // a member that has found its disk full tries again only after a pause
	bound := recoveryBound
	if s.has("restore") {
		bound += sceneTimeout // new sessions wait until the old ones have ended
	}
	healthy := slices.DeleteFunc(slices.Clone(r.servers), func(at *server) bool { return !at.up() || slices.Contains(r.full, at) })
	if len(healthy) == 3 && !s.has("wipe", "damage", "remove", "promote") {
		r.expectWrites("while one voter is faulty", bound, healthy...)
	}
	r.trace.say("world", "all faults end")
	if len(r.full) > 0 {
		r.pass(roundTrip) // a member notices only the space that appears after it has found its disk full
		r.freeDisks()
		r.pass(2 * time.Second)
	}
	for i, at := range r.down {
		if i > 0 {
			r.pass(time.Second)
		}
		at.start()
	}
	r.expectWrites("after all faults have ended", bound+spaceRetry, slices.DeleteFunc(slices.Clone(r.servers), func(at *server) bool {
		return slices.ContainsFunc(s.actions, func(a heldAction) bool { return a.is("remove") && r.member(a.role) == at })
	})...)
	r.expect("all requests and handshakes have ended", sceneHold+sceneSync, func() bool {
		return !slices.ContainsFunc(r.calls, func(c *sceneCall) bool { return !c.ended() }) &&
			!slices.ContainsFunc(r.dialed, (*sceneConn).connecting)
	})
	if at := r.currentLeader(); at != nil && r.writer.ID != 0 {
		var read *sceneCall
		c := r.connect(at, r.writer, func(c *sceneConn) { read = c.sync() })
		r.expect("the writer has reconnected", sceneSync, func() bool { return c.closed || (read != nil && read.ended()) })
	}
}

// playAll runs scenarios on all CPUs.
func playAll(t *testing.T, scenarios []heldScenario) {
	t.Helper()
	var next atomic.Int64
	var workers sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for i := next.Add(1); i <= int64(len(scenarios)); i = next.Add(1) {
				if problem, _ := scenarios[i-1].play(); problem != "" {
					t.Errorf("-held.replay %v: %s", scenarios[i-1], problem)
				}
			}
		})
	}
	workers.Wait()
}

// TestHeldMessages stops a write or a reconnect at each of its messages and fsyncs in a distant ensemble, and meanwhile tries each action
// and each ordered pair of actions. It judges the clients' history, the backups and the logs, and requires writes to resume. This runs all
// scenarios:
//
//	go test ./cluster/sim -run 'TestHeldMessages$' -held.shares 1 -timeout 0 -v
func TestHeldMessages(t *testing.T) {
	slowtest.Mark(t)
	if *heldReplay != "" {
		problem, log := parseHeldScenario(t, *heldReplay).play()
		t.Log(log)
		if problem != "" {
			t.Error(problem)
		}
		return
	}
	only := regexp.MustCompile(*heldPattern)
	var selected []heldScenario
	writes := heldScenarios(*heldSeed, heldWrites, writeObstacles())
	for _, s := range slices.Concat(writes, heldScenarios(*heldSeed, heldReconnects, reconnectObstacles())) {
		if name := s.String(); spread(hashOf(name))%*heldShares == *heldShare%*heldShares && only.MatchString(name) {
			selected = append(selected, s)
		}
	}
	if len(selected) == 0 {
		t.Fatal("the flags select no scenario")
	}
	playAll(t, selected)
	t.Logf("%d scenarios with held messages", len(selected))
}

// TestHeldMessageWindows has a scenario for each guard of cluster/zab/follower_commit.go that only a held message reaches. The patches
// .ci/mutants/follower-*.patch remove those guards.
func TestHeldMessageWindows(t *testing.T) {
	var scenarios []heldScenario
	for _, name := range []string{
		"set/Ack,Propose,none/break-follower,UpToDate,kill-leader/lost/0",       // the log must not be truncated
		"rejected+set/Ack,full,none/wipe-follower,Propose,kill-leader/lost/0",   // the new directory must not vote
		"rejected+set/Ack,full,none/damage-follower,Propose,kill-leader/lost/0", // nor must the repaired one
		"open/none,none,none/reconnect-leader/delivered/0",                      // the session exists
		"set/none,fsync,none/remove-observer,now,write/delivered/0",             // a rejection waits when the follower becomes paired
		"set/none,Propose,fsync/kill-follower,now,restart-leader/delivered/0",   // the leader's log must be durable
		"set/fsync,Propose,none/kill-leader,now,restart-follower/delivered/0",   // and so must the follower's
		"set/Ack,fsync,none/read/delivered/3",                                   // linearizable reads show the write on all members
		"set/Ack,fsync,none/backup/delivered/0",
	} {
		scenarios = append(scenarios, parseHeldScenario(t, name))
	}
	playAll(t, scenarios)
}
