package chaos

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/server/servertest"
)

// fault is something that goes wrong, and what of it was left to chance.
type fault struct {
	kind    string
	pick    int           // chooses among the members that come into question
	hold    time.Duration // how long it lasts
	slow    time.Duration // more time for each packet and direction
	clients bool          // the clients are cut off as well
	before  time.Duration // of good weather
}

func (f fault) String() string {
	text := fmt.Sprintf("%v after %v", f.kind, f.before.Round(time.Millisecond))
	if f.slow > 0 {
		text += fmt.Sprintf(", by %v", f.slow.Round(time.Millisecond))
	}
	if f.clients {
		text += ", clients too"
	}
	return fmt.Sprintf("%s, for %v, pick %d", text, f.hold.Round(time.Millisecond), f.pick)
}

// injury is a kind of fault. Its function do breaks something that mend repairs.
type injury struct {
	kind   string
	weight int
	needs  func(*ensemble) error // returns why the fault is not available; nil if it always is
	do     func(e *ensemble, f *fault, leader *servertest.Member)
}

var hosts, power = (*ensemble).SeparateHosts, (*ensemble).PowerFailures

// injuries are all kinds of faults.
var injuries = []injury{
	{"kill the leader", 4, nil, func(_ *ensemble, _ *fault, leader *servertest.Member) { leader.Kill() }},
	{"kill a follower", 2, nil, func(e *ensemble, f *fault, leader *servertest.Member) { e.choose(f, leader).Kill() }},
	{"kill all", 2, nil, killAll},
	{"kill one after the other", 2, nil, killInTurn},
	{"power off the leader", 2, power, func(e *ensemble, _ *fault, leader *servertest.Member) { e.CutPower(leader) }},
	{"power off a follower", 1, power, func(e *ensemble, f *fault, leader *servertest.Member) { e.CutPower(e.choose(f, leader)) }},
	{"power off all", 3, power, func(e *ensemble, f *fault, _ *servertest.Member) { e.CutPower(e.allOrMajority(f)...) }},
	{"stop the leader", 1, nil, func(_ *ensemble, _ *fault, leader *servertest.Member) { leader.Stop() }},
	{"restart one after the other", 1, nil, rollingRestart},
	{"wipe a follower", 1, nil, func(e *ensemble, f *fault, leader *servertest.Member) { e.wipe(e.choose(f, leader)) }},
	{"pause the leader", 2, nil, func(_ *ensemble, _ *fault, leader *servertest.Member) { leader.Pause() }},
	{"pause a follower", 1, nil, func(e *ensemble, f *fault, leader *servertest.Member) { e.choose(f, leader).Pause() }},
	{"isolate the leader", 3, hosts, func(e *ensemble, f *fault, leader *servertest.Member) { e.cutOff(leader, true, true, f.clients) }},
	{"isolate a follower", 1, hosts, func(e *ensemble, f *fault, leader *servertest.Member) {
		e.cutOff(e.choose(f, leader), true, true, f.clients)
	}},
	{"mute the leader", 1, hosts, func(e *ensemble, f *fault, leader *servertest.Member) { e.cutOff(leader, false, true, f.clients) }},
	{"deafen the leader", 1, hosts, func(e *ensemble, f *fault, leader *servertest.Member) { e.cutOff(leader, true, false, f.clients) }},
	{"cut a pair", 2, hosts, func(e *ensemble, f *fault, _ *servertest.Member) {
		one := e.choose(f, nil)
		e.Partition(one, e.choose(f, one))
	}},
	{"split", 2, hosts, split},
	{"slow the leader", 1, hosts, func(e *ensemble, f *fault, leader *servertest.Member) {
		for _, m := range e.Running(leader) {
			e.SlowLink(leader, m, f.slow)
		}
	}},
	{"slow all", 1, hosts, func(e *ensemble, f *fault, _ *servertest.Member) {
		for _, m := range e.Running() {
			for _, other := range e.Running(m) {
				e.SlowLink(m, other, f.slow/4)
			}
		}
	}},
}

