package roll

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/admin/probes"
)

func TestStagesOfRestartedMembers(t *testing.T) {
	const up, down, untried = "", probes.StagesDown, probes.StagesUntried
	for name, c := range map[string]struct {
		follower, leader probes.StageState // of a restarted member
		force, fails     bool
		want             string
	}{
		"down":             {down, down, false, true, "restart 3 false"},
		"down on a leader": {untried, down, false, true, "restart 3 false, move, move"},
		"up on a leader":   {untried, up, false, false, "restart 3 false, move, restart 2 false, move, restart 1 false, move"},
		"forced":           {down, down, true, false, "restart 3 false, restart 2 false, move, restart 1 false"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFake(3)
			f.beforePlan = func() {
				for i := range f.now.Members {
					m := &f.now.Members[i]
					switch {
					case m.StartedMs == 1:
					case m.ID == f.now.Leader:
						m.Stages = c.leader
					default:
						m.Stages = c.follower
					}
					m.Ready = m.Stages != down
				}
			}
			_, err := f.roll(t.Context(), func(r *roller) { r.force = c.force })
			if got := strings.Join(f.did, ", "); got != c.want || (err != nil) != c.fails || (c.fails && f.now.Leader != 1) {
				t.Errorf("did %q, want %q; server %d leads; error: %v", got, c.want, f.now.Leader, err)
			}
		})
	}
}
