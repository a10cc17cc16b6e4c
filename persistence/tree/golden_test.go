package tree

import (
	"bytes"
	"encoding/hex"
	"flag"
	"fmt"
	"math"
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

var update = flag.Bool("update", false, "write "+goldenFile+" if it is not there")

const goldenFile = "testdata/records.txt"

// goldenRecords returns records on both sides of every size boundary in the encoding of numbers, strings, buffers and lists.
func goldenRecords() (all []interface{ encode([]byte) []byte }) {
	long := bytes.Repeat([]byte{'n'}, 300)
	acl := messages.ACL{Perms: messages.PermAll, ID: messages.Identity{Scheme: "digest", ID: "super:x"}}
	acls := []messages.ACL{acl, {Perms: -1}, {Perms: math.MinInt32, ID: messages.Identity{ID: string(long)}}}
	for len(acls) < 16 {
		acls = append(acls, acl)
	}
	all = append(all, &NodeRecord{Name: []byte{}}, &NodeRecord{Name: []byte{}, Data: []byte{}},
		&ACLRecord{List: []messages.ACL{}}, &ACLRecord{ID: 7, List: acls[:15]},
		&ACLRecord{ID: math.MaxUint32, List: acls}, &SessionRecord{}, &SessionRecord{ID: -1, Timeout: -1, Password: []byte{}})
	for _, shift := range []int{0, 4, 5, 7, 8, 15, 16, 31, 32, 63} {
		for _, v := range []uint64{1<<shift - 1, 1 << shift} {
			n := min(int(v&math.MaxInt32), len(long))
			small := uint32(v)
			all = append(all,
				&HeaderRecord{Zxid: messages.Zxid(v), Nodes: uint64(small), Sessions: uint64(small), ACLs: uint64(small)},
				&SessionRecord{ID: messages.SessionID(-v), Timeout: int32(small), Password: long[:n]},
				&NodeRecord{
					Slot: small, Parent: small / 2, Name: long[:n/2], Data: long[:n], Czxid: 3, Mzxid: messages.Zxid(v), Pzxid: 3,
					Ctime: int64(v), Mtime: -int64(v), Version: int32(small), Creates: int64(-int32(small)), Owner: messages.Owner(v),
					ACL: small, Aversion: 1,
				},
				&EndRecord{Nodes: uint64(small), Digest: v})
		}
	}
	return all
}

// TestRecordsNeverChange compares encoded records with a golden file and decodes that file, because snapshots must stay readable across
// releases.
func TestRecordsNeverChange(t *testing.T) {
	kinds := map[string]byte{"HeaderRecord": KindHeader, "ACLRecord": KindACL, "SessionRecord": KindSession, "NodeRecord": KindNode,
		"EndRecord": KindEnd}
	var now []string
	for _, r := range goldenRecords() {
		now = append(now, fmt.Sprintf("%s %x", reflect.TypeOf(r).Elem().Name(), r.encode(nil)))
	}
	text, err := os.ReadFile(goldenFile)
	if os.IsNotExist(err) && *update {
		text = []byte(strings.Join(now, "\n") + "\n")
		err = os.WriteFile(goldenFile, text, 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	recorded := strings.Split(strings.TrimSpace(string(text)), "\n")
	if len(recorded) != len(now) {
		t.Fatalf("%d records are made, %d are recorded", len(now), len(recorded))
	}
	for i, want := range recorded {
		if now[i] != want {
			t.Errorf("record %d is\n%s, recorded is\n%s", i, now[i], want)
		}
		name, hexed, _ := strings.Cut(want, " ")
		record, err := hex.DecodeString(hexed)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := DecodeRecord(kinds[name], record); err != nil || !reflect.DeepEqual(got, goldenRecords()[i]) {
			t.Errorf("%s reads as %+v, %v", want, got, err)
		}
	}
}
