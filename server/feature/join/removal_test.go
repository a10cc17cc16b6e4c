package join

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/members"
)

func voters(t *testing.T, n int) messages.Membership {
	t.Helper()
	var lines []string
	for id := range n {
		lines = append(lines, line(id+1, "participant"))
	}
	return membership(t, lines...)
}

// Server 1 departs. The voters with the highest ids are down.
func TestPlanLeave(t *testing.T) {
	for _, c := range []struct {
		voters, down, expect int
		named, removed       bool
		err                  string
	}{
		{voters: 3, named: true, removed: true},
		{voters: 2, named: true, removed: true},
		{voters: 3, expect: 3, named: true, removed: true},
		{voters: 4, down: 1, named: true, removed: true},
		{voters: 3, down: 1, named: true, err: "no healthy quorum"},
		{voters: 5, down: 2, named: true, err: "no healthy quorum"},
		{voters: 1, named: true, err: "only voter"},
		{voters: 2},
		{voters: 3},
		{voters: 3, down: 1},
		{voters: 4},
		{voters: 4, down: 1, removed: true},
		{voters: 4, down: 1, expect: 4},
		{voters: 5, down: 2, err: "no healthy quorum"},
	} {
		absent := func(id messages.ServerID) bool { return int(id) > c.voters-c.down }
		healthy := func(id messages.ServerID) bool { return !absent(id) }
		change, err := PlanLeave(Departure{ID: 1, Always: c.named}, voters(t, c.voters), healthy, absent, c.expect)
		if (change != nil) != c.removed || change != nil && change.Leaving != "1" ||
			(err == nil) != (c.err == "") || !strings.Contains(fmt.Sprint(err), c.err) {
			t.Errorf("%+v: %+v, %v", c, change, err)
		}
	}
	var p problem
	_, err := PlanLeave(Departure{ID: 1, Always: true}, voters(t, 3), isOneOf(2), isOneOf(), 0)
	if !errors.As(err, &p) || p.final {
		t.Errorf("while a voter catches up: %v", err)
	}
	if c, err := PlanLeave(Departure{ID: 1, Always: true, Address: "zk9:3888"}, voters(t, 3), isOneOf(2, 3), isOneOf(), 0); err == nil {
		t.Errorf("a member that has moved is removed by its former host: %+v", c)
	}
}

func TestAutomaticRemovalKeepsTheFloor(t *testing.T) {
	for _, c := range []struct {
		voters, down, expect int
		removes              bool
	}{
		{voters: 3, down: 1}, {voters: 4, down: 1, removes: true}, {voters: 4, down: 1, expect: 4},
		{voters: 5, down: 2, expect: 3, removes: true}, {voters: 5, down: 2, expect: 4}, {voters: 5, down: 2, expect: 5},
		{voters: 7, down: 2, expect: 5, removes: true},
	} {
		away := map[messages.ServerID]int64{}
		for id := range c.down {
			away[messages.ServerID(id+1)] = 10
		}
		inSync := func(id messages.ServerID) bool { return away[id] == 0 }
		if gone := lostAboveFloor(voters(t, c.voters), inSync, away, 10, c.expect); (gone != 0) != c.removes {
			t.Errorf("%+v: server %d is removed", c, gone)
		}
	}
}

func TestReplacementKeepsTheVoters(t *testing.T) {
	m := voters(t, 3)
	plan := func(id messages.ServerID, host string, standing Standing) (*messages.MembershipChange, error) {
		r := Request{ID: id, Line: host + ":2888:3888:observer;2181", Standing: standing, Voter: true}
		c, _, err := Plan(r, Situation{Members: m, InStep: isOneOf(1, 2)})
		return c, err
	}
	for id, host := range map[messages.ServerID]string{0: "zk3", 3: "new", 9: "zk3"} {
		c, err := plan(id, host, Empty)
		if err != nil || c == nil {
			t.Fatalf("id %d at %s: %+v, %v", id, host, c, err)
		}
		if next, err := m.Change(*c, messages.ChangeRules{}, 8); err != nil || len(next.Voters()) != 3 || len(next.Members) != 3 {
			t.Errorf("id %d at %s: %v, %v", id, host, next, err)
		}
	}
	if c, err := plan(2, "zk3", Empty); err == nil {
		t.Errorf("one server replaces two members: %+v", c)
	}
	if c, err := plan(3, "old", Following); err == nil {
		t.Errorf("a replaced server takes its id back: %+v", c)
	}
}

