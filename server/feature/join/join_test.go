package join

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/members"
)

func membership(t *testing.T, lines ...string) messages.Membership {
	t.Helper()
	m, err := messages.ParseMembership(strings.Join(lines, "\n"))
	if err != nil {
		t.Fatal(err)
	}
	m.Version = 7
	return m
}

func line(id int, role string) string {
	return fmt.Sprintf("server.%d=zk%d:2888:3888:%s;2181", id, id, role)
}

func isOneOf(ids ...messages.ServerID) func(messages.ServerID) bool {
	return func(id messages.ServerID) bool { return slices.Contains(ids, id) }
}

// The ensemble has three voters and the observer 4. Server 5 is a former member.
func TestPlan(t *testing.T) {
	const v, o = "participant", "observer"
	m := membership(t, line(1, v), line(2, v), line(3, v), line(4, o))
	former := membership(t, line(5, v))
	for name, c := range map[string]struct {
		id       messages.ServerID
		host     string
		role     string
		standing Standing
		taken    []messages.ServerID
		inStep   []messages.ServerID
		joining  string
		leaving  string
		err      string
		final    bool
	}{
		"a new one gets an id that nobody had": {host: "new", role: o, standing: Empty, joining: "server.6=new:2888:3888:observer"},
		"or its own": {id: 9, host: "new", role: o, standing: Empty,
			joining: "server.9=new:2888:3888:observer"},
		"nobody begins with a vote": {id: 9, host: "new", role: v, standing: Following,
			joining: "server.9=new:2888:3888:observer"},
		"an id that answers": {id: 3, host: "new", role: o, standing: Empty, taken: []messages.ServerID{3},
			err: "choose another id", final: true},
		"an id that doesn't": {id: 3, host: "new", role: o, standing: Empty,
			joining: "server.3=new:2888:3888:observer"},
		"an address that answers": {id: 9, host: "zk3", role: o, standing: Empty, taken: []messages.ServerID{3},
			err: "is the address of server 3", final: true},
		"the address of a lost one": {host: "zk3", role: o, standing: Empty, joining: "server.3=zk3:2888:3888:observer"},
		"its address, with another id": {id: 9, host: "ZK3", role: o, standing: Empty,
			joining: "server.9=ZK3:2888:3888:observer", leaving: "3"},
		"a member with its data stays a voter": {id: 3, host: "zk3", role: o, standing: Stored},
		"data of an earlier life": {host: "new", role: o, standing: Stored,
			err: "is not a member of this ensemble", final: true},
		"a vote for who is in step": {id: 4, host: "zk4", role: v, standing: Following, inStep: []messages.ServerID{4},
			joining: "server.4=zk4:2888:3888:participant"},
		"none for who isn't":                     {id: 4, host: "zk4", role: v, standing: Following, err: "not in sync yet"},
		"what is there already changes nothing":  {id: 4, host: "zk4", role: o, standing: Following},
		"a voter that has not heard of its vote": {id: 3, host: "zk3", role: o, standing: Following},
	} {
		taken := map[messages.ServerID]bool{}
		for _, id := range c.taken {
			taken[id] = true
		}
		r := Request{ID: c.id, Line: c.host + ":2888:3888:" + c.role + ";2181", Standing: c.standing}
		change, _, err := Plan(r, Situation{Members: m, Former: former, Taken: taken, InStep: isOneOf(c.inStep...)})
		var p problem
		if c.err != "" {
			if err == nil || !strings.Contains(err.Error(), c.err) || !errors.As(err, &p) || p.final != c.final {
				t.Errorf("%s: %v", name, err)
			}
			continue
		}
		joining, leaving := "", ""
		if change != nil {
			joining, leaving = change.Joining, change.Leaving
		}
		want := c.joining
		if want != "" {
			want += ";0.0.0.0:2181"
		}
		if err != nil || joining != want || leaving != c.leaving {
			t.Errorf("%s: joining %q, leaving %q, %v", name, joining, leaving, err)
		}
	}
}

