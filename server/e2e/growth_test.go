package e2e_test

import (
	"fmt"
	"path"
	"testing"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/guarantees"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/client"
)

// growth is an ensemble of three whose members may run standalone, with the writes that were acknowledged in either mode.
type growth struct {
	*identified
	stored guarantees.Stored
}

func newGrowth(t *testing.T, keys ...string) *growth {
	return &growth{newIdentified(t, keys...), guarantees.Stored{}}
}

func (e *growth) write(c *client.Client, n int) {
	e.t.Helper()
	for range n {
		name := fmt.Sprintf("/n%d", len(e.stored))
		if _, err := c.Create(serveContext(e.t), name, []byte(name), client.Persistent); err != nil {
			e.t.Fatal(err)
		}
		e.stored[name] = []byte(name)
	}
	_ = c.Close()
}

// writeStandalone runs a standalone server on a member's disk for n writes.
func (e *growth) writeStandalone(i, n int) {
	e.t.Helper()
	s := startServer(e.t, onDisk(e.disks[i]), with("dataDir", e.configs[i].Data.Dir))
	e.write(e.connectTo(serveContext(e.t), s.ClientAddress()), n)
	s.Stop()
}

func (e *growth) writeMember(i, n int) { e.write(e.connect(serveContext(e.t), i), n) }

// restoreStandalone gives a disk the state of a standalone server that was started from a backup of the given epoch.
func (e *growth) restoreStandalone(i int, epoch uint32) {
	e.t.Helper()
	store, err := persistence.OpenStore(persistence.StoreOptions{FS: e.disks[i], DataDir: e.configs[i].Data.Dir, NewDatabaseID: 77})
	if err != nil {
		e.t.Fatal(err)
	}
	defer store.Close()
	backup := tree.New()
	backup.Continue(messages.MakeZxid(epoch, 1), backup.ConfigNode())
	if err := store.BeginWith(backup, true, func() int64 { return 0 }); err != nil {
		e.t.Fatal(err)
	}
}

func (e *growth) ownDir(i int) string { return path.Join(e.configs[i].Data.Dir, "troupe") }

func (e *growth) served(i int) guarantees.Source { return e.servedAt(e.address(i)) }

func (e *growth) servedAt(address string) guarantees.Source {
	ctx := serveContext(e.t)
	c := e.connectTo(ctx, address)
	return func(path string) ([]byte, bool) {
		data, _, err := c.Get(ctx, path)
		return data, err == nil
	}
}

func (e *growth) treeSource(t *tree.Tree, err error) guarantees.Source {
	if err != nil {
		e.t.Fatal(err)
	}
	return func(path string) ([]byte, bool) {
		n, ok := t.LookupString(path)
		if !ok {
			return nil, false
		}
		return n.Data(), true
	}
}

// onDisk stops a member and reads its data directory.
func (e *growth) onDisk(i int) guarantees.Source {
	e.stop(i)
	t, _, err := persistence.LoadStopped(e.disks[i].CrashClone(nil), e.configs[i].Data.Dir, "", func(string) {}, func(persistence.Progress) {})
	return e.treeSource(t, err)
}

func (e *growth) check(sources ...guarantees.Source) {
	e.t.Helper()
	if err := e.stored.Check(sources...); err != nil {
		e.t.Fatal(err)
	}
}

// eachEpoch runs a test with standalone data whose zxids are below those of a new ensemble, in its first epoch, and above it.
func eachEpoch(t *testing.T, keys []string, test func(e *growth)) {
	for _, epoch := range []uint32{0, 1, 8} {
		t.Run(fmt.Sprintf("epoch %d", epoch), func(t *testing.T) {
			e := newGrowth(t, keys...)
			if epoch > 0 {
				e.restoreStandalone(0, epoch-1)
			}
			e.writeStandalone(0, 5)
			test(e)
		})
	}
}

