package persistence

import (
	"errors"
	"fmt"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Replay counts and reports the operations of multis, builds the same tree as Apply, and treats an inconsistent multi as damage.
func TestReplayOfMultis(t *testing.T) {
	const multis, creates = 40, 1000
	s, r, err := newLife(1, disk.NewMemFS()).open()
	disktest.Must(t, err)
	h := messages.TxnHeader{Op: messages.OpMulti}
	logMulti := func(bodies ...messages.TxnBody) error {
		m := &messages.MultiTxn{Ops: []messages.MultiOp{{Op: messages.OpCheck}}}
		for _, body := range bodies {
			m.Ops = append(m.Ops, messages.MultiOp{Body: body})
		}
		h.Zxid++
		encoded, err := messages.EncodeTxn(&h, m)
		disktest.Must(t, err)
		disktest.Must(t, r.Log.Append(uint64(h.Zxid), encoded))
		return r.Tree.Apply(&h, m, new(tree.Result))
	}
	for i := range multis {
		dir := fmt.Sprintf("/d%d", i)
		bodies := []messages.TxnBody{&messages.CreateTxn{Path: dir}}
		for j := range creates {
			bodies = append(bodies, &messages.CreateTxn{Path: fmt.Sprintf("%s/%d", dir, j)})
		}
		old := fmt.Sprintf("/d%d/7", i/2) // its hint becomes outdated within the multi
		bodies = append(bodies, &messages.DeleteTxn{Path: old}, &messages.CreateTxn{Path: old}, &messages.SetDataTxn{Path: old, Version: 1})
		disktest.Must(t, logMulti(bodies...))
	}
	disktest.Must(t, r.Log.Close())
	digest, reports := r.Tree.Digest(), int64(0)
	r, err = s.Recover(clock(), func(p Progress) {
		if p.Phase == "log" {
			reports++
		}
	})
	disktest.Must(t, err)
	if r.Replayed != multis || r.Operations != multis*(creates+4) || reports != r.Operations/progressEvery || r.Tree.Digest() != digest {
		t.Errorf("%d transactions, %d operations, %d reports, digest %x, want %x", r.Replayed, r.Operations, reports, r.Tree.Digest(), digest)
	}

	if err := logMulti(&messages.CreateTxn{Path: "/new"}, &messages.DeleteTxn{Path: "/d0"}); !errors.Is(err, tree.ErrBroken) {
		t.Fatalf("deleting a node with children: %v", err)
	}
	disktest.Must(t, r.Log.Close())
	if _, err := s.Recover(clock(), nil); !errors.As(err, new(*disk.DamageError)) {
		t.Errorf("recovery with an inconsistent multi: %v, want damage", err)
	}
}