// TestWhoIsRemoved checks which member is removed when members are unreachable, and when server 1 is about to stop.
func TestWhoIsRemoved(t *testing.T) {
	for _, c := range []struct {
		voters, observers int
		inStep            []messages.ServerID
		lost              messages.ServerID
	}{
		{voters: 3, inStep: []messages.ServerID{1, 2, 3}},
		{voters: 3, inStep: []messages.ServerID{1, 2}},
		{voters: 3, inStep: []messages.ServerID{1}}, // no quorum is in sync, and no other member is available
		{voters: 2, inStep: []messages.ServerID{1, 2}},
		{voters: 1, inStep: []messages.ServerID{1}},
		{voters: 4, inStep: []messages.ServerID{1, 2, 3}, lost: 4},
		{voters: 5, inStep: []messages.ServerID{1, 2, 3, 4}},
		{voters: 5, inStep: []messages.ServerID{1, 2, 3}, lost: 4},
		{voters: 2, observers: 1, inStep: []messages.ServerID{1, 2}, lost: 3},
	} {
		var lines []string
		away := map[messages.ServerID]int64{}
		for id := 1; id <= c.voters+c.observers; id++ {
			role := "participant"
			if id > c.voters {
				role = "observer"
			}
			lines = append(lines, line(id, role))
			away[messages.ServerID(id)] = 10
		}
		m := membership(t, lines...)
		if got := Lost(m, isOneOf(c.inStep...), away, 10); got != c.lost {
			t.Errorf("%+v: server %d is lost", c, got)
		}
		if got := Lost(m, isOneOf(c.inStep...), away, 11); got != 0 {
			t.Errorf("%+v: server %d is lost too early", c, got)
		}
	}
}

// A server that was removed requests admission again, and reports whether it was serving when it was removed.
func TestMembershipIsRequestedAgain(t *testing.T) {
	status := func(members messages.Membership, serves bool) cluster.Status {
		s := cluster.Status{PeerStatus: cluster.PeerStatus{ID: 2, State: messages.Following, Members: members}, Phase: zab.PhaseBroadcast}
		if !serves {
			s.State, s.Phase = messages.Looking, zab.PhaseElection
		}
		return s
	}
	voter := membership(t, line(1, "participant"), line(2, "participant"))
	observer := membership(t, line(1, "participant"), line(2, "observer"))
	none := membership(t, line(1, "participant"))
	type look struct {
		members messages.Membership
		serves  bool
		wants   string
	}
	for name, looks := range map[string][]look{
		"joins":                 {{none, true, "observer"}, {observer, true, "participant"}, {voter, true, ""}},
		"removed while away":    {{voter, true, ""}, {voter, false, ""}, {none, false, ""}, {none, true, "observer"}},
		"removed while there":   {{voter, true, ""}, {none, false, ""}, {none, true, "observer that was removed"}},
		"an observer on demand": {{voter, true, ""}, {observer, true, ""}, {observer, true, ""}},
	} {
		var p membershipState
		for i, l := range looks {
			role, ok := p.wants(status(l.members, l.serves), false, int64(i)*250)
			got := role.String()
			if p.removed {
				got += " that was removed"
			}
			if ok != (l.wants != "") || ok && got != l.wants {
				t.Errorf("%s, look %d: wants %v %v", name, i, ok, got)
			}
		}
	}
	var p membershipState
	if _, ok := p.wants(status(observer, true), true, 0); ok {
		t.Error("an observer that is to stay one asks for a vote")
	}
}

