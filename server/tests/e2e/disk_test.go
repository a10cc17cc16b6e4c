package e2e_test

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestDiskHangs: while the disk hangs, pings and the reads of others are answered, sessions live, and the write and the
// reads behind it wait. When it goes on, all of them are answered in order.
func TestDiskHangs(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	ctx := servertest.Context(t)
	s := servertest.Start(t, servertest.Options{Faults: true}).Members[0]
	address := s.Address()
	other := servertest.Connect(t, address, func(o *client.Options) { o.Timeout = shortTimeout })
	if _, err := other.Create(ctx, "/n", []byte("old"), client.Persistent); err != nil {
		t.Fatal(err)
	}
	w := servertest.SessionWire(t, address, servertest.Timeout)
	s.Disk().Hang()
	w.Send(jutetest.Request(1, messages.OpSetData, (&jute.SetDataRequest{Path: "/n", Data: []byte("new"), Version: -1}).Append(nil)))
	servertest.Eventually(t, "the fsync of a write hangs", s.Disk().Hung)
	w.Send(jutetest.Request(2, messages.OpGetData, (&jute.PathWatch{Path: []byte("/n")}).Append(nil)))

	ping := jutetest.Ping()
	pause := time.NewTicker(shortTimeout / 25)
	defer pause.Stop()
	for range 30 { // longer than the other session's timeout
		w.Send(ping)
		if r, err := w.Next(); err != nil || r.Xid != messages.XidPing {
			t.Fatalf("while the disk hangs, the client received %+v, %v", r, err)
		}
		if data, _, err := other.Get(ctx, "/n"); err != nil || string(data) != "old" {
			t.Fatalf("another client's read while the disk hangs: %q %v", data, err)
		}
		<-pause.C
	}
	s.Disk().Release()
	for xid := int32(1); xid <= 2; xid++ {
		if h, err := w.Reply(xid); err != nil || h.Err != messages.ErrOK {
			t.Errorf("request %d after the disk went on: %+v %v", xid, h, err)
		}
	}
	if data, _, err := other.Get(ctx, "/n"); err != nil || string(data) != "new" {
		t.Errorf("after the disk went on: %q %v", data, err)
	}
	if err := other.Err(); err != nil {
		t.Errorf("the other session ended: %v", err)
	}
}

// TestDiskFails: after a failed sync nobody hears of the write, and the server says why it can't go on.
func TestDiskFails(t *testing.T) {
	t.Parallel()
	fsys := disktest.NewFaultFS(disk.NewMemFS())
	s := standaloneOn(t, fsys)
	c := s.Connect()
	if _, err := c.Create(servertest.Context(t), "/n", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	broken := errors.New("the disk is broken")
	fsys.Inject(disktest.Fault{Op: disktest.OpSync, Pattern: "*", Err: broken})
	call := c.Send(messages.OpSetData, &jute.SetDataRequest{Path: "/n", Data: []byte("x"), Version: -1})
	if err := servertest.Receive(t, "the server's end", s.Server().Failed()); !errors.Is(err, broken) {
		t.Errorf("the server failed with %v", err)
	}
	select {
	case <-call.Done:
		if call.Err == nil {
			t.Error("a write whose sync failed was acknowledged")
		}
	default:
	}
	s.Stop()
}

// smallFS is a disk that tells how much room it has left.
type smallFS struct {
	disk.FS
	free atomic.Int64
}

func (f *smallFS) Free(string) (int64, error) { return f.free.Load(), nil }

// TestDiskFull: writes are refused, reads and pings go on, sessions can be closed; and writes go on when there is room.
func TestDiskFull(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	ctx := servertest.Context(t)
	fsys := &smallFS{FS: disk.NewMemFS()}
	fsys.free.Store(1 << 40)
	s := standaloneOn(t, fsys, "snapCount=1000000", "preAllocSize=8192")
	c, closing := s.Connect(), s.Connect()
	if _, err := c.Create(ctx, "/n", []byte("x"), client.Persistent); err != nil {
		t.Fatal(err)
	}
	fsys.free.Store(0)
	large := make([]byte, 100<<10)
	servertest.Eventually(t, "a refusal by the full disk", func() bool {
		_, err := c.Set(ctx, "/n", large, -1)
		if err != nil && code(err) != messages.ErrNotReadOnly {
			t.Fatalf("a write to a full disk: %v", err)
		}
		return err != nil
	})
	if data, _, err := c.Get(ctx, "/n"); err != nil || len(data) != len(large) {
		t.Errorf("a read from a server with a full disk: %d bytes, %v", len(data), err)
	}
	if err := closing.CloseSession(ctx); err != nil {
		t.Errorf("the end of a session on a full disk: %v", err)
	}
	fsys.free.Store(1 << 40)
	servertest.Eventually(t, "writes when there is room again", func() bool {
		_, err := c.Set(ctx, "/n", []byte("y"), -1)
		return err == nil
	})
}
