package zab

import (
	"errors"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
)

// A learner compares the leader's transaction with its own transaction of the same zxid. If it has none, there is nothing to compare.
func TestLearnerComparesHistories(t *testing.T) {
	store, err := persistence.OpenStore(persistence.StoreOptions{FS: disk.NewMemFS(), DataDir: "/data", NewDatabaseID: 1})
	disktest.Must(t, err)
	state, err := store.Recover(func() int64 { return 0 }, nil)
	disktest.Must(t, err)
	h := messages.TxnHeader{Zxid: messages.MakeZxid(1, 1), Session: 7}
	body := &messages.CreateSessionTxn{Timeout: 1000, Password: make([]byte, messages.PasswordLength)}
	encoded, err := messages.EncodeTxn(&h, body)
	disktest.Must(t, err)
	disktest.Must(t, state.ApplyHistory([]messages.Proposal{{Header: h, Body: body, Encoded: encoded}}))
	disktest.Must(t, state.Log.Sync())
	same, ok, err := store.TxnSum(h.Zxid)
	disktest.Must(t, err)
	if !ok {
		t.Fatal("the log doesn't find its own transaction")
	}
	metrics := &engine.Metrics{}
	a := &learnerActor{env: &Environment{Self: link.Identity{ID: 2}, Store: store, Runtime: &engine.Runtime{Metrics: metrics}}, leader: 3}
	for _, c := range []struct {
		check  messages.HistoryCheck
		differ bool
	}{
		{messages.HistoryCheck{Zxid: h.Zxid, Sum: same}, false},
		{messages.HistoryCheck{Zxid: h.Zxid, Sum: same + 1}, true},
		{messages.HistoryCheck{Zxid: h.Zxid + 1, Sum: 5}, false},
		{messages.HistoryCheck{Zxid: 0, Sum: 5}, false},
	} {
		err := a.checkHistory(&c.check)
		if (err != nil) != c.differ || c.differ && !strings.Contains(err.Error(), "server 2 and its leader, server 3") {
			t.Errorf("%+v: %v", c.check, err)
		}
	}
	if n := metrics.OtherHistory.Load(); n != 1 {
		t.Errorf("%d different histories were counted, want 1", n)
	}
	disktest.Must(t, errors.Join(state.Log.Close(), store.Close()))
}
