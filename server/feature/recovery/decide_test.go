package recovery

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// of returns the states of an ensemble's servers. There is one survivor for each value in last, which is the counter of its last zxid.
// The remaining servers are lost.
func of(servers int, last ...uint32) (states []State) {
	var members strings.Builder
	for i := range servers {
		fmt.Fprintf(&members, "server.%d=h%d:1:2:participant\n", i+1, i+1)
	}
	for i := range servers {
		s := State{ID: messages.ServerID(i + 1)}
		if i < len(last) {
			s.State, s.Accepted, s.Current, s.Last, s.Members = Looking, 6, 5, messages.MakeZxid(5, last[i]), members.String()
		} else {
			s.queryErr = errors.New("connection refused")
		}
		states = append(states, s)
	}
	return states
}

func TestDecide(t *testing.T) {
	for _, c := range []struct {
		name     string
		states   []State
		change   func(s []State)
		dataOf   messages.ServerID
		obstacle string
		missing  bool
	}{
		{name: "two of five", states: of(5, 7, 9), dataOf: 2, missing: true},
		{name: "one of three", states: of(3, 7), dataOf: 1, missing: true},
		{name: "two of four: each write is on one of them", states: of(4, 7, 9), dataOf: 2},
		{name: "the epoch counts first", states: of(5, 7, 9), change: func(s []State) { s[1].Current = 4 }, dataOf: 1, missing: true},
		{name: "a majority", states: of(5, 7, 9, 9), obstacle: "no connection between the election ports of servers 1 and 2, 1 and 3, 2 and 3"},
		{name: "a majority, of which one has lost its data", states: of(3, 7, 0), change: func(s []State) { s[1].Abstains = true },
			dataOf: 1, missing: true},
		{name: "there is a leader", states: of(5, 7, 9), change: func(s []State) { s[0].State, s[0].Leader = "follower", 4 },
			obstacle: "server 4 is the ensemble's leader"},
		{name: "just lost its leader", states: of(5, 7, 9), change: func(s []State) { s[0].State = Leaving }, obstacle: "try again"},
		{name: "no data", states: of(5, 7), change: func(s []State) { s[0].Abstains, s[0].Last = true, 0 },
			obstacle: "None of the surviving servers"},
		{name: "nobody", states: of(5), obstacle: "No server reports"},
		{name: "a proposed change needs both quorums", states: of(3, 7, 9), change: func(s []State) {
			s[1].Proposed = "server.2=h2:1:2\nserver.4=h4:1:2\nserver.5=h5:1:2\nversion=500000009"
		}, dataOf: 2, missing: true},
		{name: "another one has its data elsewhere", states: of(5, 7), change: func(s []State) { s[2] = Unseen(3) }, dataOf: 1, missing: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.change != nil {
				c.change(c.states)
			}
			r, order := Decide(c.states, 3)
			if r.DataOf != c.dataOf || !strings.Contains(r.Obstacle, c.obstacle) || (c.obstacle == "") != (r.Obstacle == "") ||
				r.Possible != (order != nil) || r.Possible == (r.Obstacle != "") || (r.Missing != "") != c.missing {
				t.Fatalf("decided %+v", r)
			}
			if order == nil {
				return
			}
			if m := order.Mark; m.Epoch < 6+messages.RecoveryGap || m.LastZxid != c.states[c.dataOf-1].Last || !m.Survived(c.dataOf) ||
				len(order.Members.Members)+len(m.Lost) != len(r.Servers) || order.Members.Version != messages.MakeZxid(m.Epoch, 1) {
				t.Errorf("ordered %+v", order)
			}
		})
	}
}

// A server's own configuration may list its wildcard listen address, but the others need a routable one. If only an observer survives,
// it must become a voter.
func TestMembersOfRecoveredEnsemble(t *testing.T) {
	states := of(5, 9, 7)
	states[0].Members = strings.Replace(states[0].Members, "=h1:", "=0.0.0.0:", 1)
	_, order := Decide(states, 3)
	if order == nil || order.Members.Lines() != "server.1=h1:1:2:participant\nserver.2=h2:1:2:participant\n" {
		t.Errorf("ordered %+v", order)
	}
	states = of(4, 9)
	states[0].Members = strings.Replace(states[0].Members, "h1:1:2:participant", "h1:1:2:observer", 1)
	_, order = Decide(states, 3)
	if order == nil || !slices.Equal(order.Members.Voters(), []messages.ServerID{1}) {
		t.Errorf("ordered %+v", order)
	}
}

func serving(id messages.ServerID, mode string) State {
	return *parseSrvr(Address{ID: id, Client: "h:2181"}, "Zxid: 0x500000009\nMode: "+mode+"\n")
}

func idle(id messages.ServerID) State {
	return *parseSrvr(Address{ID: id, Client: "h:2181"}, "This ZooKeeper instance is not currently serving requests\n")
}

// TestOtherPortsRefuse checks that a response at a client port prevents a recovery, whether the survivor or the command receives it,
// and also blocks a stored order.
func TestOtherPortsRefuse(t *testing.T) {
	for name, seen := range map[string]State{"leader": serving(2, leader), "follower": serving(3, follower), "majority": idle(2)} {
		t.Run(name, func(t *testing.T) {
			if r, order := Decide(append(of(3, 7), seen), 3); order != nil {
				t.Errorf("the survivor decided %+v", r)
			}
			r, order := Decide(of(3, 7), 3)
			if r.Confirm([]State{idle(1)}); !r.Possible {
				t.Fatalf("the survivor's own answer prevents the recovery: %+v", r)
			}
			if r.Confirm([]State{seen}); r.Possible || r.Obstacle == "" {
				t.Errorf("the command decided %+v", r)
			}
			if obstacle, temporary := Recheck(order, append(of(3, 7), seen)); obstacle == "" || temporary {
				t.Errorf("the stored order meets %q, temporary %v", obstacle, temporary)
			}
		})
	}
}