// standaloneFaults are the kinds of faults that need no second member.
var standaloneFaults = []string{"kill the leader", "power off the leader", "stop the leader", "pause the leader"}

// kinds are the injuries that a run may draw from.
func (e *ensemble) kinds(only string) []injury {
	var list []injury
	wanted := strings.Split(only, ",")
	for _, in := range injuries {
		if len(e.Members) == 1 && !slices.Contains(standaloneFaults, in.kind) {
			continue
		}
		if (only == "" || slices.Contains(wanted, in.kind)) && (in.needs == nil || in.needs(e) == nil) {
			list = append(list, in)
		}
	}
	if len(list) == 0 {
		e.t.Fatalf("flag -faults %q leaves none; see the kinds in fault_test.go", only)
	}
	return list
}

// draw takes the next fault from the source of chance. It takes the same number of values each time.
func draw(rng *rand.Rand, kinds []injury) (fault, injury) {
	sum := 0
	for _, in := range kinds {
		sum += in.weight
	}
	n := rng.IntN(sum)
	i := 0
	for ; n >= kinds[i].weight; i++ {
		n -= kinds[i].weight
	}
	f := fault{
		kind: kinds[i].kind, pick: rng.IntN(1000), hold: time.Duration(200+rng.IntN(3800)) * time.Millisecond,
		slow: time.Duration(20+rng.IntN(200)) * time.Millisecond, clients: rng.IntN(2) == 0,
		before: time.Duration(100+rng.IntN(1400)) * time.Millisecond,
	}
	if !strings.HasPrefix(f.kind, "slow") {
		f.slow = 0
	}
	return f, kinds[i]
}

// choose picks a running member other than one.
func (e *ensemble) choose(f *fault, but *servertest.Member) *servertest.Member {
	list := e.Running(but)
	return list[f.pick%len(list)]
}

// cutOff drops the packets to a member (in) or from it (out), between it and the other running members and optionally the clients.
func (e *ensemble) cutOff(m *servertest.Member, in, out, alsoClients bool) {
	for _, other := range e.Running(m) {
		if in {
			e.Drop(other, m)
		}
		if out {
			e.Drop(m, other)
		}
	}
	if alsoClients {
		e.DropClients(m, in, out)
	}
}

// split cuts the ensemble in two parts. The leader is in either; the clients reach both.
func split(e *ensemble, f *fault, _ *servertest.Member) {
	list := e.Running()
	from, size := f.pick%len(list), 1+f.pick/len(list)%(len(list)/2)
	part := append(slices.Clone(list[from:]), list[:from]...)[:size]
	for _, m := range part {
		for _, other := range e.Running(part...) {
			e.Partition(m, other)
		}
	}
}

// allOrMajority returns the running members, in one of three cases without one of them.
func (e *ensemble) allOrMajority(f *fault) []*servertest.Member {
	if f.pick%3 != 0 {
		return e.Running()
	}
	return e.Running(e.Running()[f.pick/3%len(e.Running())])
}

func killAll(e *ensemble, f *fault, _ *servertest.Member) {
	for _, m := range e.allOrMajority(f) {
		m.Kill()
	}
}

// killInTurn kills members shortly after each other and starts each at once, so that one dies while another is coming
// back or a leader has hardly begun.
func killInTurn(e *ensemble, f *fault, m *servertest.Member) {
	list := e.Running()
	for range list {
		m.Kill()
		m.Start()
		pause(e.t.Context(), f.hold/time.Duration(len(list)))
		m = e.choose(f, m)
	}
}

// rollingRestart stops and starts each member properly, and waits until all is well before the next one.
func rollingRestart(e *ensemble, f *fault, _ *servertest.Member) {
	list := e.Running()
	for i := range list {
		list[(f.pick+i)%len(list)].Restart()
		e.AwaitServing()
	}
}

// mend heals the network, resumes paused members, starts stopped ones, and waits until all serve.
func (e *ensemble) mend() {
	e.t.Helper()
	e.Heal()
	for _, m := range e.Running() {
		m.Resume()
	}
	e.changeFollowerCommit()
	e.StartAll()
}
