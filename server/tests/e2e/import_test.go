package e2e_test

import (
	"bytes"
	"errors"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/zookeeper/fixturetest"
	"github.com/troupekeeper/troupe/persistence/zookeeper/txn"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// copyDir copies a ZooKeeper data directory to an in-memory disk.
func copyDir(t *testing.T, from string, to disk.FS, dir string) {
	t.Helper()
	err := filepath.WalkDir(from, func(name string, entry os.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(name)
		target := path.Join(dir, strings.TrimPrefix(name, from))
		if err == nil {
			err = disk.MkdirDurable(to, path.Dir(target))
		}
		if err == nil {
			err = disk.WriteFileAtomic(to, target, content)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// stored returns the tree on a stopped server's disk.
func stored(t *testing.T, fsys disk.FS, dir string) *tree.Tree {
	t.Helper()
	s, err := persistence.OpenStore(persistence.StoreOptions{FS: fsys, DataDir: dir, NewDatabaseID: 1})
	if err != nil {
		t.Fatal(err)
	}
	r, err := s.Recover(func() int64 { return 0 }, nil)
	if err == nil {
		err = errors.Join(r.Log.Close(), s.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	return r.Tree
}

// hasAll checks that a tree contains all of ZooKeeper's nodes, except the root and the system nodes.
func hasAll(t *testing.T, got *tree.Tree, want fixturetest.Expected) {
	t.Helper()
	nodes := fixturetest.Tree(got).Nodes
	for path, n := range want.Nodes {
		there, ok := nodes[path]
		if path == messages.ConfigPath || path == messages.RootPath || path == messages.SystemPath {
			continue
		}
		if !ok || !reflect.DeepEqual(there, n) {
			t.Errorf("%s is\n%+v, in ZooKeeper it was\n%+v", path, there, n)
			return
		}
	}
}

// A client of a standalone ZooKeeper reconnects to a server that started on its data. It keeps its session and its ephemeral nodes.
func TestSessionOutlivesZooKeeper(t *testing.T) {
	t.Parallel()
	want := fixturetest.Read(t, "3.8.4")
	fsys := disk.NewMemFS()
	copyDir(t, filepath.Join(fixturetest.Folder(t, "3.8.4"), "data"), fsys, "data")
	s := standaloneOn(t, fsys, "dataDir=data")
	clients := map[messages.SessionID]*client.Client{}
	for path, n := range want.Nodes {
		id := messages.SessionID(n.Stat.EphemeralOwner)
		if id == 0 {
			continue
		}
		if clients[id] == nil {
			clients[id] = s.Connect(func(o *client.Options) {
				o.Session, o.Password, o.Timeout = id, txn.Password(id), time.Duration(want.Sessions[id])*time.Millisecond
			})
		}
		if now, _ := clients[id].Session(); now != id {
			t.Fatalf("the owner of %s has session %v, it was %v", path, now, id)
		}
		st, err := clients[id].Exists(servertest.Context(t), path)
		if err != nil || st.EphemeralOwner != int64(id) {
			t.Errorf("%s: %+v, %v", path, st, err)
		}
	}
	if len(clients) == 0 {
		t.Error("the fixture has no ephemeral nodes")
	}
	c := s.Connect()
	if id, password := c.Session(); bytes.Equal(password, txn.Password(id)) {
		t.Error("the password of a new session follows from its id")
	}
	if _, err := c.Create(servertest.Context(t), "/new", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	if st, err := c.Exists(servertest.Context(t), "/new"); err != nil || st.Czxid <= want.Zxid {
		t.Errorf("a new node has the zxid %v, ZooKeeper's last one is %v: %v", st.Czxid, want.Zxid, err)
	}
}

// Each member starts on the data directory of one ZooKeeper server. The second has the longest history, and the third is one epoch
// behind. A member that starts after the others have formed a quorum adopts their history and discards transactions that only it had.
func TestEnsembleOnZooKeepersData(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	for name, late := range map[string]bool{"the longest history is in the first quorum": false, "the longest history comes late": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := fixturetest.Folder(t, "ensemble-3.8.4")
			e := servertest.New(t, servertest.Options{Voters: 3, Keys: servertest.Keys("reconfigEnabled=true", majorityFounds)})
			for i, number := range []string{"1", "2", "3"} {
				copyDir(t, filepath.Join(dir, number, "data"), e.Members[i].FS, e.Members[i].DataDir())
			}
			second, third := e.Members[1], e.Members[0]
			if late {
				second, third = third, second
			}
			e.Members[2].Start()
			second.Start()
			e.AwaitServing()
			serves(t, second.Address(), "the first quorum")
			third.Start()
			e.AwaitServing()
			serves(t, third.Address(), "all members are there")
			servertest.Eventually(t, "all members have the same tree on disk", func() bool {
				digest := durable(t, e.Members[0]).Digest()
				return durable(t, e.Members[1]).Digest() == digest && durable(t, e.Members[2]).Digest() == digest
			})
			if !late {
				for _, m := range e.Members {
					hasAll(t, durable(t, m), fixturetest.Read(t, "ensemble-3.8.4"))
				}
			}
		})
	}
}

// A server is added to a running ensemble with a directory that holds ZooKeeper data of a later epoch. That data must not replace the
// ensemble's.
func TestImportBesideAnEnsembleInUse(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	dir := fixturetest.Folder(t, "ensemble-3.8.4")
	e := servertest.New(t, servertest.Options{Voters: 3, Keys: servertest.Keys(majorityFounds)})
	copyDir(t, filepath.Join(dir, "1", "data"), e.Members[1].FS, e.Members[1].DataDir())
	e.Members[0].Start()
	e.Members[2].Start()
	e.AwaitServing()
	ctx := servertest.Context(t)
	c := e.Members[0].Connect()
	if _, err := c.Create(ctx, "/ours", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	e.Members[1].Start()
	servertest.Eventually(t, "the new one has no vote", func() bool {
		_, err := e.Members[1].FS.Stat(path.Join(e.Members[1].DataDir(), "troupe", "unsynced"))
		return err == nil
	})
	if _, err := c.Set(ctx, "/ours", nil, 0); err != nil {
		t.Errorf("the ensemble's data: %v", err)
	}
}

// Two members lose Troupe's data while the third is down, and import ZooKeeper's old files again without any command. That is no
// deliberate rebuild, so they stop serving when the third returns.
func TestSecondImportStopsForTheOlderEnsemble(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	dir := filepath.Join(fixturetest.Folder(t, "ensemble-3.8.4"), "2", "data")
	e := newIdentified(t, majorityFounds)
	for _, m := range e.Members {
		copyDir(t, dir, m.FS, m.DataDir())
	}
	e.StartAll()
	e.create(0, "/kept")
	e.StopAll()
	for _, m := range e.Members[1:] {
		m.FS = disk.NewMemFS()
		copyDir(t, dir, m.FS, m.DataDir())
		m.Start()
	}
	e.AwaitServing()
	e.Members[0].Start()
	e.awaitExcluded(1, cluster.ExcludedOlderEnsemble)
	e.awaitExcluded(2, cluster.ExcludedOlderEnsemble)
}
