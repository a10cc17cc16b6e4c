package kill

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/txnlog"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tests/modeltest"
)

// soon is how long a test waits for what must not happen. A late machine can only hide a fault, never invent one.
const soon = 60 * time.Millisecond

// TestFailingLog makes one operation on the transaction log fail, as a dying disk does. The server must end by itself,
// acknowledge nothing from that moment on, not even when the disk works again, and have kept what it acknowledged.
func TestFailingLog(t *testing.T) {
	t.Parallel()
	smallSegments := settings{"preAllocSize": "4", "txnLogSizeLimitInKb": "64"}
	cases := []struct {
		name  string
		fault disktest.Fault
		more  settings
	}{
		{"fsync of a batch", disktest.Fault{Op: disktest.OpSync, Pattern: "log.*"}, nil},
		{"third fsync of a batch", disktest.Fault{Op: disktest.OpSync, Pattern: "log.*", Nth: 3}, nil},
		{"write of a batch", disktest.Fault{Op: disktest.OpWrite, Pattern: "log.*"}, nil},
		{"half a write", disktest.Fault{Op: disktest.OpWrite, Pattern: "log.*", Nth: 2, Short: 20}, nil},
		{"end of a segment", disktest.Fault{Op: disktest.OpTruncate, Pattern: "log.*"}, smallSegments},
		{"header of a segment", disktest.Fault{Op: disktest.OpWrite, Pattern: "next.tmp"}, smallSegments},
		{"fsync of a header", disktest.Fault{Op: disktest.OpSync, Pattern: "next.tmp"}, smallSegments},
		{"name of a segment", disktest.Fault{Op: disktest.OpRename, Pattern: "log.*"}, smallSegments},
		{"fsync of the folder", disktest.Fault{Op: disktest.OpSyncDir, Pattern: "log"}, smallSegments},
	}
	for _, test := range cases {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			testFailingLog(t, test.fault, test.more)
		})
	}
}

func testFailingLog(t *testing.T, fault disktest.Fault, more settings) {
	ctx := servertest.Context(t)
	c := newCampaign(newServer(t, nil), 5)
	c.start(more)
	c.prepare(0)
	m := c.testServer
	late := newWriter(t, ctx, m)
	fault.Err = syscall.EIO
	c.load(ctx, func(<-chan struct{}) {
		c.awaitReplies(100) // the fault strikes under load
		m.fault.Inject(fault)
		select {
		case err := <-m.Server().Failed():
			if !errors.Is(err, syscall.EIO) || !errors.Is(err, txnlog.ErrFailed) {
				t.Errorf("the server ends because of %v; it should say that the log failed, and that it was an I/O error", err)
			}
		case <-ctx.Done():
			t.Error("the server goes on")
		}
		m.fault.Clear()
		late.mustNotWrite(ctx, t)
		m.cutPower(c.rng)
	})
	c.start(more)
	c.check(ctx)
	c.finish()
}

// mustNotWrite sends a write, and fails the test if it is acknowledged.
func (w *writer) mustNotWrite(ctx context.Context, t *testing.T) {
	ctx, cancel := context.WithTimeout(ctx, soon)
	defer cancel()
	if code, answered := w.try(ctx, 10); answered && code == messages.ErrOK {
		t.Error("a write was acknowledged after the log had failed")
	}
}

// TestFailingSnapshot makes snapshots fail: the server goes on, nothing is lost, and a later snapshot succeeds.
func TestFailingSnapshot(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	for _, op := range []disktest.Op{disktest.OpCreate, disktest.OpWrite, disktest.OpSync, disktest.OpRename} {
		t.Run(string(op), func(t *testing.T) {
			ctx := servertest.Context(t)
			fsys := disk.NewMemFS()
			m := startMemServer(t, fsys, settings{"snapCount": "10"})
			writer := newWriter(t, ctx, m)
			m.fault.Inject(disktest.Fault{Op: op, Pattern: "snapshot.*", Err: syscall.EIO})
			servertest.Eventually(t, "a snapshot is tried", func() bool {
				writer.write(t, ctx, 20)
				return m.fault.Failed() > 0
			})
			servertest.Eventually(t, "the folder of the snapshots has the first one alone", func() bool { return len(snapshotsOn(fsys)) == 1 })
			m.fault.Clear()
			servertest.Eventually(t, "a new snapshot is written", func() bool {
				writer.write(t, ctx, 20)
				return len(snapshotsOn(fsys)) > 1
			})
			select {
			case err := <-m.Server().Failed():
				t.Fatalf("the server ended: %v", err)
			default:
			}
			writer.compare(t, ctx, fsys.CrashClone(nil))
		})
	}
}

// snapshotsOn lists the snapshots that are finished.
func snapshotsOn(disk *disk.MemFS) (names []string) {
	for line := range strings.Lines(disktest.Files(disk)) {
		if name, _, _ := strings.Cut(line, " "); strings.Contains(name, "/snapshots/") && !strings.HasSuffix(name, ".tmp") {
			names = append(names, name)
		}
	}
	return names
}

// writer is one client that creates nodes one by one and knows which ones it created.
type writer struct {
	*modeltest.Session
	created []string
	names   int
}

func newWriter(t *testing.T, ctx context.Context, m *testServer) *writer {
	w := &writer{Session: m.newSession("writer", longTimeout)}
	if err := w.Connect(ctx, m.Address()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.Disconnect)
	return w
}

// try creates one node, and reports whether the request was answered.
func (w *writer) try(ctx context.Context, bytes int) (code messages.ErrCode, answered bool) {
	w.names++
	path := fmt.Sprintf("/w%d", w.names)
	replies, err := w.Call(ctx, modeltest.Create(path, make([]byte, bytes), client.Persistent))
	if err != nil {
		return 0, false
	}
	if replies[0].Err == messages.ErrOK {
		w.created = append(w.created, path)
	}
	return replies[0].Err, true
}

// list returns the children of the root.
func (w *writer) list(ctx context.Context) ([]string, error) {
	r, err := w.Do(ctx, modeltest.Read(messages.OpGetChildren2, messages.RootPath))
	return jute.DecodeChildrenReply(r.Decoder(), messages.OpGetChildren2).Children, err
}

// write creates nodes that must be created.
func (w *writer) write(t *testing.T, ctx context.Context, n int) {
	t.Helper()
	for range n {
		if code, ok := w.try(ctx, 10); !ok || code != messages.ErrOK {
			t.Fatalf("a write failed: %v, %v", code, ok)
		}
	}
}

// compare starts a server on a disk and looks whether exactly the acknowledged nodes are there.
func (w *writer) compare(t *testing.T, ctx context.Context, disk *disk.MemFS) {
	t.Helper()
	m := startMemServer(t, disk, nil)
	defer m.Stop()
	if err := w.Connect(ctx, m.Address()); err != nil {
		t.Fatal(err)
	}
	defer w.Disconnect()
	names, err := w.list(ctx)
	if err != nil {
		t.Fatal(err)
	}
	there := map[string]bool{}
	for _, name := range names {
		there["/"+name] = true
	}
	delete(there, "/zookeeper")
	for _, path := range w.created {
		if !there[path] {
			t.Errorf("%s was acknowledged and is missing", path)
		}
		delete(there, path)
	}
	if len(there) > 0 {
		t.Errorf("%d nodes are there that were refused: %v", len(there), there)
	}
}
