package server_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/zookeeper"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/recipes"
	"github.com/troupekeeper/troupe/server/feature/restore"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

// newKeeperWorld returns a standalone server with keeper.compatible, and a client that is the superuser.
func newKeeperWorld(t *testing.T) *world {
	t.Helper()
	w := &world{t: t, ctx: servertest.Context(t)}
	w.Ensemble = servertest.Start(t, servertest.Options{Keys: servertest.Keys("keeper.compatible=true")})
	w.client = w.target().Client
	return w
}

func (w *world) raiseCount(path string, count int64) {
	w.t.Helper()
	q := jute.PutRequest{Path: path, Mode: jute.PutCreates}
	q.Creates = count
	_, err := w.client.Put(w.ctx, q)
	w.must(err)
}

func (w *world) wantNext(parent string, want int64) {
	w.t.Helper()
	path, err := w.client.Create(w.ctx, parent+"/n-", nil, client.PersistentSequential)
	if err != nil || path != fmt.Sprint(parent, "/n-", want) {
		w.t.Fatalf("created %s, want number %d: %v", path, want, err)
	}
	w.delete(path)
}

func TestLongSequenceNumbersAreCopiedAndRestored(t *testing.T) {
	t.Parallel()
	const count = 5_000_000_000
	w := newKeeperWorld(t)
	w.create(client.Persistent, "/q", "/existing")
	w.raiseCount("/q", count)
	var text bytes.Buffer
	from := subtree.Place{Client: w.client, Path: "/q"}
	_, err := subtree.Export(w.ctx, from, &text)
	w.must(err)
	file, err := subtree.OpenFile(w.ctx, "q", func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(text.Bytes())), nil })
	w.must(err)
	for _, to := range []string{"/new", "/existing"} {
		plan, err := subtree.Compare(w.ctx, file, subtree.Place{Client: w.client, Path: to}, nil)
		w.must(err)
		applied, err := plan.Apply(w.ctx, subtree.ApplyOptions{})
		if err != nil || applied.Added+applied.Raised != 1 {
			t.Fatalf("import at %s: %+v, %v", to, applied, err)
		}
		w.wantNext(to, count)
	}

	w.readBackup()
	w.client = w.target().Client
	if err := zookeeper.WriteSnapshot(io.Discard, w.backup, zookeeper.WriteOptions{}); !strings.Contains(fmt.Sprint(err), "5000000001") {
		t.Errorf("writing ZooKeeper's format: %v", err)
	}
	w.wantNext("/q", count)
	w.delete("/q")
	_, err = restore.RestoreSubtree(w.ctx, w.target(), "/q", w.backup, nil)
	w.must(err)
	w.wantNext("/q", count+2) // one number is skipped, so that the cversion rises
}

func TestLocksWithLongSequenceNumbers(t *testing.T) {
	t.Parallel()
	w := newKeeperWorld(t)
	conn, err := client.Dial(w.ctx, w.ConnectString(), client.Options{Timeout: time.Minute})
	w.must(err)
	t.Cleanup(func() { _ = conn.Close() })
	w.create(client.Persistent, "/lock")
	m := recipes.NewMutex(conn, "/lock")
	for _, count := range []int64{1<<31 - 2, 1<<32 - 1, 1e10 - 1} {
		w.raiseCount("/lock", count)
		for range 2 {
			hold, err := m.Lock(w.ctx)
			w.must(err)
			if _, err := m.TryLock(w.ctx); !errors.Is(err, recipes.ErrLocked) {
				t.Fatalf("a second participant after %d: %v", count, err)
			}
			w.must(hold.Release(w.ctx))
		}
	}
}
