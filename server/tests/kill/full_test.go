package kill

import (
	"context"
	"strconv"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/servertest"
)

// filler is a file of somebody else's that fills the disk.
const filler = "/filler"

// fill leaves so many bytes free.
func fill(t *testing.T, disk *disk.MemFS, free int64) {
	t.Helper()
	f, err := disk.Create(filler)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	now, err := disk.Free("/")
	if err != nil {
		t.Fatal(err)
	}
	if err := f.Preallocate(0, now-free); err != nil {
		t.Fatal(err)
	}
}

// untilFull writes until a write is refused; before that all must succeed.
func (w *writer) untilFull(t *testing.T, ctx context.Context, m *testServer) {
	t.Helper()
	servertest.Eventually(t, "writes are refused", func() bool {
		for range 1000 {
			code, ok := w.try(ctx, 1000)
			if !ok {
				stillAlive(t, m)
				t.Fatal("a write has no answer")
			}
			if code == messages.ErrNotReadOnly {
				return true
			}
			if code != messages.ErrOK {
				t.Fatalf("a write is refused with %v, should be %v", code, messages.ErrNotReadOnly)
			}
		}
		return false
	})
}

// readsAll makes sure that reads go on.
func (w *writer) readsAll(t *testing.T, ctx context.Context) {
	t.Helper()
	names, err := w.list(ctx)
	if err != nil || len(names) != len(w.created)+1 {
		t.Errorf("reads on a full disk: %d names, %v; should be %d", len(names), err, len(w.created)+1)
	}
}

// TestFullDisk takes the disk's space away: writes are refused, reads go on, nothing acknowledged is lost, and when
// there is room again writes are accepted without anybody's help.
func TestFullDisk(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	// The server keeps an eighth of so small a disk free, so all sizes scale together.
	unit := int64(sized(64<<10, 1<<20))
	large := strconv.FormatInt(8*unit>>10, 10)
	cases := []struct {
		name string
		free int64 // when the disk gets filled
		more settings
	}{
		{"segments of 64 KiB", 17 * unit, settings{"preAllocSize": "64"}},
		{"large segments", 17 * unit, settings{"preAllocSize": large}},
		{"less than what must stay free", unit, settings{"preAllocSize": "64"}},
		{"nothing at all", 0, settings{"preAllocSize": "64"}},
		{"snapshots are due", 0, settings{"preAllocSize": "64", "snapCount": "20"}},
		{"snapshots are due, large segments", 0, settings{"preAllocSize": large, "snapCount": "20"}},
	}
	for _, test := range cases {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			ctx := servertest.Context(t)
			disk := disk.NewMemFS()
			disk.Capacity = 64 * unit
			m := startMemServer(t, disk, test.more)
			w := newWriter(t, ctx, m)
			w.write(t, ctx, 5)
			fill(t, disk, test.free)
			w.untilFull(t, ctx, m)
			w.readsAll(t, ctx)
			for range 50 {
				if code, ok := w.try(ctx, 10); !ok || code != messages.ErrNotReadOnly {
					t.Fatalf("a write on a full disk: %v, %v", code, ok)
				}
			}
			stillAlive(t, m)
			w.Disconnect()
			m.Stop()
			m = restartFull(t, ctx, w, disk, test.more)
			if err := disk.Remove(filler); err != nil {
				t.Fatal(err)
			}
			servertest.Eventually(t, "there is room and writes are accepted", func() bool {
				code, ok := w.try(ctx, 10)
				return ok && code == messages.ErrOK
			})
			w.write(t, ctx, 300)
			stillAlive(t, m)
			w.Disconnect()
			w.compare(t, ctx, disk.CrashClone(nil))
		})
	}
}

// restartFull starts the server on the disk that is still full: it serves reads and refuses writes.
func restartFull(t *testing.T, ctx context.Context, w *writer, disk *disk.MemFS, more settings) *testServer {
	t.Helper()
	m := startMemServer(t, disk, more)
	if err := w.Connect(ctx, m.Address()); err != nil {
		t.Fatalf("resume the session on a full disk: %v", err)
	}
	w.readsAll(t, ctx)
	firstWrite(t, ctx, m)
	w.untilFull(t, ctx, m)
	stillAlive(t, m)
	return m
}

// firstWrite opens a session, which may well fail. A write that comes before the server has looked at the disk isn't
// refused, it waits for room; when this one is through, or the server has said that it refuses, no other has to wait.
func firstWrite(t *testing.T, ctx context.Context, m *testServer) {
	t.Helper()
	ctx, cancel := context.WithCancel(ctx)
	through := make(chan struct{})
	go func() {
		defer close(through)
		first := m.newSession("first", longTimeout)
		if first.Connect(ctx, m.Address()) == nil {
			first.Disconnect()
		}
	}()
	servertest.Eventually(t, "the first write is through, or the server refuses", func() bool {
		select {
		case <-through:
			return true
		default:
			return strings.Contains(m.Log(), "rejecting writes")
		}
	})
	cancel()
	<-through
}

func stillAlive(t *testing.T, m *testServer) {
	t.Helper()
	select {
	case err := <-m.Server().Failed():
		t.Fatalf("the server ended: %v", err)
	default:
	}
}
