package persistence

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// endedRole returns a store whose role has ended after KeepLog. Its tree has 5 transactions, and its log has two more, which were not
// synced before.
func endedRole(t *testing.T) (*life, *Store, *Recovered, *disk.MemFS) {
	m := disk.NewMemFS()
	l := newLife(1, disktest.NewFaultFS(m))
	s, r, err := l.open()
	disktest.Must(t, err)
	disktest.Must(t, l.run(s, r, 5))
	for zxid := messages.Zxid(6); zxid <= 7; zxid++ {
		encoded, err := messages.EncodeTxn(&messages.TxnHeader{Zxid: zxid, Session: 77}, l.invent())
		disktest.Must(t, err)
		disktest.Must(t, r.Log.Append(uint64(zxid), encoded))
	}
	l.o.FS.(*disktest.FaultFS).TakeTrace()
	s.KeepLog()
	disktest.Must(t, s.Guard(r.Log).Release())
	return l, s, r, m
}

func TestResumeWithAKeptLogNeedsOneFsync(t *testing.T) {
	l, s, r, m := endedRole(t)
	next, err := s.Resume(r.Tree, clock(), nil)
	disktest.Must(t, err)
	if got := fsyncs(l.o.FS.(*disktest.FaultFS)); len(got) != 1 || next.Tree.LastZxid() != 7 || len(l.notices) > 0 {
		t.Errorf("fsyncs %q, tree at %v, notices %q", got, next.Tree.LastZxid(), l.notices)
	}
	for range 2 { // the history that the member votes with is durable, and so are the records of the next role
		_, after, err := newLife(1, m.CrashClone(nil)).open()
		disktest.Must(t, err)
		if after.Tree.LastZxid() != next.Tree.LastZxid() || after.Tree.Digest() != next.Tree.Digest() {
			t.Errorf("a power failure leaves the tree at %v, want the one at %v", after.Tree.LastZxid(), next.Tree.LastZxid())
		}
		disktest.Must(t, l.run(s, next, 3))
	}
	disktest.Must(t, s.Guard(next.Log).Release())
	if err := next.Log.Sync(); err != txnlog.ErrClosed {
		t.Errorf("Release without KeepLog has left the log open: %v", err)
	}
}

func TestAKeptLogIsClosedUnlessItIsReused(t *testing.T) {
	resume := func(s *Store, r *Recovered) error {
		_, err := s.Resume(r.Tree, clock(), nil)
		return err
	}
	for name, next := range map[string]func(*Store, *Recovered, *disk.MemFS) error{
		"shutdown": func(s *Store, _ *Recovered, _ *disk.MemFS) error { return s.Close() },
		"recovery": func(s *Store, _ *Recovered, _ *disk.MemFS) error {
			_, err := s.Recover(clock(), nil)
			return err
		},
		"little space": func(s *Store, r *Recovered, m *disk.MemFS) error {
			m.Capacity = 2 * txnlog.MinSegmentBytes
			return resume(s, r)
		},
	} {
		t.Run(name, func(t *testing.T) {
			_, s, r, m := endedRole(t)
			disktest.Must(t, next(s, r, m))
			if err := r.Log.Sync(); err != txnlog.ErrClosed {
				t.Errorf("the log is still open: %v", err)
			}
		})
	}
}
