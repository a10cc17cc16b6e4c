//go:build full

package modeltest

import (
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

func zxid(epoch, counter uint64) uint64 { return epoch<<32 | counter }

// logWith returns a disk whose log starts after a snapshot at the given zxid. Each epoch has its own segment if roll is true.
func logWith(t *testing.T, roll bool, snapshot uint64, zxids ...uint64) disk.FS {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	o := txnlog.Options{FS: disk.NewMemFS(), Dir: "/data/troupe/log", DatabaseID: 1, SegmentBytes: txnlog.MinSegmentBytes}
	must(o.FS.MkdirAll(o.Dir))
	log, _, err := txnlog.Open(o)
	must(err)
	must(log.StartAfter(snapshot))
	for _, z := range zxids {
		if roll && messages.Zxid(z).Counter() == 1 {
			must(log.Roll())
		}
		record, err := messages.EncodeTxn(&messages.TxnHeader{Zxid: messages.Zxid(z), Op: messages.OpDelete}, &messages.DeleteTxn{Path: "/a"})
		must(err)
		must(log.Append(z, record))
	}
	must(log.Close())
	return o.FS
}

func TestLogsFollowTheCommittedHistory(t *testing.T) {
	for _, roll := range []bool{false, true} {
		var logs Logs
		take := func(committed uint64, want ...uint64) {
			t.Helper()
			txns, err := logs.Take(messages.Zxid(committed))
			var got []uint64
			for _, txn := range txns {
				got = append(got, uint64(txn.Header.Zxid))
			}
			if !slices.Equal(got, want) || (err == nil) != (want != nil) {
				t.Errorf("up to %x: got %x and the error %v, want %x", committed, got, err, want)
			}
		}
		logs.Read("deposed", logWith(t, roll, 0, zxid(1, 1), zxid(1, 2), zxid(1, 3), zxid(1, 4), zxid(2, 1)), "/data")
		take(zxid(1, 1), zxid(1, 1))
		logs.Read("wiped", logWith(t, roll, zxid(3, 1), zxid(3, 2), zxid(4, 1), zxid(4, 2)), "/data")
		take(zxid(4, 1)) // no log has the start of epoch 3
		logs.Read("purged", logWith(t, roll, zxid(1, 2), zxid(1, 3), zxid(3, 1)), "/data")
		take(zxid(4, 1), zxid(1, 2), zxid(1, 3), zxid(3, 1), zxid(3, 2), zxid(4, 1))
		logs.Read("diverged", logWith(t, roll, zxid(3, 2), zxid(5, 1)), "/data")
		take(zxid(5, 1)) // it lacks a transaction that has been taken
	}
}
