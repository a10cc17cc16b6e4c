package tree

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// Digests returns the newest digest first, followed by the digest of every 128th transaction. About the last thousand are kept.
func TestDigestsOfEarlierTransactions(t *testing.T) {
	tr, at := New(), map[messages.Zxid]uint64{}
	var out Result
	for z := messages.Zxid(1); z <= (digestsKept+9)*digestInterval+5; z++ {
		body := &messages.SetDataTxn{Path: messages.RootPath, Data: []byte{byte(z), byte(z >> 8)}, Version: int32(z)}
		if err := tr.Apply(&messages.TxnHeader{Zxid: z, Op: messages.OpSetData}, body, &out); err != nil {
			t.Fatal(err)
		}
		at[z] = tr.Digest()
		if z < 3*digestInterval && len(tr.Digests()) != 1+int(z-1)/digestInterval {
			t.Fatalf("at %v there are %d digests", z, len(tr.Digests()))
		}
	}
	list := tr.Digests()
	if len(list) != digestsKept+1 || list[0].Zxid != tr.LastZxid() {
		t.Fatalf("%d digests, the first one is of %v", len(list), list[0].Zxid)
	}
	for i, d := range list {
		if i > 0 && d.Zxid != messages.Zxid(digestsKept+10-i)*digestInterval || d.Digest != at[d.Zxid] {
			t.Fatalf("digest %d is %+v, was %x", i, d, at[d.Zxid])
		}
	}
}
