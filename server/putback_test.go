package server_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature/restore"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

// world is an ensemble with a client, and a saved copy of the last server's state on disk.
type world struct {
	*servertest.Ensemble
	t      *testing.T
	ctx    context.Context //nolint:containedctx // it is the test's context
	client *client.Client
	events chan client.Event
	backup *tree.Tree
}

// filled rejects every node without data, so it has to inspect every restored node.
var filled = custom.Spec{ID: "filled", Place: custom.BeforeProposal, Policy: custom.Refuse, New: func(*custom.Env) (custom.Stage, error) {
	return custom.StageFunc(func(batch []custom.Item) []custom.Item {
		for i := range batch {
			for _, c := range batch[i].Changes() {
				if (c.Op == messages.OpCreate || c.Op == messages.OpSetData) && len(c.Data) == 0 {
					batch[i].Refuse(messages.ErrBadArguments)
				}
			}
		}
		return batch
	}), nil
}}

func newWorld(t *testing.T, servers int) *world {
	t.Helper()
	w := &world{t: t, ctx: servertest.Context(t), events: make(chan client.Event, 100)}
	w.Ensemble = servertest.Start(t, servertest.Options{
		Voters: servers, Keys: servertest.Keys("extendedTypesEnabled=true"), Stages: []custom.Spec{filled},
	})
	w.client = w.Members[0].Connect(func(o *client.Options) {
		o.OnEvent = func(e client.Event) {
			if e.Type != client.EventSession {
				w.events <- e
			}
		}
	})
	return w
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) create(mode client.Mode, paths ...string) {
	w.t.Helper()
	for _, path := range paths {
		_, err := w.client.CreateWith(w.ctx, path, []byte(path), client.CreateOptions{Mode: mode, TTL: time.Hour})
		w.must(err)
	}
}

func (w *world) set(path, data string) {
	w.t.Helper()
	_, err := w.client.Set(w.ctx, path, []byte(data), -1)
	w.must(err)
}

func (w *world) delete(paths ...string) {
	w.t.Helper()
	for _, path := range paths {
		w.must(w.client.Delete(w.ctx, path, -1))
	}
}

// save stores the current state of the last server as the backup.
func (w *world) save() {
	w.t.Helper()
	w.must(w.target().Client.Sync(w.ctx, "/"))
	w.readBackup()
	// A client that has not yet noticed its server's restart loses one request on the old connection.
	if err := w.client.Sync(w.ctx, "/"); !errors.Is(err, client.ErrConnectionLoss) {
		w.must(err)
	}
}

// readBackup restarts the last server, and reads its data directory while it is stopped.
func (w *world) readBackup() {
	w.t.Helper()
	m := w.Members[len(w.Members)-1]
	m.Stop()
	store, err := persistence.OpenStore(persistence.StoreOptions{FS: m.FS, DataDir: m.DataDir(), NewDatabaseID: 1})
	w.must(err)
	r, err := store.Recover(func() int64 { return 0 }, nil)
	w.must(err)
	w.must(errors.Join(r.Log.Close(), store.Close()))
	w.backup = r.Tree
	w.StartAll()
}

// target returns the ensemble as a restore target, through the last server.
func (w *world) target() restore.Target {
	w.t.Helper()
	env := w.Members[len(w.Members)-1].Server().Env()
	c, err := env.Connect(w.ctx, "127.0.0.1", []messages.Identity{{Scheme: messages.SchemeSuper}})
	w.must(err)
	w.t.Cleanup(func() { _ = c.Close() })
	return restore.Target{Client: c, Read: func(f func(*tree.Tree)) error {
		env.View().Tree.Read(f)
		return nil
	}}
}

// compare checks that a subtree matches the backup, except that its version counters must not have decreased.
func (w *world) compare(now *tree.Tree, path string) {
	w.t.Helper()
	then, _ := w.backup.LookupString(path)
	n, ok := now.LookupString(path)
	if !ok {
		w.t.Errorf("%s is missing", path)
		return
	}
	got, want := n.Stat(), then.Stat()
	if got.Version < want.Version || got.Aversion < want.Aversion || got.Cversion < want.Cversion {
		w.t.Errorf("%s: %+v is below %+v", path, got, want)
	}
	got.Czxid, got.Mzxid, got.Pzxid = want.Czxid, want.Mzxid, want.Pzxid
	got.Version, got.Aversion, got.Cversion = want.Version, want.Aversion, want.Cversion
	if got != want || string(n.Data()) != string(then.Data()) || fmt.Sprint(n.ACL()) != fmt.Sprint(then.ACL()) || n.Owner() != then.Owner() ||
		n.Creates() < then.Creates() {
		w.t.Errorf("%s: %+v %q, want %+v %q", path, got, n.Data(), want, then.Data())
	}
	for _, name := range then.AppendChildren(nil) {
		w.compare(now, messages.JoinPath(path, name))
	}
}