func TestGrowthWithBootstrapExpectKeepsTheData(t *testing.T) {
	eachEpoch(t, []string{"bootstrapExpect=3"}, func(e *growth) {
		e.start(1)
		e.start(2)
		eventually(e.t, "an empty server is elected", func() bool { return e.boards[2].Status().State == messages.Leading })
		e.start(0)
		e.awaitServing()
		for i := range e.servers {
			e.check(e.served(i))
		}
	})
}

func TestGrowthWithoutBootstrapExpectKeepsTheData(t *testing.T) {
	eachEpoch(t, nil, func(e *growth) {
		e.startAll()
		e.check(e.served(2))
	})
}

// The empty servers have formed an ensemble and served writes. Neither side loses data, and the remedy that keeps the late data works.
func TestLateStandaloneDataIsKept(t *testing.T) {
	for name, keys := range map[string][]string{"log": nil, "snapshot": {"snapCount=4", "commitLogCount=1", "snapshotSizeFactor=-1"}} {
		t.Run(name, func(t *testing.T) {
			eachEpoch(t, keys, func(e *growth) {
				e.start(1)
				e.start(2)
				e.awaitServing()
				e.writeMember(1, 20)
				e.start(0)
				e.awaitExcluded(0, cluster.ExcludedStandaloneData)
				e.check(e.served(1), e.onDisk(0))
				e.stop(1)
				e.stop(2)
				for i := 1; i <= 2; i++ {
					e.disks[i] = disk.NewMemFS()
				}
				e.startAll()
				e.mustHave(2, "/n4")
			})
		})
	}
}

func TestTwoStandaloneServersKeepTheirData(t *testing.T) {
	for name, writes := range map[string]int{"equal zxids": 5, "different zxids": 9} {
		t.Run(name, func(t *testing.T) {
			e := newGrowth(t, "bootstrapExpect=3")
			e.writeStandalone(0, 5)
			e.writeStandalone(1, writes)
			for i := range e.servers {
				e.start(i)
			}
			e.awaitExcluded(0, cluster.ExcludedStandaloneData)
			e.check(e.served(2), e.onDisk(0))
		})
	}
}

// leaveAndWrite lets member 1 write standalone while the other two continue.
func (e *growth) leaveAndWrite(standalone, members int) {
	e.startAll()
	e.writeMember(0, 1)
	e.stop(0)
	e.writeStandalone(0, standalone)
	e.awaitServing()
	e.writeMember(1, members)
}

func TestMemberThatRanStandaloneKeepsItsWrites(t *testing.T) {
	for name, c := range map[string]struct {
		standalone, members int
		restart             bool // all members take part in an election
	}{
		"fewer writes": {2, 9, false}, "more writes": {9, 2, false}, "more writes and an election": {9, 2, true},
	} {
		t.Run(name, func(t *testing.T) {
			e := newGrowth(t)
			e.leaveAndWrite(c.standalone, c.members)
			if c.restart {
				e.stop(1)
				e.stop(2)
				e.start(0)
				e.start(1)
				e.start(2)
			} else {
				e.start(0)
			}
			e.awaitExcluded(0, cluster.ExcludedStandaloneData)
			e.check(e.served(1), e.onDisk(0))
		})
	}
}

// An earlier release does not record that a member has run standalone, so the member saves its tree before the leader replaces it.
func TestUnrecordedStandaloneWritesAreSavedAside(t *testing.T) {
	e := newGrowth(t, "snapCount=4", "commitLogCount=1", "snapshotSizeFactor=-1")
	e.leaveAndWrite(2, 30)
	if err := e.disks[0].Remove(path.Join(e.ownDir(0), "origin")); err != nil {
		t.Fatal(err)
	}
	e.stop(1) // the next leader has neither the member's last transaction nor its zxid in memory
	e.start(1)
	e.awaitServing()
	e.start(0)
	e.awaitServing()
	aside := path.Join(e.ownDir(0), "aside")
	names, err := e.disks[0].ReadDir(aside)
	if err != nil || len(names) != 1 {
		t.Fatalf("%s contains %v: %v", aside, names, err)
	}
	saved := startServer(t, onDisk(e.disks[0]), with("dataDir", path.Join(aside, names[0])))
	e.check(e.served(0), e.servedAt(saved.ClientAddress()))
}