// A leader removes a member only if it has observed the member to be unreachable for the whole period.
func TestWhoIsAway(t *testing.T) {
	const v = "participant"
	m := membership(t, line(1, v), line(2, v), line(3, v), line(4, v))
	step := int64(reconcileInterval / time.Millisecond)
	for name, c := range map[string]struct {
		there   func(now int64) (connected, synced bool) // the state of server 4
		pause   int64                                    // how long the leader is suspended, starting at 3000
		removed int64                                    // when server 4 is removed; 0 for never
	}{
		"away":                     {there: func(int64) (bool, bool) { return false, false }, removed: 10_000},
		"there for a moment":       {there: func(now int64) (bool, bool) { return now == 5000, now == 5000 }, removed: 15_000 + step},
		"being synchronised":       {there: func(int64) (bool, bool) { return true, false }},
		"the leader was suspended": {there: func(int64) (bool, bool) { return false, false }, pause: 9000, removed: 22_000 + step},
		"back at the last moment":  {there: func(now int64) (bool, bool) { return now >= 10_000, now >= 10_000 }},
	} {
		s := cluster.Status{PeerStatus: cluster.PeerStatus{ID: 1, State: messages.Leading, Members: m}, Phase: zab.PhaseBroadcast}
		removed := int64(0)
		now := int64(0)
		h := &Host{
			Calls: members.New(members.Options{Self: 1}), Status: func() cluster.Status { return s }, Audit: func(string, bool) {},
			Change: func(_ context.Context, c messages.MembershipChange) error {
				if c.Leaving != "4" {
					t.Errorf("%s: %q is removed", name, c.Leaving)
				}
				removed = now
				return nil
			},
		}
		h.Listen()
		k := (&Keeper{Host: h, RemoveAfter: 10 * time.Second}).Reconciler()
		for ; now <= 25_000 && removed == 0; now += step {
			s.Learners = []zab.LearnerStatus{{ID: 2, Synced: true}, {ID: 3, Synced: true}}
			if connected, synced := c.there(now); connected {
				s.Learners = append(s.Learners, zab.LearnerStatus{ID: 4, Synced: synced})
			}
			k.step(t.Context(), now)
			if now == 3000 {
				now += c.pause
			}
		}
		if removed != c.removed {
			t.Errorf("%s: removed at %d ms, not at %d", name, removed, c.removed)
		}
	}
}

// An unresolved name may belong to a member with data. Only pods stop waiting for such names, after a timeout that allows for late DNS
// records.
func TestNamesWithoutAddress(t *testing.T) {
	for pod, begins := range map[int]bool{-1: false, 0: true} {
		b := newModel(t, 1, 1, "zk1", "zk2").nodes[0].b
		b.Pod = pod
		for _, now := range []int64{0, unresolvedTimeoutMs - 1, unresolvedTimeoutMs, 100 * unresolvedTimeoutMs} {
			round := []Sighting{{Host: "zk1", Address: "zk1:3888", Presence: b.Presence()}, {Host: "zk2", Unresolved: true}}
			want := begins && now >= unresolvedTimeoutMs
			if got := b.Step(round, now).ID != 0; got != want {
				t.Errorf("pod %d after %d ms: begins an ensemble: %v", pod, now, got)
			}
		}
	}
}

// A member that returns just as it is automatically removed is readmitted. A member that was removed in any other way is not.
func TestWhoIsBackAtItsRemoval(t *testing.T) {
	const v = "participant"
	all := membership(t, line(1, v), line(2, v), line(3, v), line(4, v))
	s := cluster.Status{PeerStatus: cluster.PeerStatus{ID: 1, State: messages.Leading, Members: all}, Phase: zab.PhaseBroadcast}
	s.Learners = []zab.LearnerStatus{{ID: 2, Synced: true}, {ID: 3, Synced: true}}
	changes := 0
	h := &Host{
		Calls: members.New(members.Options{Self: 1}), Status: func() cluster.Status { return s }, Open: true, Audit: func(string, bool) {},
		Former: func() messages.Membership { return messages.Membership{} },
		Change: func(_ context.Context, c messages.MembershipChange) error {
			if s.Members = all; c.Joining == "" {
				s.Members = membership(t, line(1, v), line(2, v), line(3, v))
			}
			changes++
			s.Members.Version = all.Version + messages.Zxid(changes)
			return nil
		},
	}
	h.Listen()
	k := (&Keeper{Host: h, RemoveAfter: time.Second}).Reconciler()
	k.step(t.Context(), 0)
	k.step(t.Context(), 1000)
	if _, member := s.Members.Member(4); member {
		t.Fatal("server 4 is away and not removed")
	}
	back := Request{ID: 4, Line: line(4, "observer")[len("server.4="):], Standing: Following, Removed: true, Last: s.Members.Version}
	var p problem
	if _, _, err := h.enter(t.Context(), back); !errors.As(err, &p) || !p.final {
		t.Errorf("a server that somebody has removed: %v", err)
	}
	back.Last = all.Version
	if _, _, err := h.enter(t.Context(), back); err != nil {
		t.Errorf("a server that was back when it was removed: %v", err)
	}
	k.step(t.Context(), 1250) // it is starting its new role and has no link yet
	if _, member := s.Members.Member(4); !member {
		t.Error("a server that has only just come back is removed")
	}
}
