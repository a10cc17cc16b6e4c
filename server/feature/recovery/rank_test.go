package recovery

import (
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// Server 1 has 7 transactions of ensemble 1. Server 2 has 9 until the case changes it, and three servers are lost.
func TestLongerHistoryIsNotAlwaysChosen(t *testing.T) {
	const older = cluster.ExcludedOlderEnsemble
	damaged, noLog := &Doubt{Reason: persistence.DoubtHistoryDamaged}, &Doubt{Reason: persistence.DoubtLogMissing}
	noSnapshots := &Doubt{Reason: persistence.DoubtSnapshotsLost}
	recovered := &messages.RecoveryMark{Epoch: messages.RecoveryGap}
	for name, c := range map[string]struct {
		change func(*State)
		dataOf messages.ServerID // 0 if the recovery is refused
		state  string
	}{
		"unchanged":               {func(*State) {}, 2, Looking},
		"no ensemble id":          {func(s *State) { s.Ensemble = 0 }, 2, Looking},
		"a former address":        {func(s *State) { s.at.Former = true }, 2, Looking},
		"a reassigned address":    {func(s *State) { s.Ensemble, s.at.Former = 2, true }, 1, Lost},
		"an empty ensemble":       {func(s *State) { s.Ensemble, s.Last = 2, 0 }, 1, Foreign},
		"an older ensemble":       {func(s *State) { s.Ensemble, s.Excluded = 2, older }, 1, Foreign},
		"standalone data":         {func(s *State) { s.Excluded = cluster.ExcludedStandaloneData }, 1, Looking},
		"leaving, wrong digest":   {func(s *State) { s.State, s.Excluded = Leaving, cluster.ExcludedDigest }, 1, Leaving},
		"leaving, foreign":        {func(s *State) { s.State, s.Ensemble, s.Asked = Leaving, 2, false }, 1, Foreign},
		"recovered, foreign":      {func(s *State) { s.Mark, s.Ensemble, s.Asked = recovered, 2, false }, 1, Foreign},
		"recovered, empty":        {func(s *State) { s.Mark, s.Last = recovered, 0 }, 1, Looking},
		"damaged, foreign":        {func(s *State) { s.Excluded, s.Abstains, s.Doubt = older, true, damaged }, 1, Foreign},
		"no log, foreign":         {func(s *State) { s.Excluded, s.Abstains, s.Doubt = older, true, noLog }, 1, Foreign},
		"no snapshots and no log": {func(s *State) { s.Last, s.Abstains, s.Doubt = 0, true, noSnapshots }, 0, Looking},
		"no snapshots, older log": {func(s *State) { s.Last, s.Abstains, s.Doubt = 3, true, noSnapshots }, 1, Looking},
		"reset":                   {func(s *State) { s.Last, s.Abstains, s.Doubt = 0, true, &Doubt{Unsynced: true} }, 1, Looking},
		"removed, no address":     {func(s *State) { s.ID = 9 }, 0, Lost},
	} {
		states := of(5, 7, 9)
		for i := range 2 {
			states[i].Ensemble, states[i].Asked = 1, true
		}
		c.change(&states[1])
		if r, _ := Decide(states, 3); r.DataOf != c.dataOf || len(r.Servers) < 2 || r.Servers[1].State != c.state {
			t.Errorf("%s: decided %+v", name, r)
		}
	}
}

func TestOnlyAReadableHistoryIsChosen(t *testing.T) {
	states := of(5, 0)
	states[0].Last, states[0].Abstains, states[0].Doubt = 0, true, &Doubt{Unsynced: true}
	states[1] = Unseen(2)
	if r, _ := Decide(states, 3); r.Possible {
		t.Errorf("decided %+v", r)
	}
}

func TestFirstCompleteResponseOfAServerCounts(t *testing.T) {
	r, order := Decide(slices.Concat(of(3), of(3, 7), of(3, 9), of(3)), 3)
	if order == nil || order.Mark.LastZxid.Counter() != 7 {
		t.Errorf("decided %+v", r)
	}
}

func TestNewestMembershipDecidesOnTheMajority(t *testing.T) {
	for _, newest := range []int{0, 1} {
		states := of(5, 7, 9)
		states[1-newest].Proposed = states[0].Members + "version=500000001"
		states[newest].Members = of(3, 7)[0].Members + "version=500000002"
		if r, _ := Decide(states, 3); !strings.HasPrefix(r.Obstacle, majorityPresent) {
			t.Errorf("decided %+v", r)
		}
	}
}

func TestReportNamesTheServersThatMayHaveLostWrites(t *testing.T) {
	const lost = persistence.DoubtPromiseLost
	for doubt, incomplete := range map[Doubt]bool{
		{Reason: lost}: false, {Reason: lost, Unrecorded: true}: true, {Reason: lost, Unsynced: true}: true, {Unsynced: true}: true,
	} {
		states := of(6, 9, 7)
		states[0].Members = strings.Replace(states[0].Members, "h6:1:2:participant", "h6:1:2:observer", 1)
		states[1].Abstains, states[1].Doubt = true, &doubt
		want := "servers 3, 4, 5 acknowledged"
		if incomplete {
			want = "servers 2, 3, 4, 5 acknowledged"
		}
		r, _ := Decide(states, 3)
		if !strings.Contains(r.Missing, want) || r.Servers[1].DataLost != incomplete ||
			strings.Contains(r.Missing, "cannot load") != (incomplete && doubt.Reason != "") {
			t.Errorf("%+v: decided %+v", doubt, r)
		}
	}
}

func TestReportShowsWhichServersServe(t *testing.T) {
	states := of(3, 7, 7, 7)
	states[0].Leader, states[1].Leader, states[1].Syncing = 1, 1, true
	if r, _ := Decide(states, 3); !r.Servers[0].Serving || r.Servers[1].Serving || r.Servers[2].Serving {
		t.Errorf("decided %+v", r)
	}
}

func TestMarkListsEveryAbandonedAddressOnce(t *testing.T) {
	const old, moved, lost = "server.1=h1:1:2:participant", "server.1=new:1:2:participant", "server.2=h2:1:2:participant"
	for excluded, want := range map[cluster.ExclusionKind][]string{"": {lost}, cluster.ExcludedReplaced: {lost, old}} {
		states := of(2, 7)
		states[0].Line, states[0].Excluded, states[0].Mark = moved, excluded, &messages.RecoveryMark{Epoch: 1, Lost: []string{lost}}
		if _, order := Decide(states, 3); order == nil || !slices.Equal(order.Mark.GivenUp, want) {
			t.Errorf("%q: ordered %+v", excluded, order)
		}
	}
}

func TestOnlyTheSameStandaloneHistoryStays(t *testing.T) {
	for _, c := range []struct {
		left, last uint32 // server 1 ran standalone from 5 to 9
		stays      bool
	}{{5, 9, true}, {5, 8, false}, {4, 9, false}} {
		states := of(5, 9, c.last)
		states[0].Standalone = &persistence.StandaloneRun{After: messages.MakeZxid(5, 5), Epoch: 5}
		states[1].Standalone = &persistence.StandaloneRun{After: messages.MakeZxid(5, c.left), Epoch: 5}
		r, _ := Decide(states, 3)
		if s := r.Servers[1]; r.DataOf != 1 || s.Stays != c.stays || s.Rejoins || (s.Excluded == "") != c.stays {
			t.Errorf("%+v: decided %+v", c, r)
		}
	}
}

func TestForkedHistoryDoesNotRejoin(t *testing.T) {
	states := of(3, 7, 9)
	states[0].Mark = &messages.RecoveryMark{Epoch: messages.RecoveryGap, LastEpoch: 5, LastZxid: states[0].Last}
	states[0].Current = messages.RecoveryGap
	if r, order := Decide(states, 3); order == nil || order.Mark.Survived(2) || r.Servers[1].State != Foreign {
		t.Errorf("decided %+v", r)
	}
}

func TestStandaloneDataIsBetterThanNone(t *testing.T) {
	if compareStandalone(&State{Last: 1, Standalone: &persistence.StandaloneRun{}}, &State{}) <= 0 {
		t.Error("the empty server is preferred")
	}
}

// Compared in pairs, each of these histories is better than the next, and the last is better than the first.
func TestChoiceDoesNotDependOnTheOrderOfResponses(t *testing.T) {
	s := of(7, 5, 3, 9)
	s[0].Abstains, s[0].Doubt, s[0].Current, s[1].Current = true, &Doubt{Unsynced: true}, 6, 6
	for _, order := range [][3]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}} {
		if r, _ := Decide([]State{s[order[0]], s[order[1]], s[order[2]]}, 3); r.DataOf != 1 {
			t.Errorf("%v: decided %+v", order, r)
		}
	}
}

