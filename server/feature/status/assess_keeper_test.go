package status

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
)

func TestKeeperFlagsOff(t *testing.T) {
	for want, features := range map[string]messages.Features{
		"server 3 is not known to support them":            0,
		"server 3 last ran without keeper.compatible=true": messages.FeatureSeen | messages.FeatureKeeperRelease,
	} {
		w := newWorld(t, three)
		keeper := &Keeper{Blockers: keeperBlockers([]cluster.KeeperBlocker{{Server: 3, Features: features}})}
		w.facts(1).Keeper, w.facts(2).Keeper = keeper, keeper
		if r := w.assess(t); r.Verdict != OK || codes(r) != "note keeper_flags_off 3" || !strings.Contains(r.Findings[0].Text, want) {
			t.Errorf("got %s with %+v, want one note with %q", r.Verdict, r.Findings, want)
		}
	}
}
