package recovery

import (
	"errors"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// Server 1 abstains, server 2 is intact and has 7 transactions, and server 3 is lost.
func TestHistoriesOfAbstainingMembers(t *testing.T) {
	abstains := func(epoch uint32, doubt *persistence.Doubt) func(*State) {
		return func(s *State) {
			if doubt != nil {
				doubt.Err = errors.New("the cause")
			}
			s.SetCandidacy(&cluster.Candidacy{Accepted: 6, Current: epoch, Last: s.Last, Abstains: true, Doubt: doubt}, doubt != nil)
		}
	}
	usable := &persistence.Doubt{Reason: persistence.DoubtLogShort}
	damaged := &persistence.Doubt{Reason: persistence.DoubtHistoryDamaged}
	blocked := &persistence.Doubt{Reason: persistence.DoubtInaccessible}
	renewable := &persistence.Doubt{Reason: persistence.DoubtPromiseLost}
	for name, c := range map[string]struct {
		last     uint32
		change   func(*State)
		dataOf   messages.ServerID
		complete bool
		obstacle string
	}{
		"a small file":               {last: 9, change: abstains(5, usable), dataOf: 1},
		"an epoch file":              {last: 9, change: abstains(5, renewable), dataOf: 1, complete: true},
		"a cut log":                  {last: 9, change: abstains(5, nil), dataOf: 1},
		"the same history":           {last: 7, change: abstains(5, usable), dataOf: 2},
		"a short log, a later epoch": {last: 3, change: abstains(6, usable), dataOf: 2},
		"an older damaged log":       {last: 3, change: abstains(5, damaged), dataOf: 2},
		"a newer damaged log":        {last: 9, change: abstains(5, damaged), obstacle: "newer data than server 2"},
		"an unmounted log":           {last: 3, change: abstains(5, blocked), obstacle: "mount"},
		"0.3 with a newer history":   {last: 9, change: func(s *State) { s.Abstains = true }, obstacle: "this release"},
		"0.3 with damaged files": {
			change: func(s *State) { s.Abstains, s.Last, s.Excluded = true, 0, cluster.ExcludedDamaged }, obstacle: "this release",
		},
		"a new directory that is loading": {
			change: func(s *State) { s.State, s.Last, s.Excluded = Leaving, 0, cluster.ExcludedNewDirectory }, obstacle: "try again",
		},
	} {
		t.Run(name, func(t *testing.T) {
			states := of(3, c.last, 7)
			c.change(&states[0])
			_, earlier := Decide(states[1:], 3)
			if obstacle, _ := Recheck(earlier, states); (obstacle == "") != (c.dataOf == 2) {
				t.Errorf("an order that was made without server 1 meets %q", obstacle)
			}
			r, order := Decide(states, 3)
			if r.DataOf != c.dataOf || !strings.Contains(r.Obstacle, c.obstacle) {
				t.Fatalf("decided %+v", r)
			}
			if order == nil {
				return
			}
			if first := r.Servers[0]; first.Stays != (c.dataOf == 1) || first.Rejoins == first.Stays || (r.Missing == "") != c.complete {
				t.Errorf("decided %+v", r)
			}
			if strings.Contains(r.Missing, "the cause") != (c.dataOf == 2) {
				t.Errorf("possibly lost: %s", r.Missing)
			}
			if obstacle, _ := Recheck(order, states); obstacle != "" {
				t.Errorf("the order meets %q", obstacle)
			}
		})
	}
}

// Server 2 has a higher zxid than the partial history of server 1, but server 3 proves that it was never committed.
func TestOutdatedHistoryDoesNotHideAPartialOne(t *testing.T) {
	states := of(5, 0, 0, 0)
	doubt := &persistence.Doubt{Reason: persistence.DoubtLogShort, Err: errors.New("the cause")}
	states[0].SetCandidacy(&cluster.Candidacy{Accepted: 6, Current: 6, Last: messages.MakeZxid(3, 12), Abstains: true, Doubt: doubt}, true)
	states[1].Current, states[1].Last = 4, messages.MakeZxid(4, 1)
	states[2].Last = messages.MakeZxid(3, 10)
	r, order := Decide(states, 5)
	if r.DataOf != 1 {
		t.Fatalf("decided %+v", r)
	}
	if obstacle, _ := Recheck(order, states); obstacle != "" {
		t.Errorf("the order meets %q", obstacle)
	}
	states[1].SetCandidacy(&cluster.Candidacy{Accepted: 6, Current: 4, Last: states[1].Last, Abstains: true, Doubt: doubt}, true)
	if r, _ := Decide(states, 5); r.DataOf != 1 {
		t.Errorf("with two partial histories, decided %+v", r)
	}
}

// Server 1 was recovered under a new id, and server 2 has returned with the former one.
func TestRecoveredHistoryWithANewIDIsNotGivenUp(t *testing.T) {
	states := of(3, 9, 7)
	states[0].Excluded, states[0].Mark = cluster.ExcludedOlderEnsemble, &messages.RecoveryMark{Epoch: 1 << 20}
	if r, _ := Decide(states, 3); !strings.Contains(r.Obstacle, "decide which") {
		t.Errorf("decided %+v", r)
	}
}
