package recovery

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

var update = flag.Bool("update", false, "rewrite testdata/outcomes.txt")

// abstaining makes a member abstain with a doubt.
func abstaining(last uint32, doubt Doubt) func(*State) {
	return func(s *State) { s.Abstains, s.Last, s.Doubt = true, messages.MakeZxid(5, last), &doubt }
}

var memberKinds = []struct {
	name   string
	change func(*State)
}{
	{"intact", func(*State) {}},
	{"ahead", func(s *State) { s.Last++ }},
	{"lost", func(s *State) { *s = State{ID: s.ID, queryErr: errors.New("connection refused")} }},
	{"empty", func(s *State) { s.Last, s.Current = 0, 0 }},
	{"follower", func(s *State) { s.State, s.Leader = follower, 3 }},
	{"syncing", func(s *State) { s.State, s.Leader, s.Syncing = follower, 3, true }},
	{"leaving", func(s *State) { s.State, s.Last = Leaving, 0 }},
	{"cut-off", func(s *State) { *s = idle(s.ID) }},
	{"no-id", func(s *State) { *s = idle(0) }},
	{"foreign", func(s *State) { s.Excluded = cluster.ExcludedOlderEnsemble }},
	{"digest", func(s *State) { s.Excluded, s.Last = cluster.ExcludedDigest, s.Last+5 }},
	{"standalone", func(s *State) { s.Standalone = &persistence.StandaloneRun{After: s.Last - 2, Epoch: 5} }},
	{"unsynced", abstaining(6, Doubt{Unsynced: true})},
	{"promise", abstaining(7, Doubt{Cause: "x", Reason: persistence.DoubtPromiseLost})},
	{"short", abstaining(9, Doubt{Cause: "x", Reason: persistence.DoubtLogShort})},
	{"damaged", abstaining(8, Doubt{Cause: "x", Reason: persistence.DoubtHistoryDamaged})},
	{"blocked", abstaining(3, Doubt{Cause: "x", Reason: persistence.DoubtInaccessible})},
}

const outcomesLegend = `# A row has the number of members and the kinds of servers 1 and 2. The columns are the kinds of server 3.
# A cell has the results of Decide, and of Recheck and Confirm for a decision that saw only an intact server 1.
# Digit: whose data is kept. Dot: no obstacle. Letter: see obstacleLetter; lower case if it is temporary.
`

func obstacleLetter(text string) string {
	for _, entry := range []string{
		"L:ensemble's leader", "S:has just", "M:a majority of", "U:still running", "I:report its id", "B:cannot access", "D:files are damaged",
		"N:has newer data (", "E:None of the", "R:server reports",
	} {
		if strings.Contains(text, entry[2:]) {
			return entry[:1]
		}
	}
	return "." + text
}

func outcomeOf(t *testing.T, states []State) string {
	r, order := Decide(states, 3)
	decided := obstacleLetter(r.Obstacle)
	if order != nil {
		decided = fmt.Sprint(r.DataOf)
		if obstacle, _ := Recheck(order, states); obstacle != "" {
			t.Errorf("%+v: the order meets %q", states, obstacle)
		}
	}
	r, order = Decide(of(len(states), 7), 3)
	obstacle, temporary := Recheck(order, states)
	rechecked := obstacleLetter(obstacle)
	if temporary {
		rechecked = strings.ToLower(rechecked)
	}
	r.Confirm(states)
	return decided + rechecked + obstacleLetter(r.Obstacle)
}

// TestOutcomes pins the decisions for every combination of three kinds of members.
func TestOutcomes(t *testing.T) {
	slowtest.Mark(t)
	var got strings.Builder
	got.WriteString(outcomesLegend)
	for _, size := range []int{3, 5} {
		for i, first := range memberKinds {
			for _, second := range memberKinds[i:] {
				fmt.Fprintf(&got, "%d %-10s %-10s", size, first.name, second.name)
				for _, third := range memberKinds {
					states := of(size, 7, 7, 7)
					first.change(&states[0])
					second.change(&states[1])
					third.change(&states[2])
					got.WriteString(" " + outcomeOf(t, states))
				}
				got.WriteString("\n")
			}
		}
	}
	const file = "testdata/outcomes.txt"
	if *update {
		if err := os.WriteFile(file, []byte(got.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if want, err := os.ReadFile(file); err != nil || string(want) != got.String() {
		t.Errorf("the outcomes differ from %s (%v): run the test with -update, and review the difference", file, err)
	}
}
