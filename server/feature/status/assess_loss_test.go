package status

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/server/feature/recovery"
)

func TestMissingLogComesBeforeRecovery(t *testing.T) {
	m, err := messages.ParseMembership("server.1=h1:1:2\nserver.2=h2:1:2\nserver.3=h3:1:2")
	if err != nil {
		t.Fatal(err)
	}
	for recorded, missing := range map[messages.Zxid]bool{7: false, 8: true} {
		var answers []Answer
		for _, id := range m.Voters() {
			doubt := &recovery.Doubt{Reason: persistence.DoubtLogShort, Recorded: recorded}
			answers = append(answers, Answer{ID: id, Facts: &Facts{
				ID: id, State: Looking, Recoverable: true, Excluded: &Exclusion{Kind: "damaged"},
				history: &recovery.State{ID: id, Members: m.String(), Last: 7, Abstains: true, Doubt: doubt},
			}})
		}
		for _, third := range []Answer{answers[2], {ID: 3}} {
			answers[2] = third
			f := Assess(Question{Asked: 1, Now: noon, Members: m}, answers).Findings[0]
			if (f.Next != recoverCommand) != missing || strings.Contains(f.Text, "first mount") != missing {
				t.Errorf("with the recorded end %v, the finding is %+v", recorded, f)
			}
		}
	}
}
