package killtest

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestCrashDisk cuts the power of a server's disk at a random change under load, again and again: unsynced bytes are
// lost, sectors torn, names forgotten. Everything is compared after each start.
func TestCrashDisk(t *testing.T) {
	t.Parallel()
	c := newCampaign(startSeed(), strength{keepers: 4, clerks: 2, tellers: 2})
	t.Logf("seed %d", c.seed)
	ctx := servertest.Context(t)
	disk := disk.NewMemFS()
	m := startMemServer(t, disk, drawMem(c.rng))
	if err := c.prepare(ctx, m.Address(), 100); err != nil {
		t.Fatal(err)
	}
	rounds, restarts := 5*killRounds(), 0
	for round := range rounds {
		ctx := servertest.Context(t)
		if round%30 == 29 {
			if err := c.awaitGhosts(ctx); err != nil {
				t.Fatal(err)
			}
			fmt.Printf("disk: %s\n", c.summary())
		}
		changes := c.rng.IntN([...]int{10, 100, 600}[c.rng.IntN(3)])
		c.load(ctx, func(idle <-chan struct{}) { cutUnderLoad(t, m, changes, idle) })
		disk = afterPowerCut(disk, c.rng)
		for c.rng.IntN(3) == 0 { // the power goes again while the next start is at work
			m.startCut(t, disk, c.rng.IntN(25), drawMem(c.rng))
			disk = afterPowerCut(disk, c.rng)
			restarts++
		}
		m.on(disk, drawMem(c.rng)).Start()
		if err := c.check(ctx, m.Address(), m.started); err != nil {
			t.Fatalf("%v\nthe files:\n%s", err, disk.Tree())
		}
	}
	c.leave()
	m.Stop()
	t.Logf("%s; %d starts cut off as well", c.summary(), restarts)
}

// cutUnderLoad lets the power go some changes from now and waits until the server notices: it fails, or it refuses
// all writes because it can't reserve room.
func cutUnderLoad(t *testing.T, m *memServer, changes int, idle <-chan struct{}) {
	m.fault.CutPower(changes)
	select {
	case <-m.Server().Failed(): //nolint:errcheck // any error means that the server has noticed
	case <-idle:
	case <-time.After(servertest.Timeout):
		t.Errorf("the server doesn't notice that its disk is gone; all goroutines:\n%s", stacks())
	}
	m.Stop()
}

// stacks shows where all goroutines are.
func stacks() []byte {
	buf := make([]byte, 1<<20)
	return buf[:runtime.Stack(buf, true)]
}

// TestCrashNoticed makes sure that the comparison has eyes: a server that acknowledges before anything is durable must
// be found out by every kind of client.
func TestCrashNoticed(t *testing.T) {
	t.Parallel()
	kinds := map[string]strength{"keepers": {keepers: 2}, "clerks": {clerks: 2}, "tellers": {tellers: 2}}
	for kind, s := range kinds {
		t.Run(kind, func(t *testing.T) {
			ctx := servertest.Context(t)
			c := newCampaign(startSeed(), s)
			disk := disk.NewMemFS()
			m := startMemServer(t, disk, nil)
			if err := c.prepare(ctx, m.Address(), 0); err != nil {
				t.Fatal(err)
			}
			for _, w := range c.workers {
				w.detach()
			}
			m.Stop()
			m.on(disk, settings{"forceSync": "no"}).Start()
			if err := c.check(ctx, m.Address(), m.started); err != nil {
				t.Fatal(err)
			}
			c.load(ctx, func(idle <-chan struct{}) { cutUnderLoad(t, m, 50, idle) })
			m.on(disk.CrashClone(nil), nil).Start()
			if err := c.check(ctx, m.Address(), m.started); err == nil {
				t.Errorf("%d acknowledged writes were lost, and nobody noticed", c.tally.acknowledged.Load())
			}
			c.leave()
		})
	}
}

// TestCrashFirstStart cuts the power at each change of a first start. Whatever the disk then holds, the next start
// serves an empty tree.
func TestCrashFirstStart(t *testing.T) {
	t.Parallel()
	c := newCampaign(startSeed(), strength{})
	m := newMemServer(t)
	for changes := 0; ; changes++ {
		disk := disk.NewMemFS()
		served := m.startCut(t, disk, changes, nil)
		for range sized(2, 6) {
			again := afterPowerCut(disk, c.rng)
			if err := m.on(again, nil).TryStart(); err != nil {
				t.Fatalf("seed %d: the power was cut after %d changes, and the next start says: %v\nthe files:\n%s",
					c.seed, changes, err, again.Tree())
			}
			m.Stop()
		}
		if served {
			if changes < 10 {
				t.Fatalf("a first start makes only %d changes", changes)
			}
			return
		}
	}
}
