package zookeeper

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
)

func TestSignsOfMissingTransactions(t *testing.T) {
	for name, c := range map[string]struct {
		change func(m *model)
		sign   string
	}{
		"complete":        {change: func(*model) {}},
		"purged":          {change: func(m *model) { m.remove("snapshot.3", "log.1") }},
		"complete logs":   {change: func(m *model) { m.remove("snapshot.3", "snapshot.6") }},
		"one idle epoch":  {change: func(m *model) { m.write("currentEpoch", []byte("1")) }},
		"no logs":         {func(m *model) { m.remove("log.1", "log.4", "log.7") }, "no transaction log"},
		"only older logs": {func(m *model) { m.remove("log.4", "log.7") }, "end at 0x3, before the snapshot at 0x6"},
		"later epochs":    {func(m *model) { m.write("currentEpoch", []byte("4")) }, "has reached epoch 4"},
		"damaged newer snapshot": {func(m *model) {
			m.write("snapshot.a", nil)
			m.write("currentEpoch", []byte("0"))
		}, "only in the damaged snapshot"},
		"zeros within the last log": {func(m *model) {
			log := m.files()["log.7"]
			clear(log[logHeader : logHeader+recordHead])
			m.write("log.7", log)
		}, "after a gap of zeros"},
	} {
		t.Run(name, func(t *testing.T) {
			m := steady(t, 3)
			m.snapshot()
			m.more(3)
			m.snapshot()
			m.more(3)
			m.rollLog()
			c.change(m)
			s, err := m.read()
			if err != nil {
				t.Fatal(err)
			}
			if got := strings.Join(s.Missing, "\n"); !strings.Contains(got, c.sign) || c.sign == "" && got != "" {
				t.Errorf("got %q, want %q", got, c.sign)
			}
		})
	}
}

func TestExportIsCompleteWithoutALog(t *testing.T) {
	fsys := disk.NewMemFS()
	if _, _, err := WriteFolder(fsys, "out", steady(t, 3).tree, WriteOptions{}); err != nil {
		t.Fatal(err)
	}
	if s, err := Read(fsys, ReadOptions{DataDir: "out"}); err != nil || len(s.Missing) > 0 {
		t.Errorf("%+v, %v\n%s", s, err, disktest.Files(fsys))
	}
}

func TestCopiedExportIsCompleteUntilZooKeeperRewritesIt(t *testing.T) {
	fsys, exported := disk.NewMemFS(), steady(t, 3).tree
	name, _, err := WriteFolder(fsys, "out", exported, WriteOptions{})
	if err := errors.Join(err, fsys.Remove("out/"+recordName)); err != nil { // a copy of version-2 lacks the record
		t.Fatal(err)
	}
	if s, err := Read(fsys, ReadOptions{DataDir: "out"}); err != nil || len(s.Missing) > 0 {
		t.Errorf("the copy: %+v, %v", s, err)
	}
	var rewritten bytes.Buffer
	err = WriteSnapshot(&rewritten, exported, WriteOptions{})
	if err := errors.Join(err, disk.WriteFileAtomic(fsys, name, rewritten.Bytes())); err != nil {
		t.Fatal(err)
	}
	if s, err := Read(fsys, ReadOptions{DataDir: "out"}); err != nil || len(s.Missing) == 0 {
		t.Errorf("a snapshot of ZooKeeper without its log: %+v, %v", s, err)
	}
}

func TestRewrittenExportIsIncompleteWhateverTheFileTimes(t *testing.T) {
	fsys, exported := disk.NewMemFS(), steady(t, 3).tree
	name, _, err := WriteFolder(fsys, "out", exported, WriteOptions{})
	current, readErr := disk.ReadSmallFile(fsys, "out/"+recordName, 1<<12)
	var rewritten bytes.Buffer
	err = errors.Join(err, readErr, WriteSnapshot(&rewritten, exported, WriteOptions{}))
	if err := errors.Join(err, disk.WriteFileAtomic(fsys, name, rewritten.Bytes())); err != nil {
		t.Fatal(err)
	}
	earlier := bytes.Replace(current, []byte(`,"marked":true`), nil, 1)
	for text, complete := range map[string]bool{string(current): false, string(earlier): true} {
		if err := disk.WriteFileAtomic(fsys, "out/"+recordName, []byte(text)); err != nil { // as if cp had copied it last
			t.Fatal(err)
		}
		if s, err := Read(fsys, ReadOptions{DataDir: "out"}); err != nil || (len(s.Missing) == 0) != complete {
			t.Errorf("with the record %s: %+v, %v", text, s, err)
		}
	}
}
