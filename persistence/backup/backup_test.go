package backup_test

import (
	"bytes"
	"errors"
	"io"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/tree"
)

const (
	backupDir = "/backups"
	file      = backupDir + "/monday"
)

// sampleTree returns a tree with a session, an ephemeral node and a persistent node.
func sampleTree(t *testing.T) *tree.Tree {
	t.Helper()
	tr := tree.New()
	open := messages.WorldACL(messages.PermAll)
	for i, body := range []messages.TxnBody{
		&messages.CreateSessionTxn{Timeout: 30000, Password: []byte("0123456789abcdef")},
		&messages.CreateTxn{Path: "/app", Data: []byte("v1"), ACL: open, ParentCreates: 1},
		&messages.CreateTxn{Path: "/app/lock", ACL: open, Owner: messages.Owner(5), ParentCreates: 1},
	} {
		h := messages.TxnHeader{Zxid: messages.MakeZxid(1, uint32(i+1)), Session: 5, Time: int64(i)}
		disktest.Must(t, tr.Apply(&h, body, &tree.Result{}))
	}
	return tr
}

func infoOf(t *tree.Tree) backup.Info {
	return backup.Of(t.Summary(), time.UnixMilli(1800000000123), "0.1.0", "server.1=a:1:2:participant;0.0.0.0:2181\nversion=0")
}

func save(t *testing.T, fsys disk.FS) (*tree.Tree, backup.Info) {
	t.Helper()
	tr := sampleTree(t)
	info, err := backup.SaveTree(fsys, file, tr, disktest.DatabaseID, infoOf(tr))
	disktest.Must(t, err)
	return tr, info
}

func TestTreeComesBack(t *testing.T) {
	fsys := disktest.New(t, backupDir)
	want, saved := save(t, fsys)
	got, info, err := backup.LoadTree(fsys, file, nil)
	disktest.Must(t, err)
	if got.Digest() != want.Digest() || got.LastZxid() != want.LastZxid() {
		t.Error("another tree came back")
	}
	expected := infoOf(want)
	expected.FileBytes = saved.FileBytes
	if info != expected || saved != expected || info.Nodes != 6 || info.Ephemerals != 1 || info.Sessions != 1 {
		t.Errorf("info %+v, saved %+v, want %+v", info, saved, expected)
	}
}

// TestStreamIsSaved streams a snapshot file as a server does, and saves the stream as a backup.
func TestStreamIsSaved(t *testing.T) {
	fsys := disktest.New(t, backupDir)
	tr := sampleTree(t)
	w, err := snapshot.Create(snapshot.Options{FS: fsys, Dir: backupDir, DatabaseID: disktest.DatabaseID, Zxid: uint64(tr.LastZxid())})
	disktest.Must(t, err)
	image := tr.BeginSnapshot()
	_, err = image.Next(w.Append, 1000)
	disktest.Must(t, err)
	written, err := w.Commit()
	disktest.Must(t, err)
	f, err := fsys.Open(written.Path)
	disktest.Must(t, err)
	defer f.Close()
	var stream bytes.Buffer
	about := backup.Of(image.Summary(), time.UnixMilli(5), "0.1.0", "")
	disktest.Must(t, backup.CopySnapshot(&stream, f, about))
	if size := backup.Size(written.FileBytes, about); size != int64(stream.Len()) {
		t.Errorf("%d bytes announced, %d written", size, stream.Len())
	}

	whole := stream.Bytes()
	broken := errors.New("the connection broke")
	for _, part := range []int{0, 10, 70, len(whole) - 1} {
		for _, end := range []error{io.EOF, broken} {
			_, err := backup.Save(fsys, file, io.MultiReader(bytes.NewReader(whole[:part]), failing{end}), nil)
			if err == nil || end == broken && !errors.Is(err, broken) { //nolint:errorlint // the very value of the table
				t.Errorf("%d of %d bytes, then %v: %v", part, len(whole), end, err)
			}
		}
	}
	names, err := fsys.ReadDir(backupDir)
	disktest.Must(t, err)
	if len(names) != 1 {
		t.Errorf("broken streams have left %v", names)
	}
	info, err := backup.Save(fsys, file, bytes.NewReader(whole), nil)
	if err != nil || info.Zxid != tr.LastZxid() || info.FileBytes != int64(len(whole)) {
		t.Errorf("saved %+v, %v", info, err)
	}
}

type failing struct{ err error }

func (f failing) Read([]byte) (int, error) { return 0, f.err }

// TestDamageIsFoundEverywhere flips one bit in each byte of a backup in turn, and expects every flip to be detected.
func TestDamageIsFoundEverywhere(t *testing.T) {
	fsys := disktest.New(t, backupDir)
	_, info := save(t, fsys)
	for at := range info.FileBytes {
		bit := byte(1) << (at % 8)
		disktest.Flip(t, fsys, file, at, bit)
		_, err := backup.Verify(fsys, file)
		var damage *disk.DamageError
		if at < 8 && err != nil { // the file is no longer recognized as a backup
			err = &disk.DamageError{File: file}
		}
		if !errors.As(err, &damage) || damage.File != file || damage.Offset > at {
			t.Errorf("byte %d: %v", at, err)
		}
		if _, _, err := backup.LoadTree(fsys, file, nil); err == nil {
			t.Errorf("byte %d: a tree was built", at)
		}
		disktest.Flip(t, fsys, file, at, bit)
	}
	_, err := backup.Verify(fsys, file)
	disktest.Must(t, err)
}

// TestFullDiskLeavesTheOldBackup tries to overwrite a backup with various amounts of free space, all too small.
func TestFullDiskLeavesTheOldBackup(t *testing.T) {
	fsys := disktest.New(t, backupDir)
	tr, info := save(t, fsys)
	for room := int64(0); room < info.FileBytes; room += 100 {
		disktest.LeaveFree(t, fsys, room)
		later := infoOf(tr)
		later.Release = "0.2.0"
		if _, err := backup.SaveTree(fsys, file, tr, disktest.DatabaseID, later); !errors.Is(err, disk.ErrFull) {
			t.Errorf("room for %d bytes: %v", room, err)
		}
		names, err := fsys.ReadDir(backupDir)
		disktest.Must(t, err)
		if got, err := backup.Verify(fsys, file); err != nil || got != info || len(names) != 1 {
			t.Fatalf("room for %d bytes: %+v, %v, %v", room, got, err, names)
		}
	}
}