func TestRemovalAcrossAFailover(t *testing.T) {
	lost := retryablef("failed to contact the leader")
	for name, c := range map[string]struct {
		id      messages.ServerID
		answers []error
		removed bool
	}{
		"the first attempt was committed": {3, []error{lost, notMember(3)}, true},
		"it was removed earlier":          {3, []error{notMember(3)}, false},
		"it never was a member":           {9, []error{lost, notMember(9)}, false},
		"the next leader refuses":         {3, []error{lost, finalf("no healthy quorum would remain")}, false},
	} {
		stale := voters(t, 3)
		calls := members.New(members.Options{Self: 1, Members: func() messages.Membership { return stale }})
		calls.Handle(callLeave, func(_ context.Context, _ *members.Request, w io.Writer) error {
			answer := AnswerOf(c.id, messages.Membership{}, c.answers[0])
			c.answers = c.answers[1:]
			return json.NewEncoder(w).Encode(answer)
		})
		left, err := Remove(t.Context(), calls, c.id)
		calls.Close()
		if (err == nil) != c.removed || (c.removed && !slices.Equal(left.Voters(), []messages.ServerID{1, 2})) {
			t.Errorf("%s: got %v, %v", name, left.Voters(), err)
		}
	}
}

func TestMemberAt(t *testing.T) {
	m := membership(t, "server.1=troupe-0.troupe.svc:2888:3888;2181", "server.2=10.0.0.1:2888:3888;2181", "server.3=10.0.0.1:2889:3889;2182",
		"server.4=[fd00::4]:2888:3888;2181")
	for host, want := range map[string]messages.ServerID{
		"troupe-0": 1, "TROUPE-0.troupe.svc": 1, "10.0.0.1:3888": 2, "10.0.0.1:2182": 3, "fd00::4": 4, "[fd00::4]:2181": 4,
		"10.0.0.1": 0, "10": 0, "troupe": 0, "troupe-0:1": 0, "troupe-0:x": 0,
	} {
		if got, err := memberAt(m, host); got.ID != want || (err == nil) != (want != 0) {
			t.Errorf("%s: server %d, %v", host, got.ID, err)
		}
	}
}

// The reconciler uses the injected clock, makes one request at a time, and survives both a panic and a request without a result.
func TestReconcilerIsASupervisedActor(t *testing.T) {
	clock, steps := actortest.NewClock(), actortest.NewSeeded(1)
	rt := engine.NewRuntime(engine.World{Clock: clock, Dispatchers: steps})
	s := cluster.Status{PeerStatus: cluster.PeerStatus{ID: 1, State: messages.Leading, Members: voters(t, 4)}, Phase: zab.PhaseBroadcast}
	s.Learners = []zab.LearnerStatus{{ID: 2, Synced: true}, {ID: 3, Synced: true}}
	requests := 0
	r := &Reconciler{
		Status: func() cluster.Status { return s }, RemoveAfter: time.Second,
		Remove: func(context.Context, messages.ServerID, messages.MembershipChange, func(error)) {
			if requests++; requests == 1 {
				panic("planted")
			}
		},
	}
	defer r.Start(rt)()
	for _, c := range []struct {
		after    time.Duration
		requests int
	}{{time.Second, 0}, {5 * time.Second, 2}, {requestTimeout, 3}} {
		clock.Advance(c.after, func() { steps.Settle() })
		if requests != c.requests {
			t.Fatalf("%d requests after a further %v, want %d", requests, c.after, c.requests)
		}
	}
	if rt.Panics() != 1 {
		t.Errorf("%d panics", rt.Panics())
	}
}
