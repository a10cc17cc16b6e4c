package join

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// node is a server in a model of the bootstrap. Only its queries and decisions are real.
type node struct {
	name    string
	b       *Bootstrap // nil if the server is down or already a member
	member  Presence
	last    Decision
	queries []Sighting // unsent queries of the current round
	round   []Sighting
}

func (n *node) address() string { return n.name + ":3888" }

type model struct {
	t       *testing.T
	nodes   []*node
	cut     func(from, to *node) bool
	now     int64
	process uint64
}

// newModel starts servers zk1, zk2, … that all have the same hosts.
func newModel(t *testing.T, servers, expect int, hosts ...string) *model {
	w := &model{t: t, cut: func(_, _ *node) bool { return false }}
	for i := range servers {
		n := &node{name: fmt.Sprint("zk", i+1)}
		w.nodes = append(w.nodes, n)
		w.start(n, expect, hosts...)
	}
	return w
}

// start starts a server with an empty disk.
func (w *model) start(n *node, expect int, hosts ...string) {
	line, err := messages.ParseMember(0, n.name+":2888:3888;2181")
	if err != nil {
		w.t.Fatal(err)
	}
	w.process++
	*n = node{name: n.name, b: &Bootstrap{Process: w.process, Hosts: hosts, Line: line, Standing: Empty, Expect: expect, Pod: -1}}
}

// advance sends one query of a server's round, and decides after the last one.
func (w *model) advance(n *node) {
	if n.b == nil {
		return
	}
	if len(n.queries) == 0 {
		for _, host := range n.b.Hosts {
			n.queries = append(n.queries, Sighting{Host: host, Address: host + ":3888"})
		}
		for _, address := range n.b.Addresses() {
			n.queries = append(n.queries, Sighting{Address: address})
		}
	}
	s := n.queries[0]
	for _, to := range w.nodes {
		switch {
		case to.address() != s.Address || to != n && w.cut(n, to):
		case to == n:
			s.Presence = n.b.Presence()
		case to.b != nil:
			s.Presence = to.b.Asked(n.b.Presence(), w.now)
		default:
			s.Presence = to.member
		}
	}
	if n.queries, n.round = n.queries[1:], append(n.round, s); len(n.queries) > 0 {
		return
	}
	if n.last, n.round = n.b.Step(n.round, w.now), nil; n.last.ID != 0 {
		n.member = Presence{
			Process: n.b.Process, ID: n.last.ID, Members: n.last.Members.String(), Revision: revision, Pristine: true, Seeded: n.b.Seed != "",
		}
		n.b = nil
	}
}

// runUntil lets all servers take turns for a minute, or until done.
func (w *model) runUntil(done func() bool) {
	for end := w.now + 60_000; w.now < end; w.now += 200 {
		for _, n := range w.nodes {
			if w.advance(n); done() {
				return
			}
		}
	}
}

func (w *model) run() { w.runUntil(func() bool { return false }) }

// founded counts the founders of each membership.
func (w *model) founded() map[string]int {
	all := map[string]int{}
	for _, n := range w.nodes {
		if n.member.Members != "" {
			all[n.member.Members]++
		}
	}
	return all
}

func (w *model) wantFounders(n int) {
	w.t.Helper()
	all := w.founded()
	for text, founders := range all {
		if len(all) == 1 && founders == n && strings.Count(text, "participant") == n {
			return
		}
	}
	for _, n := range w.nodes {
		w.t.Logf("%s: %+v", n.name, n.last)
	}
	w.t.Fatalf("want one ensemble of %d founders, got %v", n, all)
}