func TestWhoseDataCounts(t *testing.T) {
	for name, c := range map[string]struct {
		change func(s []State) []State
		voters []messages.ServerID // nil if the recovery is refused
	}{
		"an empty directory": {func(s []State) []State { s[1].Last, s[1].Current = 0, 0; return s }, []messages.ServerID{1}},
		"another ensemble": {func(s []State) []State {
			s[0].Asked, s[0].Ensemble, s[1].Ensemble = true, 1, 2
			return s
		}, []messages.ServerID{1}},
		"two named ensembles": {func(s []State) []State { s[0].Ensemble, s[1].Ensemble = 1, 2; return s }, nil},
		"a removed member": {func(s []State) []State {
			s[1].ID, s[1].Line = 9, "server.9=h9:1:2:observer"
			return s
		}, []messages.ServerID{1, 9}},
		"separate recoveries": {func(s []State) []State {
			for i := range 2 {
				s[i].Current, _ = firstEpoch(6, s[i].ID, 3)
				s[i].Mark = &messages.RecoveryMark{Epoch: s[i].Current, LastEpoch: 5}
			}
			return s
		}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			r, order := Decide(c.change(of(5, 7, 9)), 3)
			if (order == nil) != (c.voters == nil) || order != nil && !slices.Equal(order.Members.Voters(), c.voters) {
				t.Errorf("decided %+v", r)
			}
		})
	}
}

func TestEpochsOfRecoveriesDiffer(t *testing.T) {
	seen := map[uint32]bool{}
	for id := 1; id <= messages.MaxServerID; id++ {
		for _, now := range []int64{0, 1000, timeSlots - 1} {
			first, _ := firstEpoch(6, messages.ServerID(id), now)
			second, _ := firstEpoch(first, messages.ServerID(id), now)
			if seen[first] || seen[second] || first < 6+messages.RecoveryGap || second < first+messages.RecoveryGap {
				t.Fatalf("server %d at %d gets epochs %d and %d", id, now, first, second)
			}
			seen[first], seen[second] = true, true
		}
	}
	if epoch, ok := firstEpoch(1<<31-2, 1, 0); ok {
		t.Errorf("epoch %d makes zxids negative", epoch)
	}
}

// TestRespondingMemberIsNotGivenUp checks members that respond at a client port, but are too few for a majority.
func TestRespondingMemberIsNotGivenUp(t *testing.T) {
	for want, seen := range map[string]State{"Server 2 responds at h:2181": idle(2), "A server responds at h:2181": idle(0)} {
		if r, order := Decide(append(of(5, 7), seen), 3); order != nil || !strings.Contains(r.Obstacle, want) {
			t.Errorf("the survivor decided %+v, want %q", r, want)
		}
		r, order := Decide(of(5, 7), 3)
		if r.Confirm([]State{seen}); r.Possible || !strings.Contains(r.Obstacle, want) {
			t.Errorf("the command decided %+v, want %q", r, want)
		}
		if seen.ID != 0 && !strings.Contains(r.Obstacle, "connection refused") {
			t.Errorf("%q does not name the cause", r.Obstacle)
		}
		if obstacle, _ := Recheck(order, append(of(5, 7), seen, seen)); !strings.Contains(obstacle, want) {
			t.Errorf("the stored order meets %q, want %q", obstacle, want)
		}
	}
}

func TestExcludedMembersRejoin(t *testing.T) {
	for kind, rejoins := range map[cluster.ExclusionKind]bool{
		cluster.ExcludedNewDirectory: true, cluster.ExcludedReplaced: true, cluster.ExcludedDigest: false,
	} {
		states := of(3, 9, 7)
		states[1].Excluded = kind
		r, order := Decide(states, 3)
		if order == nil || len(order.Mark.Lost) != 2 || order.Mark.Survived(2) != rejoins || r.Servers[1].Rejoins != rejoins ||
			order.Mark.Survived(3) {
			t.Errorf("%s: decided %+v and ordered %+v", kind, r, order)
		}
	}
}

func TestStandaloneTransactionsDoNotCount(t *testing.T) {
	for _, c := range []struct {
		servers int
		left    uint32 // server 2 ran standalone from this transaction to 100; server 1 is at 7
		voters  []messages.ServerID
	}{{5, 5, []messages.ServerID{1}}, {3, 5, []messages.ServerID{1}}, {5, 7, []messages.ServerID{1}}, {5, 8, []messages.ServerID{1, 2}}} {
		states := of(c.servers, 7, 100)
		states[1].Standalone = &persistence.StandaloneRun{After: messages.MakeZxid(5, c.left), Epoch: 5}
		r, order := Decide(states, 3)
		if order == nil || !slices.Equal(order.Members.Voters(), c.voters) || r.DataOf != c.voters[len(c.voters)-1] {
			t.Fatalf("%+v: decided %+v", c, r)
		}
		if obstacle, _ := Recheck(order, states); obstacle != "" {
			t.Errorf("%+v: the order meets %q", c, obstacle)
		}
	}
}
