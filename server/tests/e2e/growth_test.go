package e2e_test

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/guarantees"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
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
		if _, err := c.Create(servertest.Context(e.t), name, []byte(name), client.Persistent); err != nil {
			e.t.Fatal(err)
		}
		e.stored[name] = []byte(name)
	}
	_ = c.Close()
}

// writeStandalone runs a standalone server on a member's disk for n writes.
func (e *growth) writeStandalone(i, n int) {
	e.t.Helper()
	s := standaloneOn(e.t, e.Members[i].FS, "dataDir="+e.Members[i].DataDir())
	e.write(s.Connect(), n)
	s.Stop()
}

func (e *growth) writeMember(i, n int) { e.write(e.Members[i].Connect(), n) }

// restoreStandalone gives a disk the state of a standalone server that was started from a backup of the given epoch.
func (e *growth) restoreStandalone(i int, epoch uint32) {
	e.t.Helper()
	store, err := persistence.OpenStore(persistence.StoreOptions{FS: e.Members[i].FS, DataDir: e.Members[i].DataDir(), NewDatabaseID: 77})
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

func (e *growth) ownDir(i int) string { return path.Join(e.Members[i].DataDir(), "troupe") }

func (e *growth) served(i int) guarantees.Source { return e.servedAt(e.Members[i].Address()) }

func (e *growth) servedAt(address string) guarantees.Source {
	ctx := servertest.Context(e.t)
	c := servertest.Connect(e.t, address)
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
	e.Members[i].Stop()
	fsys := e.Members[i].FS.(*disk.MemFS).CrashClone(nil)
	t, _, err := persistence.LoadStopped(fsys, e.Members[i].DataDir(), "", func(string) {}, func(persistence.Progress) {})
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
			t.Parallel()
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
	slowtest.Mark(t)
	t.Parallel()
	eachEpoch(t, []string{"bootstrapExpect=3"}, func(e *growth) {
		e.Members[1].Start()
		e.Members[2].Start()
		servertest.Eventually(e.t, "an empty server is elected", func() bool { return e.boards[2].Status().State == messages.Leading })
		e.Members[0].Start()
		e.AwaitServing()
		for i := range e.Members {
			e.check(e.served(i))
		}
	})
}

func TestGrowthWithoutBootstrapExpectKeepsTheData(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	eachEpoch(t, nil, func(e *growth) {
		e.StartAll()
		e.check(e.served(2))
	})
}

// The empty servers have formed an ensemble and served writes. Neither side loses data, and the remedy that keeps the late data works.
func TestLateStandaloneDataIsKept(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	for name, keys := range map[string][]string{"log": nil, "snapshot": {"snapCount=4", "commitLogCount=1", "snapshotSizeFactor=-1"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			eachEpoch(t, append(keys, majorityFounds), func(e *growth) {
				e.Members[1].Start()
				e.Members[2].Start()
				e.AwaitServing()
				e.writeMember(1, 20)
				e.Members[0].Start()
				e.awaitExcluded(0, cluster.ExcludedStandaloneData)
				e.check(e.served(1), e.onDisk(0))
				e.StopAll()
				for i := 1; i <= 2; i++ {
					e.Members[i].FS = disk.NewMemFS()
				}
				e.StartAll()
				e.mustHave(2, "/n4")
			})
		})
	}
}

func TestTwoStandaloneServersKeepTheirData(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	for name, writes := range map[string]int{"equal zxids": 5, "different zxids": 9} {
		t.Run(name, func(t *testing.T) {
			e := newGrowth(t, "bootstrapExpect=3")
			e.writeStandalone(0, 5)
			e.writeStandalone(1, writes)
			for _, m := range e.Members {
				m.Start()
			}
			e.awaitExcluded(0, cluster.ExcludedStandaloneData)
			e.check(e.served(2), e.onDisk(0))
		})
	}
}

// leaveAndWrite lets member 1 write standalone while the other two continue.
func (e *growth) leaveAndWrite(standalone, members int) {
	e.StartAll()
	e.writeMember(0, 1)
	e.Members[0].Stop()
	myid := filepath.Join(e.Members[0].DataDir(), "myid") // a member with an id refuses to run standalone
	mustSucceed(e.t, os.Remove(myid))
	e.Members[0].Set("myid=1")
	e.writeStandalone(0, standalone)
	e.AwaitServing()
	e.writeMember(1, members)
}

func TestMemberThatRanStandaloneKeepsItsWrites(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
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
				e.Members[1].Stop()
				e.Members[2].Stop()
				e.Members[0].Start()
				e.Members[1].Start()
				e.Members[2].Start()
			} else {
				e.Members[0].Start()
			}
			e.awaitExcluded(0, cluster.ExcludedStandaloneData)
			e.check(e.served(1), e.onDisk(0))
		})
	}
}

// An earlier release does not record that a member has run standalone, so the member saves its tree before the leader replaces it.
func TestUnrecordedStandaloneWritesAreSavedAside(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := newGrowth(t, "snapCount=4", "commitLogCount=1", "snapshotSizeFactor=-1")
	e.leaveAndWrite(2, 30)
	if err := e.Members[0].FS.Remove(path.Join(e.ownDir(0), "origin")); err != nil {
		t.Fatal(err)
	}
	e.Members[1].Stop() // the next leader has neither the member's last transaction nor its zxid in memory
	e.Members[1].Start()
	e.AwaitServing()
	e.Members[0].Start()
	e.AwaitServing()
	aside := path.Join(e.ownDir(0), "aside")
	names, err := e.Members[0].FS.ReadDir(aside)
	if err != nil || len(names) != 1 {
		t.Fatalf("%s contains %v: %v", aside, names, err)
	}
	saved := standaloneOn(t, e.Members[0].FS, "dataDir="+path.Join(aside, names[0]))
	e.check(e.served(0), e.servedAt(saved.Address()))
}