func TestBootstrapWaitsAndSaysWhy(t *testing.T) {
	for name, c := range map[string]struct {
		change func(w *model, first, last *node)
		waits  string // what the first server waits for
	}{
		"two of three":        {func(_ *model, _, last *node) { last.b = nil }, "found 2 of 3 servers"},
		"an observer":         {func(_ *model, _, last *node) { last.b.Observer = true }, "found 2 of 3 servers"},
		"a later pod":         {func(_ *model, _, last *node) { last.b.Pod = 3 }, "found 2 of 3 servers"},
		"another number":      {func(_ *model, _, last *node) { last.b.Expect = 2 }, "zk3:3888 has bootstrapExpect=2"},
		"the first has none":  {func(_ *model, first, _ *node) { first.b.Expect = 0 }, "has bootstrapExpect=3 and this server has 0"},
		"one has data":        {func(_ *model, _, last *node) { last.b.Standing = Stored }, "zk3:3888 has data"},
		"one restores":        {func(_ *model, _, last *node) { last.b.Seed = "monday" }, "different data"},
		"one id twice":        {func(_ *model, first, last *node) { first.b.Line.ID, last.b.Line.ID = 7, 7 }, "both have the id 7"},
		"a host is silent":    {func(_ *model, first, _ *node) { first.b.Hosts = []string{"zk1", "zk9"} }, "zk9 does not respond"},
		"a member has dialed": {func(_ *model, _, last *node) { last.b.Contacted(messages.Membership{}) }, "knows of an existing ensemble"},
		"one is unreachable": {
			func(w *model, _, last *node) { w.cut = func(_, to *node) bool { return to == last } }, "zk3:3888 is not reachable",
		},
	} {
		w := newModel(t, 3, 3, "zk1")
		c.change(w, w.nodes[0], w.nodes[2])
		if w.run(); len(w.founded()) > 0 || !strings.Contains(w.nodes[0].last.Waits, c.waits) {
			t.Errorf("%s: founded %v; the first server: %+v", name, w.founded(), w.nodes[0].last)
		}
	}
}

func TestBootstrapFoundsWithAllExpectedServers(t *testing.T) {
	for _, hosts := range [][]string{{"zk1"}, {"zk3"}, {"zk1", "zk2", "zk3"}} {
		w := newModel(t, 3, 3, hosts...)
		w.nodes[2].b.Line.ID = 1
		for _, n := range w.nodes {
			n.b.Seed = "the same backup"
		}
		w.run()
		if w.wantFounders(3); w.nodes[2].member.ID != 1 {
			t.Errorf("a server with myid 1 became server %d", w.nodes[2].member.ID)
		}
	}
}

// Servers that name the same host never found two ensembles, regardless of query order, partitions and restarts.
func TestBootstrapHappensOnce(t *testing.T) {
	for seed := range uint64(150) {
		r := rand.New(rand.NewPCG(seed, 0))
		expect := 1 + r.IntN(3)
		w := newModel(t, expect+r.IntN(expect+2), expect)
		host := w.nodes[r.IntN(len(w.nodes))]
		for _, n := range w.nodes {
			n.b.Hosts = []string{host.name}
		}
		side := map[*node]int{}
		w.cut = func(from, to *node) bool {
			return from != host && to != host && side[from] != side[to] || r.IntN(20) == 0
		}
		for range 600 {
			w.now += 20
			switch n := w.nodes[r.IntN(len(w.nodes))]; r.IntN(100) {
			case 0, 1:
				side[n] = r.IntN(2)
			case 2:
				if n.b != nil && n != host {
					w.start(n, expect, host.name)
				}
			default:
				w.advance(n)
			}
		}
		w.cut = func(_, _ *node) bool { return false }
		w.runUntil(func() bool { return len(w.founded()) > 1 })
		if len(w.founded()) != 1 {
			t.Errorf("seed %d:", seed)
		}
		w.wantFounders(expect)
	}
}

func TestInterruptedBootstrap(t *testing.T) {
	interrupted := func() *model {
		w := newModel(t, 3, 3, "zk1")
		w.runUntil(func() bool { return len(w.founded()) > 0 })
		w.start(w.nodes[1], 3, "zk1")
		w.start(w.nodes[2], 3, "zk1")
		return w
	}
	w := interrupted()
	w.run()
	w.wantFounders(3)

	// The silent founder may have formed a quorum with the disk that zk2 has lost.
	w = interrupted()
	w.nodes[2].b = nil
	if w.run(); w.nodes[1].last.Enter == "" {
		t.Errorf("an empty founder does not wait for admission although another is silent: %+v", w.nodes[1].last)
	}

	w = interrupted()
	w.nodes[0].member.Pristine = false
	if w.run(); w.nodes[1].last.Enter == "" || w.nodes[2].last.Enter == "" {
		t.Errorf("empty servers vote in an ensemble that has had a leader: %+v, %+v", w.nodes[1].last, w.nodes[2].last)
	}
	// When the last disk is lost too, all servers are empty.
	w.start(w.nodes[0], 3, "zk1")
	w.run()
	w.wantFounders(3)
}

