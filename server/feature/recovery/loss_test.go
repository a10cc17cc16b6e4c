package recovery

import (
	"errors"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// doubting gives the first server a doubt. The argument recorded is 0 or the counter of a zxid.
func doubting(states []State, reason persistence.DoubtReason, recorded uint32) []State {
	doubt := &persistence.Doubt{Err: errors.New("/logs is empty"), Reason: reason}
	if recorded != 0 {
		doubt.Recorded = messages.MakeZxid(5, recorded)
	}
	states[0].SetCandidacy(&cluster.Candidacy{Accepted: 6, Current: 5, Last: states[0].Last, Doubt: doubt}, true)
	return states
}

func TestKnownLossMustBeAccepted(t *testing.T) {
	laterEpoch := of(3, 3, 7)
	laterEpoch[1].Current = 6
	fenced := doubting(of(3, 3, 7, 7), persistence.DoubtLogMissing, 6)
	doubting(fenced[1:], persistence.DoubtPromiseLost, 7)
	closed := doubting(of(3, 3, 7), persistence.DoubtLogMissing, 6)
	closed[0].Doubt.Closed = true
	for name, c := range map[string]struct {
		states []State
		loss   string
	}{
		"a short log":               {doubting(of(3, 3, 7), persistence.DoubtLogShort, 9), "0x500000007..0x500000009"},
		"a damaged log":             {doubting(of(3, 3, 7), persistence.DoubtHistoryDamaged, 9), "0x500000007..0x500000009"},
		"the chosen server's log":   {doubting(of(3, 3), persistence.DoubtLogMissing, 9), "0x500000003..0x500000009"},
		"an unknown end":            {doubting(of(3, 3, 7), persistence.DoubtLogMissing, 0), "0x500000007..end"},
		"an outdated record":        {doubting(of(3, 3, 7), persistence.DoubtLogMissing, 6), "0x500000007..end"},
		"a member that is fenced":   {fenced, "0x500000007..end"},
		"a closed log":              {closed, ""},
		"only the record is lost":   {doubting(of(3, 3, 7), persistence.DoubtRecordLost, 0), ""},
		"another server has it all": {doubting(of(3, 3, 9), persistence.DoubtLogShort, 9), ""},
		"no quorum can have had it": {doubting(of(4, 3, 7, 7), persistence.DoubtLogMissing, 0), ""},
		"a later leader dropped it": {doubting(laterEpoch, persistence.DoubtLogShort, 9), ""},
	} {
		t.Run(name, func(t *testing.T) {
			r, order := Decide(c.states, 3)
			if r.Loss != c.loss || (order == nil) != (c.loss != "") {
				t.Fatalf("decided %+v", r)
			}
			if order == nil && (!strings.Contains(r.Obstacle, "/logs") || !strings.HasSuffix(r.Obstacle, "--accept-loss "+c.loss)) {
				t.Errorf("the obstacle is %q", r.Obstacle)
			}
			if r, order = DecideAccepting(c.states, 3, c.loss); order == nil {
				t.Fatalf("with the loss accepted, decided %+v", r)
			}
			if obstacle, _ := Recheck(order, c.states); obstacle != "" {
				t.Errorf("the order meets %q", obstacle)
			}
			for _, order.AcceptedLoss = range []string{"", "yes", "..end", "0x500000009", "0x0..0x500000008", "0x500000008..end"} {
				if obstacle, _ := Recheck(order, c.states); (obstacle == "") != (c.loss == "") {
					t.Errorf("an order that accepts %q meets %q", order.AcceptedLoss, obstacle)
				}
			}
		})
	}
}
