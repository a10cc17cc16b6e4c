package prep

import (
	"bytes"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// A processor whose tree stays empty decides every write like one whose tree has applied the transactions.
func TestTryAgreesWithValidation(t *testing.T) {
	o := stage.PrepOptions{Keeper: stage.NewKeeper(true), ExtendedTypes: true, MaxEphemerals: 3}
	for seed := range uint64(40) {
		d, requests := newKit(t, o), actortest.NewRequests(seed, 200).WithKeeper()
		empty, preview, assumed := tree.New(), New(o, actortest.Auth(t), 0, nil), 0
		for i := range 400 {
			r := messages.Request{Conn: 1, Session: kitSession, Identities: d.ids}
			r.Op, r.Body = requests.Next()
			if !r.Op.IsWrite() || r.Op == messages.OpPut || r.Op == messages.OpReconfig || r.Op == messages.OpCloseSession {
				continue
			}
			if i%50 == 0 {
				_ = d.code(messages.OpCloseSession, nil)
				d.apply()
				d.openSession(kitSession)
			}
			for ; assumed < len(d.all); assumed++ {
				preview.Assume(empty, &d.all[assumed])
			}
			_, _, _ = preview.Try(empty, &r) // it must leave no trace
			got, code, _ := preview.Try(empty, &r)
			want, rejection := d.validate(r)
			d.apply()
			if rejection != nil && code == rejection.Err {
				continue
			}
			if got == nil || want == nil || got.Header.Op != want.Header.Op || !sameBody(t, want, got.Body) {
				t.Fatalf("seed %d, %v: the trial gives %+v and %v, the validation %+v and %+v", seed, r.Op, got, code, want, rejection)
			}
		}
	}
}

// sameBody reports whether a transaction has the given body. The order of a recursive removal is not defined, so only its size counts.
func sameBody(t *testing.T, txn *messages.Proposal, body messages.TxnBody) bool {
	encoded, err := new(messages.TxnEncoder).Encode(&txn.Header, body)
	if err != nil {
		t.Fatal(err)
	}
	return bytes.Equal(encoded, txn.Encoded) || (tree.Operations(body) > 1 && len(encoded) == len(txn.Encoded))
}

func TestAssumeReportsAChangeOfAnEnforcedQuota(t *testing.T) {
	d := quotaKit(t, 5, 100)
	for _, enforced := range []bool{false, true} {
		empty, reliable := tree.New(), true
		preview := New(stage.PrepOptions{EnforceQuota: enforced}, actortest.Auth(t), 0, nil)
		for i := range d.all {
			reliable = preview.Assume(empty, &d.all[i]) && reliable
		}
		if reliable == enforced {
			t.Errorf("with EnforceQuota %t, Assume returns %t", enforced, reliable)
		}
	}
}
