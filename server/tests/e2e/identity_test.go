package e2e_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// identified is an ensemble of three members that exposes their status boards to the test.
type identified struct {
	*servertest.Ensemble
	t      *testing.T
	boards [3]*cluster.StatusBoard
}

func newIdentified(t *testing.T, keys ...string) *identified {
	e := &identified{t: t}
	e.Ensemble = servertest.New(t, servertest.Options{
		Voters: 3, Keys: servertest.Keys(keys...),
		Change: func(m *servertest.Member, o *server.Options) {
			o.Tune = func(o *cluster.Options) { e.boards[m.ID-1] = o.Board }
		},
	})
	return e
}

func (e *identified) awaitExcluded(i int, kind cluster.ExclusionKind) {
	e.t.Helper()
	servertest.Eventually(e.t, fmt.Sprintf("server %d is excluded as %s", i+1, kind), func() bool {
		excluded := e.boards[i].Status().Excluded
		return excluded != nil && excluded.Kind == kind && e.Members[i].Mode() == ""
	})
}

func (e *identified) create(i int, path string) {
	e.t.Helper()
	ctx := servertest.Context(e.t)
	if _, err := e.Members[i].Connect().Create(ctx, path, nil, client.Persistent); err != nil {
		e.t.Fatal(err)
	}
}

func (e *identified) mustHave(i int, path string) {
	e.t.Helper()
	ctx := servertest.Context(e.t)
	if _, err := e.Members[i].Connect().Exists(ctx, path); err != nil {
		e.t.Fatalf("%s on server %d: %v", path, i+1, err)
	}
}

func TestReplacedDirectoryNeverVotesAgain(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := newIdentified(t)
	e.StartAll()
	e.Members[2].Stop()
	replaced := e.Members[2].FS
	e.Members[2].FS = disk.NewMemFS()
	e.Members[2].Start()
	e.AwaitServing()
	e.Members[2].Stop()
	e.Members[0].Stop()
	e.Members[2].FS = replaced
	e.Members[2].Start()
	e.awaitExcluded(2, cluster.ExcludedReplaced)
	servertest.Eventually(t, "server 2 reports the refusal and has no leader", func() bool {
		refusals := e.boards[1].Refusals()
		leaderless := e.Members[1].Mode() == "" && e.Members[2].Mode() == ""
		return len(refusals) == 1 && strings.Contains(refusals[0].Reason, "was replaced") && leaderless
	})
}

// The write is on servers 2 and 3 only. Server 1 and an emptied server 3 must not elect a leader without it.
func TestEmptiedDirectoryVotesOnlyWhenAdmitted(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := newIdentified(t)
	e.StartAll()
	e.Members[0].Stop()
	e.AwaitServing()
	e.create(1, "/kept")
	e.StopAll()
	e.Members[2].FS = disk.NewMemFS()
	e.Members[0].Start()
	e.Members[2].Start()
	e.awaitExcluded(2, cluster.ExcludedNewDirectory)
	e.Members[1].Start()
	e.AwaitServing()
	for i := range e.Members {
		e.mustHave(i, "/kept")
	}
}

// Two emptied servers bootstrap while the third is down. Their ensemble is empty, so they abandon it when they discover the older one.
func TestEmptyEnsembleYieldsToTheOlderOne(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := newIdentified(t, majorityFounds)
	e.StartAll()
	e.create(0, "/kept")
	older := e.boards[0].Status().Ensemble
	e.StopAll()
	e.Members[1].FS, e.Members[2].FS = disk.NewMemFS(), disk.NewMemFS()
	e.Members[1].Start()
	e.Members[2].Start()
	e.AwaitServing()
	e.Members[0].Start()
	e.awaitExcluded(1, cluster.ExcludedNewDirectory)
	e.awaitExcluded(2, cluster.ExcludedNewDirectory)
	if got := e.boards[0].Status().Ensemble; got != older || older == 0 {
		t.Errorf("server 1 belongs to ensemble %v, and did to %v", got, older)
	}
}

// Each server starts from a restored tree at the same zxid, and one of them has other data. Server 3 wins the first election.
func TestDifferingTreeIsExcluded(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	for name, odd := range map[string]int{"a follower": 0, "the first leader": 2} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newIdentified(t, "bootstrapExpect=3")
			for i, m := range e.Members {
				path := "/majority"
				if i == odd {
					path = "/odd"
				}
				e.restoreNode(i, path)
				m.Start()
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
	m := e.Members[i]
	store, err := persistence.OpenStore(persistence.StoreOptions{FS: m.FS, DataDir: m.DataDir(), NewDatabaseID: uint64(m.ID)})
	if err != nil {
		e.t.Fatal(err)
	}
	defer store.Close()
	if err := store.BeginWith(restored, false, func() int64 { return 0 }); err != nil {
		e.t.Fatal(err)
	}
}