// grow creates a subtree in which every counter has advanced.
func (w *world) grow() {
	w.t.Helper()
	w.create(client.Persistent, "/app", "/ab", "/app/a", "/app/leaf", "/app/many", "/app/same")
	w.create(client.Container, "/app/box")
	w.create(client.PersistentTTL, "/app/ttl")
	w.create(client.Persistent, "/app/box/x")
	for i := range 5 {
		w.create(client.PersistentSequential, "/app/many/n-")
		w.set("/app/a", fmt.Sprint(i))
	}
	w.delete("/app/many/n-0000000001", "/app/many/n-0000000004")
	_, err := w.client.SetACL(w.ctx, "/app/many", messages.WorldACL(messages.PermAll&^messages.PermAdmin), -1)
	w.must(err)
}

func TestSubtreeIsRestored(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	w := newWorld(t, 3)
	w.grow()
	w.save()
	w.set("/app/a", "changed")
	w.set("/ab", "changed")
	w.delete("/app/leaf", "/app/many/n-0000000000", "/app/many/n-0000000002", "/app/many/n-0000000003", "/app/many", "/app/box/x")
	w.create(client.Persistent, "/app/leaf", "/app/new", "/app/new/x", "/app/busy")
	w.create(client.Ephemeral, "/app/busy/lock")
	_, _, err := w.client.GetW(w.ctx, "/app/a")
	w.must(err)
	w.must(w.client.Sync(w.ctx, "/"))

	target := w.target()
	w.must(target.Client.Sync(w.ctx, "/"))
	plan, err := restore.Compare(w.ctx, target, "/app", w.backup)
	w.must(err)
	if plan.Added != 5 || plan.Deleted != 2 || plan.Kept != 2 || len(plan.Subtrees) < 5 {
		t.Errorf("the plan is %+v", plan)
	}
	interrupted, cancel := context.WithCancel(w.ctx)
	_, err = restore.RestoreSubtree(interrupted, target, "/app", w.backup, func(restore.Difference) { cancel() })
	if !errors.Is(err, context.Canceled) {
		t.Errorf("an interrupted restore: %v", err)
	}
	_, err = restore.RestoreSubtree(w.ctx, target, "/app", w.backup, nil)
	w.must(err)
	if e := servertest.Receive(t, "the watch fires", w.events); e.Path != "/app/a" {
		t.Errorf("the watch has told %+v", e)
	}
	if rest, err := restore.Compare(w.ctx, target, "/app", w.backup); err != nil || rest.Added+rest.Changed+rest.Deleted != 0 {
		t.Errorf("after the restore %+v differs, %v", rest, err)
	}
	w.must(target.Read(func(now *tree.Tree) {
		for _, path := range []string{"/app/a", "/app/leaf", "/app/many", "/app/box", "/app/ttl", "/app/same"} {
			w.compare(now, path)
		}
		if n, _ := now.LookupString("/app/a"); n.Mzxid() <= w.backup.LastZxid() {
			t.Errorf("/app/a has changed, and its mzxid %v doesn't tell", n.Mzxid())
		}
		for path, want := range map[string]bool{"/app/new": false, "/app/busy/lock": true} {
			if _, ok := now.LookupString(path); ok != want {
				t.Errorf("%s exists: %v", path, ok)
			}
		}
	}))
	if data, _, err := w.client.Get(w.ctx, "/ab"); err != nil || string(data) != "changed" {
		t.Errorf("/ab is %q, %v", data, err)
	}
	name, err := w.client.Create(w.ctx, "/app/many/n-", []byte("x"), client.PersistentSequential)
	if err != nil || name < "/app/many/n-0000000005" {
		t.Errorf("the next sequential name is %s, %v", name, err)
	}
}

func TestRestoreOfASubtreeIsRejected(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1)
	w.create(client.Persistent, "/gone", "/gone/x", "/app")
	w.save()
	w.delete("/gone/x", "/gone")
	w.create(client.Persistent, "/later")
	for path, want := range map[string]error{"/later": restore.ErrNotInBackup, "/gone/x": subtree.ErrParentMissing} {
		if _, err := restore.RestoreSubtree(w.ctx, w.target(), path, w.backup, nil); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", path, err, want)
		}
	}
}
