//go:build linux

package proceduretest

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/backup/encryption"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// A release that cannot decrypt saves a backup of its own, which with backup.keep=1 displaces every other backup that it recognizes.
func TestRollbackKeepsEncryptedBackups(t *testing.T) {
	if !*longFlag || *releasedFlag == "" {
		t.Skip("needs the binary of release 0.6: pass -long and -released")
	}
	t.Parallel()
	binary := *binaryFlag
	if binary == "" {
		binary = servertest.Binary(t)
	}
	dir := t.TempDir()
	current := target{servertest.TroupeAt(binary), binary, servertest.Production}
	keys := []string{"backup.dir=" + dir, "backup.keep=1", "snapCount=100"}
	o := newOperator(t, current, servertest.TroupeAt(*releasedFlag), procedure{voters: 1, keys: keys})
	o.troupe("init", "--encrypt-backups", "--out", filepath.Dir(o.e.AdminDir()))

	// lead runs a version until its backup and its archived log have a new node, and returns the zxid of that node.
	lead := func(version *servertest.Program, backups, node string) messages.Zxid {
		o.install(version)
		o.start(1)
		o.check()
		o.await("a backup is saved", func() error {
			names, _ := filepath.Glob(filepath.Join(dir, backups)) // the pattern is valid
			return unless(len(names) > 0, "there is none")
		})
		c := o.e.Connect()
		defer c.Abandon()
		_, stat, err := c.CreateStat(t.Context(), node, nil, client.CreateOptions{})
		o.must(err)
		for range 200 { // ends the log file
			_, err := c.Set(t.Context(), node, nil, -1)
			o.must(err)
		}
		o.awaitTroupe("backup", "restore", dir, "--at", stat.Czxid.String(), "--dry-run")
		return stat.Czxid
	}
	lead(current.program, "*.backup.age", "/before")
	o.stop(1)
	before := o.encryptedFiles(dir)
	lead(o.earlier, "*.backup", "/during")
	o.stop(1)
	if after := o.encryptedFiles(dir); len(before) < 2 || !maps.Equal(before, after) {
		t.Fatalf("the encrypted files were %v, and are %v", slices.Sorted(maps.Keys(before)), slices.Sorted(maps.Keys(after)))
	}

	last := lead(current.program, "*.backup*", "/after")
	nodes := []string{"/before", "/during", "/after"}
	for _, node := range nodes {
		o.troupe("cli", "delete", node)
	}
	t.Log(o.troupe("backup", "restore", dir, "--at", last.String(), "--yes"))
	o.check()
	for _, node := range nodes {
		o.troupe("cli", "stat", node)
	}
}

// encryptedFiles returns the contents of the encrypted files below a directory.
func (o *operator) encryptedFiles(dir string) map[string]string {
	files := map[string]string{}
	o.must(filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, encryption.Suffix) {
			return err
		}
		text, err := os.ReadFile(path)
		files[path] = string(text)
		return err
	}))
	return files
}
