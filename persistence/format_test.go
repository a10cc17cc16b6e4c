package persistence_test

import (
	"encoding/hex"
	"errors"
	"io"
	"os"
	"path"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// Contents of the example files in FORMAT.md.
const (
	exampleDir      = "/data/troupe"
	exampleLog      = "log/log.0000000100000001"
	exampleSnapshot = "snapshots/snapshot.0000000100000002"
	exampleTime     = 1800000000000
	exampleSession  = 0x100019af0c40000
	examplePassword = "0123456789abcdef"
	exampleMembers  = "server.1=zk1:2888:3888;2181\nserver.2=zk2:2888:3888;2181\nserver.3=zk3:2888:3888;2181\n"
	exampleAdded    = "server.4=zk4:2888:3888:observer\nversion=100000004\n"
)

func exampleTxns(t *testing.T) []messages.Proposal {
	t.Helper()
	txns := []messages.Proposal{
		{Header: messages.TxnHeader{Op: messages.OpCreateSession},
			Body: &messages.CreateSessionTxn{Timeout: 30000, Password: []byte(examplePassword)}},
		{Header: messages.TxnHeader{Op: messages.OpCreate},
			Body: &messages.CreateTxn{Path: "/motd", Data: []byte("hello"), ACL: messages.WorldACL(messages.PermAll), ParentCreates: 1}},
		{Header: messages.TxnHeader{Op: messages.OpSetData}, Body: &messages.SetDataTxn{Path: "/motd", Data: []byte("hi"), Version: 1}},
	}
	for i := range txns {
		h := &txns[i].Header
		h.Zxid, h.Xid = messages.MakeZxid(1, uint32(i+1)), int32(i)
		h.Session, h.Time = exampleSession, exampleTime+int64(i)*1000
		var err error
		txns[i].Encoded, err = messages.EncodeTxn(h, txns[i].Body)
		disktest.Must(t, err)
	}
	return txns
}

func exampleMemberships(t *testing.T) persistence.Memberships {
	t.Helper()
	configured, err := messages.ParseMembership(exampleMembers)
	disktest.Must(t, err)
	current, err := messages.ParseMembership(exampleMembers + exampleAdded)
	disktest.Must(t, err)
	return persistence.Memberships{Configured: configured, Current: current}
}

// documentedFiles returns the contents of the code blocks in FORMAT.md that have a file name after the language tag. Each line of a hex
// block has an offset, the bytes at that offset and a description.
func documentedFiles(t *testing.T) map[string][]byte {
	t.Helper()
	text, err := os.ReadFile("FORMAT.md")
	disktest.Must(t, err)
	files := map[string][]byte{}
	language, name := "", ""
	for number, line := range strings.Split(string(text), "\n") {
		switch info, fence := strings.CutPrefix(line, "```"); {
		case fence:
			language, name, _ = strings.Cut(info, " ")
		case name == "":
		case language == "text":
			files[name] = append(files[name], line+"\n"...)
		default:
			fields := strings.Fields(line)
			if len(fields) < 3 || fields[0] != strconv.Itoa(len(files[name])) {
				t.Fatalf("FORMAT.md:%d: byte %d of %s, what is there and its meaning belong here", number+1, len(files[name]), name)
			}
			b, err := hex.DecodeString(fields[1])
			disktest.Must(t, err)
			files[name] = append(files[name], b...)
		}
	}
	return files
}

var exampleFollowing = persistence.Following{State: persistence.FollowingOver, Epoch: 1, Zxid: messages.MakeZxid(1, 3)}

func openExample(t *testing.T, fsys disk.FS) (*persistence.Store, *persistence.Recovered) {
	t.Helper()
	s, err := persistence.OpenStore(persistence.StoreOptions{
		FS: fsys, DataDir: path.Dir(exampleDir), NewDatabaseID: disktest.DatabaseID, SegmentBytes: txnlog.MinSegmentBytes,
		Notice: func(text string) { t.Error(text) },
	})
	disktest.Must(t, err)
	r, err := s.Recover(func() int64 { return 0 }, nil)
	disktest.Must(t, err)
	return s, r
}

// TestFormatIsWritten writes the example data and compares the resulting files with FORMAT.md, byte for byte.
func TestFormatIsWritten(t *testing.T) {
	fsys := disk.NewMemFS()
	s, r := openExample(t, fsys)
	for i, txn := range exampleTxns(t) {
		disktest.Must(t, r.ApplyHistory([]messages.Proposal{txn}))
		disktest.Must(t, r.Log.Sync())
		if i == 1 {
			disktest.Must(t, s.WriteSnapshot(r.Tree))
		}
	}
	disktest.Must(t, r.Log.Close())
	disktest.Must(t, s.SetEpoch(persistence.AcceptedEpochFile, 1))
	disktest.Must(t, s.SetMembership(exampleMemberships(t)))
	disktest.Must(t, s.SetFollowing(exampleFollowing))
	documented := documentedFiles(t)
	head := backup.AppendHead(nil, backup.Info{
		Zxid: messages.MakeZxid(1, 2), Time: time.UnixMilli(exampleTime + 1500), Release: "0.1.0", Nodes: 5, Sessions: 1, DataSize: 54,
	})
	if got := documented["backup"]; !slices.Equal(got, head) {
		t.Errorf("the head of a backup differs from FORMAT.md; it is\n%x\n%x", head, got)
	}
	for _, name := range []string{"format", "acceptedEpoch", "endOfLog", "membership", "following", exampleLog, exampleSnapshot} {
		written, err := disk.ReadSmallFile(fsys, path.Join(exampleDir, name), 1<<20)
		disktest.Must(t, err)
		if got := documented[name]; !slices.Equal(got, written) {
			at := 0
			for at < min(len(got), len(written)) && got[at] == written[at] {
				at++
			}
			t.Errorf("%s differs from FORMAT.md at byte %d; it is\n%x\n%q", name, at, written, written)
		}
	}
}

// TestFormatIsRead builds a data directory from the example files in FORMAT.md and recovers from it.
func TestFormatIsRead(t *testing.T) {
	fsys := disk.NewMemFS()
	for name, b := range documentedFiles(t) {
		file := path.Join(exampleDir, name)
		disktest.Must(t, disk.MkdirDurable(fsys, path.Dir(file)))
		disktest.Must(t, disk.WriteFileAtomic(fsys, file, b))
	}
	checkExampleLog(t, fsys)
	checkExampleSnapshot(t, fsys)

	s, r := openExample(t, fsys)
	if r.SnapshotZxid != messages.MakeZxid(1, 2) || r.Replayed != 1 {
		t.Errorf("recovered from the snapshot of %v and %d transactions", r.SnapshotZxid, r.Replayed)
	}
	n, ok := r.Tree.LookupString("/motd")
	if !ok || string(n.Data()) != "hi" || n.Version() != 1 || n.Mzxid() != messages.MakeZxid(1, 3) {
		t.Errorf("/motd is there: %v; %+v", ok, n.Stat())
	}
	if epoch, err := s.Epoch(persistence.AcceptedEpochFile); err != nil || epoch != 1 {
		t.Errorf("accepted epoch %d, %v", epoch, err)
	}
	if m, ok, err := s.Membership(); err != nil || !ok || !reflect.DeepEqual(m, exampleMemberships(t)) {
		t.Errorf("membership %+v, %v, %v", m, ok, err)
	}
	if f, err := s.Following(); err != nil || f != exampleFollowing {
		t.Errorf("following %+v, %v", f, err)
	}
}

func checkExampleLog(t *testing.T, fsys disk.FS) {
	t.Helper()
	r, err := txnlog.OpenReader(txnlog.ReaderOptions{FS: fsys, Dir: path.Join(exampleDir, "log"), DatabaseID: disktest.DatabaseID})
	disktest.Must(t, err)
	defer r.Close()
	for _, want := range exampleTxns(t) {
		rec, err := r.Next()
		disktest.Must(t, err)
		h, body, err := messages.DecodeTxn(rec.Body)
		if err != nil || h != want.Header || !reflect.DeepEqual(body, want.Body) {
			t.Errorf("transaction %+v %+v, %v", h, body, err)
		}
	}
	if _, err := r.Next(); !errors.Is(err, io.EOF) || len(r.Notices()) > 0 {
		t.Errorf("behind the last transaction: %v, %v", err, r.Notices())
	}
}

func checkExampleSnapshot(t *testing.T, fsys disk.FS) {
	t.Helper()
	r, err := snapshot.Open(fsys, path.Join(exampleDir, exampleSnapshot), disktest.DatabaseID)
	disktest.Must(t, err)
	defer r.Close()
	kinds := ""
	for {
		kind, record, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		disktest.Must(t, err)
		kinds += strconv.Itoa(int(kind))
		got, err := tree.DecodeRecord(kind, record)
		disktest.Must(t, err)
		zxid := messages.MakeZxid(1, 2)
		want := &tree.NodeRecord{Slot: 4, Name: []byte("motd"), Data: []byte("hello"), Czxid: zxid, Mzxid: zxid, Pzxid: zxid,
			Ctime: exampleTime + 1000, Mtime: exampleTime + 1000}
		if n, ok := got.(*tree.NodeRecord); ok && n.Slot == want.Slot && !reflect.DeepEqual(n, want) {
			t.Errorf("the node is %+v", n)
		}
	}
	if kinds != "1223444445" {
		t.Errorf("the records are of the kinds %s", kinds)
	}
}
