package chaostest

import (
	"flag"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
)

var releasedFlag = flag.String("released", "", "absolute path of the binary of the last release, for the upgrade and downgrade tests")

// TestRollingUpgrade replaces members of the last release one at a time, rolls them back, and upgrades them again, while clients write.
// No write may be lost, and the ensemble must get one id and keep it.
func TestRollingUpgrade(t *testing.T) {
	if *releasedFlag == "" {
		t.Skip("needs the binary of the last release: pass -released")
	}
	e := newEnsemble(t, layout{voters: *serversFlag})
	ctx := testContext(t, 5*time.Minute)
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(e.explain(err))
		}
	}
	released := *e.target
	released.command = func(_, config string) ([]string, error) { return []string{*releasedFlag, "serve", config}, nil }
	for _, m := range e.members {
		m.target = &released
	}
	check(e.start(ctx))
	writers, err := startWriters(ctx, e)
	check(err)
	defer writers.stop()

	ids := map[messages.EnsembleID]bool{}
	for _, version := range []*target{e.target, &released, e.target} {
		for _, m := range e.members {
			check(m.stop(ctx))
			check(writers.awaitAll(ctx, time.Now()))
			m.target = version
			check(m.start())
			check(e.awaitWhole(ctx))
			check(writers.awaitAll(ctx, time.Now()))
		}
		for _, m := range e.members {
			id, err := persistence.ReadEnsembleID(disk.OSFS{}, m.dataDir())
			check(err)
			if ids[id] = true; id == 0 || len(ids) > 1 {
				t.Fatalf("%v has the ensemble id %v; all ids so far: %v", m, id, ids)
			}
		}
	}
	gap := writers.gap()
	summary, err := writers.check(ctx)
	check(err)
	say("%s; longest pause %v; ensemble ids %v", summary, gap, ids)
}
