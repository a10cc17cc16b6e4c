package recovery

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/feature/recovery"
)

func TestPlanSaysThatAnObserverBecomesAVoter(t *testing.T) {
	for role, want := range map[string]bool{"observer": true, "participant": false} {
		var out strings.Builder
		servers := []recovery.Server{{ID: 3, Role: "observer", Stays: true}, {ID: 4, Role: role, Stays: true}}
		show(&out, &recovery.Report{Possible: true, DataOf: 4, Servers: servers}, true)
		if strings.Contains(out.String(), "will become a voter") != want {
			t.Errorf("%s: %s", role, &out)
		}
	}
}
