package kill

import (
	"math/rand/v2"
	"runtime"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestCrashDisk repeatedly cuts the power of a server's disk at a random change under load. Unsynced bytes and names are lost, and sectors
// are torn.
func TestCrashDisk(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	c := newCampaign(newServer(t, nil), 8)
	c.start(drawMem(c.rng))
	c.prepare(100)
	restarts := 0
	for range 5 * killRounds() {
		ctx := servertest.Context(t)
		changes := c.rng.IntN([...]int{10, 100, 600}[c.rng.IntN(3)])
		c.load(ctx, func(idle <-chan struct{}) {
			c.fault.CutPower(changes)
			c.awaitFailure(idle)
			c.cutPower(c.rng)
		})
		for ; c.rng.IntN(3) == 0; restarts++ { // the power fails again during the next start
			c.startCut(c.rng.IntN(25), drawMem(c.rng))
			c.cutPower(c.rng)
		}
		c.start(drawMem(c.rng))
		c.check(ctx)
	}
	c.finish()
	t.Logf("%s; %d starts were interrupted as well", c.summary(), restarts)
}

// awaitFailure waits until the server notices that its disk is gone: it fails, or it rejects all writes because it cannot reserve space.
func (s *testServer) awaitFailure(idle <-chan struct{}) {
	select {
	case <-s.Server().Failed(): //nolint:errcheck // any error means that the server has noticed
	case <-idle:
	case <-time.After(servertest.Timeout):
		buf := make([]byte, 1<<20)
		s.t.Errorf("the server does not notice that its disk is gone; all goroutines:\n%s", buf[:runtime.Stack(buf, true)])
	}
}

// TestCrashFirstStart cuts the power at each change of a first start. Whatever the disk then holds, the next start serves an empty tree.
func TestCrashFirstStart(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	seed := startSeed()
	rng := rand.New(rand.NewPCG(seed, 0))
	s := newServer(t, nil)
	for changes := 0; ; changes++ {
		first := disk.NewMemFS()
		s.disk = first
		served := s.startCut(changes, nil)
		for range sized(2, 6) {
			s.disk = first
			s.cutPower(rng)
			if err := s.configure(nil).TryStart(); err != nil {
				t.Fatalf("seed %d: the power was cut after %d changes, and the next start fails: %v\nthe files:\n%s",
					seed, changes, err, disktest.Files(s.disk))
			}
			s.Stop()
		}
		if served {
			if changes < 10 {
				t.Fatalf("a first start makes only %d changes", changes)
			}
			return
		}
	}
}
