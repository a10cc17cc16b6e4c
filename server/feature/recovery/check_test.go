package recovery

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/server/feature/recovery/recoverystep"
)

func TestCheckRequiresTheConfirmedReport(t *testing.T) {
	states := doubting(of(5, 3, 7), persistence.DoubtPromiseLost, 0)
	for agreed, want := range map[string]error{
		"2-2:0x500000007-fence1": nil, "2-2:0x500000007": ErrChanged,
		"2-2:0x500000006-fence1": ErrChanged, "2-2:0x500000007-fence3": ErrChanged,
	} {
		_, v := Check(recoverystep.Request{Agreed: agreed}, states, 3)
		if !errors.Is(v.Obstacle, want) || v.Starting || v.Chosen != (recoverystep.Member{ID: 2}) ||
			!slices.Equal(v.Doubters, []recoverystep.Member{{ID: 1, Self: true}}) {
			t.Errorf("%s: the result is %+v", agreed, v)
		}
	}
}

func TestCheckRepeatsTheChecksOfAnOrder(t *testing.T) {
	_, order := Decide(of(5, 7), 3)
	for name, c := range map[string]struct {
		last, ordered uint32
		want          error
	}{
		"the same data":             {7, 0, nil},
		"newer data":                {8, 0, ErrImpossible},
		"a later order":             {7, order.Mark.Epoch + 1, ErrImpossible},
		"a later order, older data": {6, order.Mark.Epoch + 1, nil},
	} {
		states := of(5, 7, c.last)
		states[1].Ordered = c.ordered
		if _, v := Check(recoverystep.Request{Order: order}, states, 3); !errors.Is(v.Obstacle, c.want) || v.Chosen.Self != (c.want == nil) {
			t.Errorf("%s: the result is %+v", name, v)
		}
	}
}

func TestOnlyMembersThatCouldRegainTheirVoteAreFenced(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*State)
		fenced bool
	}{
		"a member in doubt": {func(*State) {}, true},
		"already fenced":    {func(s *State) { s.Doubt = &Doubt{Unsynced: true} }, false},
		"the chosen member": {func(s *State) { s.Last += 9 }, false},
		"a former member":   {func(s *State) { s.ID = 9 }, false},
		"another ensemble":  {func(s *State) { s.Excluded = cluster.ExcludedOlderEnsemble }, false},
		"a stopped member":  {func(s *State) { s.State = Stopped }, false},
	} {
		states := doubting(of(5, 3, 7), persistence.DoubtPromiseLost, 0)
		c.change(&states[0])
		if r, _ := Decide(states, 3); !r.Possible || strings.Contains(r.Fingerprint(), fencedPrefix) != c.fenced {
			t.Errorf("%s: decided %+v", name, r)
		}
	}
}

func TestRecoveryIsPendingUntilAllServeTheRecoveredData(t *testing.T) {
	announced := &Report{Epoch: 9, Servers: []Server{
		{ID: 3}, {ID: 4, Rejoins: true, State: Stopped}, {ID: 1, Stays: true}, {ID: 2, Rejoins: true},
	}}
	const members = "server.1=h1:1:2\nserver.2=h2:1:2\nversion="
	for name, c := range map[string]struct {
		change func(*Report)
		want   string
	}{
		"complete":           {func(*Report) {}, ""},
		"not listed":         {func(r *Report) { r.Servers = r.Servers[:1] }, "2 is not a member"},
		"not added back":     {func(r *Report) { r.Servers[1].Role = formerRole }, "2 is not a member"},
		"synchronizing":      {func(r *Report) { r.Servers[1].Serving = false }, "2 is not serving"},
		"another recovery":   {func(r *Report) { r.Servers[0].Recovery = 8 }, "1 is not serving"},
		"another leader":     {func(r *Report) { r.Servers[0].State = follower }, "none of"},
		"the old membership": {func(r *Report) { r.Members = members + "800000001" }, "none of"},
	} {
		r := &Report{Members: members + "900000001", Servers: []Server{
			{ID: 1, State: leader, Serving: true, Recovery: 9}, {ID: 2, State: follower, Serving: true, Recovery: 9},
		}}
		c.change(r)
		if got := r.Pending(announced); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: %q is pending, want %q", name, got, c.want)
		}
	}
}

func TestCommandStopsForACutOffMemberOnlyIfItMayHaveData(t *testing.T) {
	for excluded, possible := range map[cluster.ExclusionKind]bool{"": true, cluster.ExcludedDamaged: false} {
		r, _ := Decide(of(5, 7), 3)
		r.Confirm([]State{{ID: 2, State: Looking, Abstains: true, Excluded: excluded}})
		if r.Possible != possible || r.Servers[0].State != Looking {
			t.Errorf("%q: decided %+v", excluded, r)
		}
	}
}

func TestOnlyAKnownMemberRejoins(t *testing.T) {
	for name, c := range map[string]struct {
		change  func(*State)
		rejoins bool
	}{
		"replaced, no promise": {func(s *State) { s.Accepted = 0 }, true},
		"a former member":      {func(s *State) { s.ID = 9 }, false},
		"a former address":     {func(s *State) { s.at.Former = true }, false},
		"no membership":        {func(s *State) { s.Members = "" }, false},
	} {
		states := of(3, 9, 7)
		states[1].Excluded = cluster.ExcludedReplaced
		c.change(&states[1])
		r, order := Decide(states, 3)
		rejoins := slices.ContainsFunc(r.Servers, func(s Server) bool { return s.Rejoins })
		if order == nil || rejoins != c.rejoins || order.Mark.Survived(2) != c.rejoins {
			t.Errorf("%s: decided %+v", name, r)
		}
	}
}

func TestCommandNoticesACutOffFirstMember(t *testing.T) {
	r, _ := Decide(of(3, 7, 7)[1:], 3)
	r.Confirm([]State{idle(1), idle(3)})
	if r.Possible || !strings.Contains(r.Obstacle, "Server 1 responds") {
		t.Errorf("decided %+v", r)
	}
}

func TestLaterResponseWithDataStopsTheCommand(t *testing.T) {
	r, _ := Decide(of(5, 7), 3)
	r.Confirm([]State{{ID: 2, State: Looking, Abstains: true}, of(5, 7, 9)[1]})
	if r.Possible {
		t.Errorf("decided %+v", r)
	}
}

func TestSurvivorAccountsForOnlyOneUnidentifiedServer(t *testing.T) {
	_, order := Decide(of(5, 7), 3)
	if obstacle, _ := Recheck(order, append(of(5, 7), of(5, 7)[0], idle(0), idle(0))); !strings.Contains(obstacle, "report its id") {
		t.Errorf("the order meets %q", obstacle)
	}
}
