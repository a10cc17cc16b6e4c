//go:build full

package migrate

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/zookeeper"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

// writeZooKeeperDir creates the data directory of a standalone ZooKeeper with a container, a TTL node, and an ephemeral node with its
// session. The further transactions follow those.
func writeZooKeeperDir(t *testing.T, further ...messages.TxnBody) (dir string) {
	t.Helper()
	left, result := tree.New(), tree.Result{}
	const session = 0x100000000000001
	for i, body := range append([]messages.TxnBody{
		&messages.CreateSessionTxn{Timeout: 10000},
		&messages.CreateTxn{Path: "/box", Owner: messages.ContainerOwner, ParentCreates: 2},
		&messages.CreateTxn{Path: "/ttl", Owner: messages.TTLOwner(1e9), ParentCreates: 3},
		&messages.CreateTxn{Path: "/lock", Owner: messages.SessionOwner(session), ParentCreates: 4, Data: []byte("me")},
	}, further...) {
		h := messages.TxnHeader{Zxid: messages.Zxid(i + 1), Session: session}
		if err := left.Apply(&h, body, &result); err != nil {
			t.Fatal(err)
		}
	}
	dir = t.TempDir()
	var b bytes.Buffer
	err := zookeeper.WriteSnapshot(&b, left, zookeeper.WriteOptions{})
	if err == nil {
		err = os.Mkdir(filepath.Join(dir, databaseDir), 0o700)
	}
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, databaseDir, zookeeper.SnapshotName(left.LastZxid())), b.Bytes(), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// runImport returns the command's combined output and its error.
func runImport(t *testing.T, args ...string) (string, error) {
	r := cmdtest.Run(t, NewImport(), args...)
	return r.Output, r.Err
}

// A dry run reports the data and writes nothing. The import then does what was reported, and only once.
func TestImport(t *testing.T) {
	dir := writeZooKeeperDir(t)
	own := filepath.Join(dir, "troupe")
	var r importReport
	for _, dryRun := range []bool{true, false} {
		args := []string{dir, "--json", "--allow-partial"}
		if dryRun {
			args = append(args, "--dry-run")
		}
		out, err := runImport(t, args...)
		if err == nil {
			err = json.Unmarshal([]byte(out), &r)
		}
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		if r.Imported == dryRun || exists(own) == dryRun || r.Nodes != 7 || r.Containers != 1 || r.TTLNodes != 1 || r.Ephemerals != 1 ||
			r.Sessions != 1 || r.Zxid != "0x4" || r.Member || r.Largest != (subject{"/lock", 2}) {
			t.Errorf("%s", out)
		}
	}
	if _, err := runImport(t, dir); !errors.Is(err, persistence.ErrHasData) {
		t.Errorf("a second import: %v", err)
	}
	if !exists(own) {
		t.Error("a second import has removed the first one")
	}
}

// A failed import leaves no files behind.
func TestImportFails(t *testing.T) {
	if _, err := runImport(t, filepath.Join(t.TempDir(), "none")); !errors.As(err, &cmdline.UsageError{}) {
		t.Errorf("no folder: %v", err)
	}
	empty := t.TempDir()
	if _, err := runImport(t, empty); !errors.Is(err, zookeeper.ErrNone) || !strings.Contains(err.Error(), empty) {
		t.Errorf("an empty folder: %v", err)
	}
	dir := writeZooKeeperDir(t)
	file := filepath.Join(dir, databaseDir, zookeeper.SnapshotName(4))
	for _, source := range []string{empty, file} {
		t.Chdir(dir) // the import of a file may change the working directory
		if _, err := runImport(t, source); err == nil || !strings.Contains(err.Error(), "version-2/snapshot.0") {
			t.Errorf("%s: %v, want the place of a lone snapshot", source, err)
		}
	}
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	b[len(b)/2] ^= 1
	if err := os.WriteFile(file, b, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := runImport(t, dir); err == nil || !strings.Contains(err.Error(), file) {
		t.Errorf("a damaged snapshot: %v", err)
	}
	if exists(filepath.Join(dir, "troupe")) {
		t.Error("a folder is left of an import that has failed")
	}
}

// A snapshot without a log is reported by the dry run and refused by the import, which leaves nothing behind.
func TestImportRefusesPartialData(t *testing.T) {
	dir := writeZooKeeperDir(t)
	out, err := runImport(t, dir, "--dry-run")
	if !errors.Is(err, persistence.ErrPartialImport) || !strings.Contains(out, "looks incomplete") || strings.Contains(out, "troupe serve") {
		t.Errorf("the dry run: %v\n%s", err, out)
	}
	_, err = runImport(t, dir)
	if !errors.Is(err, persistence.ErrPartialImport) || !strings.Contains(err.Error(), "--allow-partial") {
		t.Errorf("the import: %v", err)
	}
	if exists(filepath.Join(dir, "troupe")) {
		t.Error("the refused import has left a directory")
	}
}

func TestImportRefusesDataAboveAQuotaUntilTheOperatorChooses(t *testing.T) {
	for _, c := range []struct {
		limits, setting string
		refused         bool
	}{
		{"byteHardLimit=1", "", true}, {"countHardLimit=0", "", true},
		{"byteHardLimit=2;countHardLimit=1", "", false}, {"count=0,bytes=1", "", false},
		{"byteHardLimit=1", "enforceQuota=true", false}, {"byteHardLimit=1", "enforceQuota=false", false},
	} {
		const quota = messages.QuotaPath + "/lock"
		dir := writeZooKeeperDir(t, &messages.CreateTxn{Path: quota, ParentCreates: 1},
			&messages.CreateTxn{Path: quota + "/" + messages.QuotaLimitNode, Data: []byte(c.limits), ParentCreates: 1},
			&messages.CreateTxn{Path: quota + "/" + messages.QuotaStatNode, ParentCreates: 2})
		file := filepath.Join(dir, "zoo.cfg")
		if err := os.WriteFile(file, []byte("clientPort=0\ndataDir="+dir+"\n"+c.setting), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, dryRun := range []string{"--dry-run=true", "--dry-run=false"} {
			out, err := runImport(t, file, "--allow-partial", dryRun)
			if !c.refused && err != nil {
				t.Errorf("%+v, %s: %v", c, dryRun, err)
			}
			if c.refused && (!errors.Is(err, persistence.ErrAboveQuota) || strings.Contains(out, "can be imported")) {
				t.Errorf("%+v, %s: %v\n%s", c, dryRun, err, out)
			}
		}
		if exists(filepath.Join(dir, "troupe")) == c.refused {
			t.Errorf("%+v: the directory does not match the result", c)
		}
	}
}

func TestImportWarnsIfPurgingIsOff(t *testing.T) {
	dir := writeZooKeeperDir(t)
	file := filepath.Join(dir, "zoo.cfg")
	for line, want := range map[string]bool{"": false, "autopurge.purgeInterval=0": true, "autopurge.purgeInterval=-1": true} {
		if err := os.WriteFile(file, []byte("clientPort=2181\ndataDir="+filepath.ToSlash(dir)+"\n"+line), 0o600); err != nil {
			t.Fatal(err)
		}
		if out, err := runImport(t, file, "--dry-run", "--allow-partial"); err != nil || strings.Contains(out, "zkCleanup.sh") != want {
			t.Errorf("%q: %v\n%s", line, err, out)
		}
	}
}
