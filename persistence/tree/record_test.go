package tree

import (
	"bytes"
	"math"
	"testing"

	"github.com/vmihailenco/msgpack/v5"
	"pgregory.net/rapid"

	"github.com/troupekeeper/troupe/messages"
)

// nodeByLibrary is a node's record as the library writes it.
func nodeByLibrary(t *rapid.T, r *NodeRecord) []byte {
	unless := func(v, usual any) any {
		if v == usual {
			return nil
		}
		return v
	}
	var b bytes.Buffer
	enc := msgpack.NewEncoder(&b)
	enc.UseCompactInts(true)
	err := enc.Encode([]any{
		r.Slot, r.Parent, string(r.Name), r.Data, r.Czxid, unless(r.Mzxid, r.Czxid), unless(r.Pzxid, r.Czxid),
		r.Ctime, unless(r.Mtime, r.Ctime), r.Version, r.Creates, r.Owner, r.ACL, r.Aversion,
	})
	if err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// TestNodeRecordRoundTrip also compares what is appended by hand with what the library writes.
func TestNodeRecordRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		zxid := rapid.Map(rapid.Uint64(), func(v uint64) messages.Zxid { return messages.Zxid(v) })
		r := NodeRecord{
			Slot: rapid.Uint32().Draw(t, "slot"), Parent: rapid.Uint32().Draw(t, "parent"),
			Name: rapid.SliceOf(rapid.Byte()).Draw(t, "name"), Data: rapid.SliceOf(rapid.Byte()).Draw(t, "data"),
			Czxid: zxid.Draw(t, "czxid"), Mzxid: zxid.Draw(t, "mzxid"), Pzxid: zxid.Draw(t, "pzxid"),
			Ctime: rapid.Int64().Draw(t, "ctime"), Mtime: rapid.Int64().Draw(t, "mtime"),
			Version: rapid.Int32().Draw(t, "version"), Creates: rapid.Int64Min(math.MinInt32).Draw(t, "creates"),
			Owner: messages.Owner(rapid.Uint64().Draw(t, "owner")), ACL: rapid.Uint32().Draw(t, "acl"),
			Aversion: rapid.Int32().Draw(t, "aversion"),
		}
		if rapid.Bool().Draw(t, "same") {
			r.Mzxid, r.Pzxid, r.Mtime, r.Data = r.Czxid, r.Czxid, r.Ctime, nil
		}
		encoded := r.encode(nil)
		if want := nodeByLibrary(t, &r); !bytes.Equal(encoded, want) {
			t.Fatalf("%+v is\n%x, the library writes\n%x", r, encoded, want)
		}
		back, err := DecodeRecord(KindNode, encoded)
		if err != nil {
			t.Fatal(err)
		}
		if got := back.(*NodeRecord); !bytes.Equal(got.encode(nil), encoded) || got.Ctime != r.Ctime || (got.Data == nil) != (r.Data == nil) ||
			got.Owner != r.Owner || got.Mtime != r.Mtime || got.Pzxid != r.Pzxid || got.Aversion != r.Aversion {
			t.Fatalf("%+v became %+v", r, got)
		}
	})
}