func TestStandaloneDataContinue(t *testing.T) {
	w := newModel(t, 3, 3, "zk2")
	w.nodes[1].b.Standing = Stored
	w.run()
	if w.wantFounders(1); w.nodes[1].member.ID != 1 || w.nodes[0].last.Enter != "zk2:3888" {
		t.Errorf("%+v, %+v", w.nodes[0].last, w.nodes[1].last)
	}
}

func TestNoBootstrapWithoutTheNumberOfVoters(t *testing.T) {
	for _, hosts := range [][]string{{"zk1"}, {"zk1", "zk2"}, {"zk1", "zk2", "zk9"}} {
		for _, standing := range []Standing{Empty, Stored} {
			for _, pod := range []int{-1, 0} {
				w := newModel(t, 2, 0, hosts...)
				first := w.nodes[0]
				first.b.Standing = standing
				first.b.Pod = pod
				w.run()
				waits := first.last.Waits
				if len(w.founded()) > 0 || !strings.Contains(waits, "--bootstrap-expect set to the total number of voters") ||
					strings.Contains(waits, "zk9 does not respond") != (len(hosts) == 3) || strings.Contains(waits, "zk2 does not respond") {
					t.Errorf("hosts %v, %s, pod %d: founded %v; the first server: %+v", hosts, standing, pod, w.founded(), first.last)
				}
			}
		}
	}
}

// Up to release 0.7, the first host without bootstrapExpect founds an ensemble alone, so no other server may found one meanwhile.
func TestNoBootstrapWhileThePreviousReleaseWouldFoundAlone(t *testing.T) {
	for _, begins := range []bool{false, true} {
		w := newModel(t, 2, 1, "zk1")
		b := w.nodes[0].b
		w.nodes[1].b.Expect = 0
		earlier := w.nodes[1].b.Presence()
		earlier.Begins = begins
		round := []Sighting{{Host: "zk1", Address: "zk1:3888", Presence: b.Presence()}, {Address: "zk2:3888", Presence: earlier}}
		b.Step(round, 0)
		if d := b.Step(round, emptyListenMs); (d.ID == 0) != begins {
			t.Errorf("the other server would found an ensemble: %v; the decision: %+v", begins, d)
		}
	}
}

func TestIncompatibleHostEndsTheSearch(t *testing.T) {
	for _, expect := range []int{0, 3} {
		b := newModel(t, 1, expect, "zk2").nodes[0].b
		if d := b.Step([]Sighting{{Host: "zk2", Address: "zk2:3888", Final: true, Problem: "is standalone"}}, 0); d.Fails != "zk2 is standalone" {
			t.Errorf("bootstrapExpect=%d: %+v", expect, d)
		}
	}
}

func TestEmptyServerFindsTheMembersThatDialIt(t *testing.T) {
	w := newModel(t, 3, 0, "zk1")
	m := membership(t, line(1, "participant"), line(2, "participant"), line(3, "participant"))
	*w.nodes[1] = node{name: "zk2"}
	*w.nodes[2] = node{name: "zk3"}
	first := w.nodes[0]
	first.b.Contacted(m)
	if w.run(); !strings.Contains(first.last.Waits, "none of its members responds") {
		t.Fatalf("after a member has dialled: %+v", first.last)
	}
	w.nodes[1].member = Presence{Process: 20, ID: 2, Members: m.String(), Revision: revision, Ensemble: 5}
	w.nodes[2].member = Presence{Process: 30, ID: 3, Members: m.String(), Revision: revision, Ensemble: 5, Leader: 3}
	if w.run(); first.last.Enter != "zk3:3888" {
		t.Errorf("it does not turn to the member that has a leader: %+v", first.last)
	}
	w.nodes[1].member.Ensemble = 6
	if w.run(); !strings.Contains(first.last.Waits, "different ensembles") {
		t.Errorf("members of two ensembles respond: %+v", first.last)
	}
}

func TestDualStackNameDoesNotBlockBootstrap(t *testing.T) {
	b := newModel(t, 1, 1, "zk1").nodes[0].b
	round := []Sighting{{Host: "zk1", Address: "10.0.0.1:3888", Presence: b.Presence()}, {Host: "zk1", Address: "10.0.0.2:3888"}}
	b.Step(round, 0)
	if d := b.Step(round, emptyListenMs); d.ID != 0 {
		t.Error("it bootstraps although another server of the name is silent")
	}
	round[1].Address = "[fd00::1]:3888"
	if d := b.Step(round, emptyListenMs); d.ID != 1 {
		t.Errorf("%+v", d)
	}
}
