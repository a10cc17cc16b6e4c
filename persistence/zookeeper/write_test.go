package zookeeper

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"hash/adler32"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/zookeeper/txn"
)

const session = messages.SessionID(0x100000000000001)

// sampleTree returns a tree with every kind of node. Its last zxid is 0x10000000a.
func sampleTree(t testing.TB) *tree.Tree {
	t.Helper()
	tr, zxid, out := tree.New(), messages.MakeZxid(1, 0), tree.Result{}
	do := func(body messages.TxnBody) {
		t.Helper()
		zxid++
		if err := tr.Apply(&messages.TxnHeader{Zxid: zxid, Time: 1000 + int64(zxid.Counter()), Session: session}, body, &out); err != nil {
			t.Fatal(err)
		}
	}
	create := func(path string, data []byte, owner messages.Owner, creates int64) {
		t.Helper()
		do(&messages.CreateTxn{Path: path, Data: data, ACL: messages.WorldACL(messages.PermAll), Owner: owner, ParentCreates: creates})
	}
	do(&messages.CreateSessionTxn{Timeout: 30_000, Password: txn.Password(session)})
	create("/a", []byte("data"), 0, 1)
	create("/a/ephemeral", nil, messages.SessionOwner(session), 1)
	create("/container", []byte{}, messages.ContainerOwner, 2)
	create("/ttl", []byte{}, messages.TTLOwner(60_000), 3)
	create("/a/orphan", []byte{}, messages.SessionOwner(session+1), 2)
	do(&messages.SetACLTxn{Path: "/a", ACL: messages.WorldACL(messages.PermRead), Version: 1})
	do(&messages.SetDataTxn{Path: messages.ConfigPath, Data: []byte("server.1=members of Troupe"), Version: 1})
	create(messages.RecoveryPath, []byte("{}"), 0, 1)
	do(&messages.SetDataTxn{Path: "/a", Data: []byte("more"), Version: 1})
	return tr
}

func written(t testing.TB, tr *tree.Tree, o WriteOptions) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := WriteSnapshot(&b, tr, o); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// TestEachByte compares the output with a snapshot assembled from the format description.
func TestEachByte(t *testing.T) {
	text := func(s string) string { return fmt.Sprintf("%08x%x", len(s), s) }
	zeros := func(n int) string { return strings.Repeat("00", n) }
	open, readOnly := "ffffffffffffffff", "0000000000000002"
	want := strings.Join([]string{
		"5a4b534e", "00000002", "ffffffffffffffff",
		"00000000", // sessions
		"00000001", readOnly, "00000001", "00000001", text("world"), text("anyone"),
		text(""), text(""), open, zeros(60),
		text("/zookeeper"), text(""), open, zeros(60),
		text("/zookeeper/quota"), text(""), open, zeros(60),
		text("/zookeeper/config"), text(""), readOnly, zeros(40), "ffffffff", zeros(16),
		text("/"),
	}, "")
	plain, err := hex.DecodeString(want)
	if err != nil {
		t.Fatal(err)
	}
	want += fmt.Sprintf("%016x", adler32.Checksum(plain)) + text("/")
	if got := hex.EncodeToString(written(t, tree.New(), WriteOptions{})); got != want {
		t.Errorf("a new tree is written as\n%s, want\n%s", got, want)
	}
}

func TestReport(t *testing.T) {
	var r Report
	written(t, sampleTree(t), WriteOptions{Report: &r})
	if r.Zxid != messages.MakeZxid(1, 10) || r.Nodes != 8 || r.Ephemerals != 1 || r.Sessions != 1 || r.Strangers != 0 ||
		r.Containers.Count != 1 || r.TTL.Count != 1 || r.TTL.First[0] != "/ttl" || r.Orphans.Count != 1 || r.Large.Count != 0 {
		t.Errorf("the report is %+v", r)
	}
}

func TestOwnersThatTheReleaseDoesNotKnow(t *testing.T) {
	ttl, container := []byte{0xff, 0, 0, 0, 0, 0, 0xea, 0x60}, []byte{0x80, 0, 0, 0, 0, 0, 0, 0}
	for release, want := range map[Release]bool{0: true, Release34: false, 5: true, Release39: true} {
		b := written(t, sampleTree(t), WriteOptions{Release: release})
		if bytes.Contains(b, ttl) != want || bytes.Contains(b, container) != want {
			t.Errorf("%v: the owners of the container and the TTL node are there: %v", release, !want)
		}
		if bytes.Contains(b, []byte("members of Troupe")) || bytes.Contains(b, []byte("recovery")) {
			t.Errorf("%v: the snapshot names Troupe's members", release)
		}
	}
}

func TestReportListsEncodedSubtrees(t *testing.T) {
	tr, acl := tree.New(), []messages.ACL{{Perms: messages.PermAll, ID: messages.UserStore()}}
	for i, node := range [][2]string{{"", ""}, {"/hex", "/a\n/b c\n"}, {"/retired", ""}} {
		create := &messages.CreateTxn{Path: messages.CodecsPath + node[0], Data: []byte(node[1]), ACL: acl, ParentCreates: int64(i + 1)}
		if err := tr.Apply(&messages.TxnHeader{Zxid: messages.Zxid(i + 1)}, create, &tree.Result{}); err != nil {
			t.Fatal(err)
		}
	}
	var r Report
	written(t, tr, WriteOptions{Report: &r})
	if got := strings.Join(r.Encoded.First, ","); got != "/a,/b c" {
		t.Errorf("the encoded subtrees are %q", got)
	}
}
