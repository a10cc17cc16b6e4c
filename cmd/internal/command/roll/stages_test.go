package roll

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/troupekeeper/troupe/server/feature/probes"
)

func TestStagesOfRestartedMembers(t *testing.T) {
	const up, down, untried = "", probes.StagesDown, probes.StagesUntried
	const usual = "restart 3 false, restart 2 false, move, restart 1 false"
	for name, c := range map[string]struct {
		follower, leader probes.StageState // of a restarted member
		change           func(*roller)
		fails            bool
		want             string
	}{
		"down":             {down, down, nil, true, "restart 3 false"},
		"down on a leader": {untried, down, nil, true, "restart 3 false, move, move"},
		"up on a leader":   {untried, up, nil, false, "restart 3 false, move, restart 2 false, move, restart 1 false, move"},
		"never tried":      {up, down, nil, true, "restart 3 false, restart 2 false, move, move"},
		"none":             {up, up, nil, false, usual},
		"forced":           {down, down, func(r *roller) { r.force = true }, true, "restart 3 false"},
		"ignored":          {down, down, func(r *roller) { r.ignoreStages = true }, false, usual},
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
					m.Ready = m.Stages != down && m.ID != f.now.Leader // as with leaderServes=no
				}
			}
			_, err := f.roll(t.Context(), c.change)
			if err != nil && !strings.Contains(err.Error(), "stage rule: no such file") {
				t.Errorf("the stage's error is missing: %v", err)
			}
			if got := strings.Join(f.did, ", "); got != c.want || (err != nil) != c.fails || (c.fails && f.now.Leader != 1) {
				t.Errorf("did %q, want %q; server %d leads; error: %v", got, c.want, f.now.Leader, err)
			}
		})
	}
}

func TestUntriedStagesStopTheRoll(t *testing.T) {
	for refused, stops := range map[int]bool{1: false, absenceChecks: true} {
		synctest.Test(t, func(t *testing.T) {
			f := newFake(3)
			f.refusedMoves = refused
			f.beforePlan = func() {
				if m := &f.now.Members[0]; m.StartedMs != 1 {
					m.Stages = probes.StagesUntried
				}
			}
			_, err := f.roll(t.Context(), nil)
			if (err != nil) != stops || slices.Contains(f.did, "restart 2 false") == stops {
				t.Errorf("after %d refused transfers, did %q: %v", refused, f.did, err)
			}
		})
	}
}