func TestWrongDigestRulesOutNoHistory(t *testing.T) {
	s := of(7, 5, 9)
	s[0].Abstains, s[0].Doubt, s[1].Excluded = true, &Doubt{Unsynced: true}, cluster.ExcludedDigest
	if d, err := compare(s); err != nil || d.complete != nil || d.best.ID != 1 {
		t.Errorf("compared %+v, %v", d, err)
	}
}

func TestDamagedLogCountsAsLostUpToItsRecordedEnd(t *testing.T) {
	if r, _ := Decide(doubting(of(3, 9, 7), persistence.DoubtHistoryDamaged, 9), 3); r.Loss != "0x500000007..0x500000009" {
		t.Errorf("decided %+v", r)
	}
}

func TestMarkAdmitsOldDataOnlyOnSurvivors(t *testing.T) {
	states := of(7, 7, 0)
	states[1].Accepted, states[1].Last, states[2] = 0, 0, Unseen(3)
	if r, order := Decide(states, 3); order == nil || !slices.Equal(order.Mark.Survivors, []int{1, 3}) || !r.Servers[1].DataLost {
		t.Errorf("decided %+v and ordered %+v", r, order)
	}
}

func TestInvalidMembershipPreventsARecovery(t *testing.T) {
	states := of(5, 7, 9)
	states[1].Members, states[1].Proposed = "server.1=invalid", states[0].Members
	if r, _ := Decide(states, 3); !strings.Contains(r.Obstacle, "Failed to parse") {
		t.Errorf("decided %+v", r)
	}
}
