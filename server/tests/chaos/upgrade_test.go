package chaos

import (
	"flag"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/servertest"
)

var releasedFlag = flag.String("released", "", "absolute path of the binary of the last release, for the upgrade and downgrade tests")

// TestRollingUpgrade replaces members of the last release one at a time, rolls them back, and upgrades them again, while clients write.
// No write may be lost, and the ensemble must get one id and keep it. With the production profile, the release's own troupe init
// writes the files.
func TestRollingUpgrade(t *testing.T) {
	t.Parallel()
	if *releasedFlag == "" {
		t.Skip("needs the binary of the last release: pass -released")
	}
	current, released := target(t), servertest.TroupeAt(*releasedFlag)
	e := newEnsemble(t, servertest.Options{Voters: *serversFlag, Program: released, Profile: profileFlag})
	ctx := testContext(t, 5*time.Minute)
	e.StartAll()
	writers, err := startWriters(ctx, e)
	e.must(err)
	defer writers.stop()

	ids := map[messages.EnsembleID]bool{}
	for _, version := range []*servertest.Program{current, released, current} {
		for _, m := range e.Members {
			m.Stop()
			e.must(writers.awaitAll(ctx, time.Now()))
			m.Program = version
			e.StartAll()
			e.must(writers.awaitAll(ctx, time.Now()))
		}
		for _, m := range e.Members {
			id, err := persistence.ReadEnsembleID(disk.OSFS{}, m.DataDir())
			e.must(err)
			if ids[id] = true; id == 0 || len(ids) > 1 {
				t.Fatalf("%v has the ensemble id %v; all ids so far: %v", m, id, ids)
			}
		}
	}
	gap := writers.gap()
	summary, err := writers.check(ctx)
	e.must(err)
	say("%s; longest pause %v; ensemble ids %v", summary, gap, ids)
}
