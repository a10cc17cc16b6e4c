package probes

import (
	"reflect"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
)

// TestJudge checks that the ensemble's quorum rule decides which members are safe to stop.
func TestJudge(t *testing.T) {
	const three = "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n"
	for _, c := range []struct {
		name, members string
		inStep, safe  []messages.ServerID
		says          string // expected in the reason of the first member that is not safe to stop
	}{
		{"all in sync", three, []messages.ServerID{1, 2, 3}, []messages.ServerID{1, 2, 3}, ""},
		{"one is missing", three, []messages.ServerID{1, 2}, []messages.ServerID{3},
			"writes would stop without server 1: of 3 voters, only server 2 would be in sync, which is not a quorum; " +
				"unreachable or lagging: server 3"},
		{"an observer is no help", three + "server.4=d:1:2:observer", []messages.ServerID{1, 2, 4}, []messages.ServerID{3, 4}, "only server 2"},
		{"two", "server.1=a:1:2\nserver.2=b:1:2", []messages.ServerID{1, 2}, nil, "of 2 voters, only server 2 would be in sync"},
		{"one", "server.1=a:1:2\nserver.2=b:1:2:observer", []messages.ServerID{1, 2}, []messages.ServerID{2}, "no other voter is in sync"},
		{"a voter without weight", three + "group.1=1:2:3\nweight.1=1\nweight.2=1\nweight.3=0",
			[]messages.ServerID{1, 2, 3}, []messages.ServerID{3}, ""},
		{"groups", three + "server.4=d:1:2\nserver.5=e:1:2\nserver.6=f:1:2\ngroup.1=1:2:3\ngroup.2=4:5:6\n" +
			"weight.1=3\nweight.2=1\nweight.3=1\nweight.4=1\nweight.5=1\nweight.6=1",
			[]messages.ServerID{1, 2, 3, 4, 5, 6}, []messages.ServerID{2, 3, 4, 5, 6}, "writes would stop without server 1"},
	} {
		m, err := messages.ParseMembership(c.members)
		if err != nil {
			t.Fatal(err)
		}
		inStep := map[messages.ServerID]bool{}
		for _, id := range c.inStep {
			inStep[id] = true
		}
		conditions := map[messages.ServerID]feature.Condition{}
		for _, id := range c.inStep {
			conditions[id] = feature.Condition{}
		}
		s, err := judge(m, 1, inStep, conditions)
		if err != nil {
			t.Fatal(err)
		}
		var safe []messages.ServerID
		says := ""
		for _, x := range s.Members {
			if x.SafeToStop {
				safe = append(safe, x.ID)
			} else if says == "" {
				says = x.Reason
			}
			if x.InStep != inStep[x.ID] {
				t.Errorf("%s: server %d is in step: %v", c.name, x.ID, x.InStep)
			}
		}
		if !reflect.DeepEqual(safe, c.safe) || !strings.Contains(says, c.says) {
			t.Errorf("%s: %v are safe to stop, want %v; %q, want %q", c.name, safe, c.safe, says, c.says)
		}
	}
}

// TestInSync checks that a learner counts only if it has replied since the check started and has everything that was committed then.
func TestInSync(t *testing.T) {
	const asked, committed = 5000, 100
	learner := func(id messages.ServerID, synced bool, heard int64, acked messages.Zxid) zab.LearnerStatus {
		return zab.LearnerStatus{ID: id, Synced: synced, HeardUs: heard, Acked: acked}
	}
	s := cluster.Status{PeerStatus: cluster.PeerStatus{ID: 1}}
	s.Durable = committed
	s.Learners = []zab.LearnerStatus{learner(2, true, asked, committed), learner(3, true, asked+1, committed+1)}
	if got, all := followersInSync(s, asked, committed); !all || !got[1] || !got[2] || !got[3] {
		t.Errorf("%v, all %v", got, all)
	}
	s.Learners = []zab.LearnerStatus{
		learner(2, false, asked, committed), learner(3, true, asked-1, committed), learner(4, true, asked, committed-1),
		{ID: 5, Synced: true, HeardUs: asked, Observer: true}, // observers send no acknowledgments
	}
	if got, all := followersInSync(s, asked, committed); all || got[2] || got[3] || got[4] || !got[5] {
		t.Errorf("%v, all %v", got, all)
	}
}

// TestOrder checks that unready and lagging members come first and the leader last.
func TestOrder(t *testing.T) {
	member := func(id messages.ServerID, ready, inStep bool) Planned {
		return Planned{Member: Member{ID: id, InStep: inStep}, Ready: ready}
	}
	p := &Plan{Leader: 1, Members: []Planned{
		member(1, true, true), member(2, true, true), member(3, true, true), member(4, true, false), member(5, false, false),
		{Member: Member{ID: 6, InStep: true}, Ready: true, Release: "0.6.0"},
	}}
	p.sort()
	var order []messages.ServerID
	for _, m := range p.Members {
		order = append(order, m.ID)
	}
	if want := []messages.ServerID{6, 4, 5, 2, 3, 1}; !reflect.DeepEqual(order, want) {
		t.Errorf("the order is %v, want %v", order, want)
	}
}
