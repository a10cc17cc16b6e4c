package sim

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/persistence/disk"
)

// Two of three servers restart without their data and, with bootstrapExpect=2, reuse zxids. When they meet the third server, no server
// adopts anything from the other history, and the conflict is logged.
func TestEmptiedMajority(t *testing.T) {
	const sameZxids = "different data under the same zxids"
	for name, c := range map[string]struct {
		lives    int
		released bool // the third server's data was written by a release without identities
		serving  int  // maximum number of servers that may serve
		logged   string
	}{
		"in the same epoch":   {1, true, 2, sameZxids},
		"in an earlier epoch": {3, true, 2, sameZxids},
		"with ensemble ids":   {1, false, 0, "the older ensemble"},
	} {
		t.Run(name, func(t *testing.T) {
			var log bytes.Buffer
			w := newWorld(Options{Seed: 1, serverLog: &log, tune: func(p *plan) {
				*p = plan{
					voters: 3, tick: 500 * time.Millisecond, initLimit: 10, syncLimit: 5, commitLogCount: 100, snapCount: 1000,
					segmentBytes: 64 << 10, buffer: 64 << 10, delay: 100 * time.Microsecond, bootstrapExpect: 2,
				}
			}})
			all := w.servers
			for range c.lives {
				w.serveAndKill(all)
			}
			kept := all[0].disk
			if c.released {
				if err := kept.Remove("data/troupe/identity"); err != nil {
					t.Fatal(err)
				}
			}
			w.history, w.leaders, w.told = newHistory(w), map[uint32]string{}, 0 // the checks now apply to the new ensemble
			w.startClientHistory()
			for _, s := range all {
				s.applied, s.disk = 0, disk.NewMemFS()
			}
			w.serveAndKill(all[1:])
			all[0].disk = kept
			for _, s := range all {
				s.start()
			}
			w.pass(30 * time.Second)
			if w.failed() {
				t.Fatalf("%s: %s", w.property, w.reason)
			}
			if serving := w.names((*server).serving); len(serving) > c.serving {
				t.Errorf("%v serve together", serving)
			}
			if !strings.Contains(log.String(), c.logged) {
				t.Error("the log doesn't say why")
			}
		})
	}
}
