package e2e_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
)

// identified is an ensemble of three members that exposes their status boards to the test.
type identified struct {
	*troupe
	boards [3]*cluster.StatusBoard
}

func newIdentified(t *testing.T, keys ...string) *identified {
	e := &identified{troupe: newTroupe(t, 3, 0, keys...)}
	e.options = func(i int, o *server.Options) { o.Tune = func(o *cluster.Options) { e.boards[i] = o.Board } }
	return e
}

func (e *identified) awaitExcluded(i int, kind cluster.ExclusionKind) {
	e.t.Helper()
	eventually(e.t, fmt.Sprintf("server %d is excluded as %s", i+1, kind), func() bool {
		excluded := e.boards[i].Status().Excluded
		_, serves := e.servers[i].Serving()
		return excluded != nil && excluded.Kind == kind && !serves
	})
}

func (e *identified) create(i int, path string) {
	e.t.Helper()
	ctx := serveContext(e.t)
	if _, err := e.connect(ctx, i).Create(ctx, path, nil, client.Persistent); err != nil {
		e.t.Fatal(err)
	}
}

func (e *identified) mustHave(i int, path string) {
	e.t.Helper()
	ctx := serveContext(e.t)
	if _, err := e.connect(ctx, i).Exists(ctx, path); err != nil {
		e.t.Fatalf("%s on server %d: %v", path, i+1, err)
	}
}

func TestReplacedDirectoryNeverVotesAgain(t *testing.T) {
	e := newIdentified(t)
	e.startAll()
	e.stop(2)
	replaced := e.disks[2]
	e.disks[2] = disk.NewMemFS()
	e.start(2)
	e.awaitServing()
	e.stop(2)
	e.stop(0)
	e.disks[2] = replaced
	e.start(2)
	e.awaitExcluded(2, cluster.ExcludedReplaced)
	eventually(t, "server 2 reports the refusal and has no leader", func() bool {
		refusals := e.boards[1].Refusals()
		return len(refusals) == 1 && strings.Contains(refusals[0].Reason, "was replaced") && e.leader() < 0
	})
}

// The write is on servers 2 and 3 only. Server 1 and an emptied server 3 must not elect a leader without it.
func TestEmptiedDirectoryVotesOnlyWhenAdmitted(t *testing.T) {
	e := newIdentified(t)
	e.startAll()
	e.stop(0)
	eventually(t, "servers 2 and 3 have a leader", func() bool { return e.leader() > 0 })
	e.awaitServing()
	e.create(1, "/kept")
	e.stop(1)
	e.stop(2)
	e.disks[2] = disk.NewMemFS()
	e.start(0)
	e.start(2)
	e.awaitExcluded(2, cluster.ExcludedNewDirectory)
	e.start(1)
	e.awaitServing()
	for i := range e.servers {
		e.mustHave(i, "/kept")
	}
}

// Two emptied servers bootstrap while the third is down. Their ensemble is empty, so they abandon it when they discover the older one.
func TestEmptyEnsembleYieldsToTheOlderOne(t *testing.T) {
	e := newIdentified(t)
	e.startAll()
	e.create(0, "/kept")
	older := e.boards[0].Status().Ensemble
	for i := range e.servers {
		e.stop(i)
	}
	e.disks[1], e.disks[2] = disk.NewMemFS(), disk.NewMemFS()
	e.start(1)
	e.start(2)
	e.awaitServing()
	e.start(0)
	e.awaitExcluded(1, cluster.ExcludedNewDirectory)
	e.awaitExcluded(2, cluster.ExcludedNewDirectory)
	if got := e.boards[0].Status().Ensemble; got != older || older == 0 {
		t.Errorf("server 1 belongs to ensemble %v, and did to %v", got, older)
	}
}

// Each server starts from a restored tree at the same zxid, and one of them has other data. Server 3 wins the first election.
func TestDifferingTreeIsExcluded(t *testing.T) {
	for name, odd := range map[string]int{"a follower": 0, "the first leader": 2} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newIdentified(t, "bootstrapExpect=3")
			for i := range e.servers {
				path := "/majority"
				if i == odd {
					path = "/odd"
				}
				e.restoreNode(i, path)
				e.start(i)
			}
			e.awaitExcluded(odd, cluster.ExcludedDigest)
			e.mustHave(1, "/majority")
		})
	}
}

// restoreNode initializes a server's disk with a tree that has one node.
func (e *identified) restoreNode(i int, path string) {
	e.t.Helper()
	restored := tree.New()
	header := &messages.TxnHeader{Zxid: 1, Op: messages.OpCreate}
	create := &messages.CreateTxn{Path: path, ACL: messages.WorldACL(messages.PermAll), ParentCreates: 1}
	if err := restored.Apply(header, create, &tree.Result{}); err != nil {
		e.t.Fatal(err)
	}
	store, err := persistence.OpenStore(persistence.StoreOptions{FS: e.disks[i], DataDir: e.configs[i].Data.Dir, NewDatabaseID: uint64(i + 1)})
	if err != nil {
		e.t.Fatal(err)
	}
	defer store.Close()
	if err := store.BeginWith(restored, false, func() int64 { return 0 }); err != nil {
		e.t.Fatal(err)
	}
}
