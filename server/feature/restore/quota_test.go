package restore

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

func TestOnlyAGrowingStepExceedsAQuota(t *testing.T) {
	const quota = messages.QuotaPath + "/a"
	full := tree.New()
	for i, path := range []string{"/a", "/a/b", "/a/c", quota, quota + "/zookeeper_limits", quota + "/zookeeper_stats"} {
		txn := &messages.CreateTxn{Path: path, Data: []byte("countHardLimit=1"), ACL: messages.WorldACL(messages.PermAll)}
		if err := full.Apply(&messages.TxnHeader{Zxid: messages.Zxid(i + 1), Op: messages.OpCreate}, txn, &tree.Result{}); err != nil {
			t.Fatal(err)
		}
	}
	r := &restorer{growth: map[string]growth{}, exceeded: map[string]bool{}}
	r.Read = func(f func(*tree.Tree)) error {
		f(full)
		return nil
	}
	for _, nodes := range []int64{-1, 1} {
		r.grow("/a/b", nodes, 0)
		if r.exceeded["/a"] != (nodes > 0) {
			t.Errorf("after a step of %d nodes: %v", nodes, r.exceeded)
		}
	}
}
