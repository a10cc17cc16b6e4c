//go:build full

package migrate

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/zookeeper"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

// ensemble is a fake server that responds with a backup of a growing tree. It fails the second request.
type ensemble struct {
	testing.TB
	tree  *tree.Tree
	calls atomic.Int32
	stop  func() // called on the fifth request
}

func (e *ensemble) create(path string, owner messages.Owner) {
	zxid := e.tree.LastZxid() + 1
	root, _ := e.tree.LookupString(messages.RootPath)
	err := e.tree.Apply(&messages.TxnHeader{Zxid: zxid, Time: 1}, &messages.CreateTxn{
		Path: path, Data: []byte("x"), ACL: messages.WorldACL(messages.PermAll), Owner: owner, ParentCreates: root.Creates() + 1,
	}, &tree.Result{})
	if err != nil {
		e.Error(err)
	}
}

func (e *ensemble) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	call := int(e.calls.Add(1))
	switch call {
	case 2:
		http.Error(w, "no leader", http.StatusServiceUnavailable)
		return
	case 5:
		e.stop()
		return
	}
	if call != 4 { // the fourth request finds no changes
		e.create("/node"+strconv.Itoa(call), messages.TTLOwner(1000))
	}
	e.sendBackup(w)
}

func (e *ensemble) sendBackup(w http.ResponseWriter) {
	file := filepath.Join(e.TempDir(), "b")
	info := backup.Of(e.tree.Summary(), time.UnixMilli(1800000000000), "", "")
	if _, err := backup.SaveTree(disk.OSFS{}, file, e.tree, 1, info); err != nil {
		e.Error(err)
	}
	b, err := os.ReadFile(file)
	if err != nil {
		e.Error(err)
	}
	w.Header().Set("Content-Length", strconv.Itoa(len(b)))
	_, _ = w.Write(b)
}

func serve(t *testing.T) (*ensemble, string) {
	t.Helper()
	e := &ensemble{TB: t, tree: tree.New()}
	s := httptest.NewServer(e)
	t.Cleanup(s.Close)
	return e, strings.TrimPrefix(s.URL, "http://")
}

func TestExport(t *testing.T) {
	e, admin := serve(t)
	dir := t.TempDir()
	r := cmdtest.Run(t, NewExport(), "--zookeeper", dir, "--admin", admin, "--force", "--json", "--myid", "3")
	if r.Err != nil {
		t.Fatal(r.Err)
	}
	var d exported
	if err := json.Unmarshal([]byte(r.Stdout), &d); err != nil {
		t.Fatalf("%v: %s", err, r.Stdout)
	}
	if d.Zxid != "0x1" || d.Nodes != 5 || d.TTLNodes != 1 || len(d.Settings) != 1 || d.Settings[0] != "extendedTypesEnabled=true" {
		t.Errorf("it says %s", r.Stdout)
	}
	st, err := zookeeper.Read(disk.OSFS{}, zookeeper.ReadOptions{DataDir: dir})
	if err != nil || st.Tree.Digest() != e.tree.Digest() {
		t.Errorf("what was written is read as another tree: %v", err)
	}
	if id, err := os.ReadFile(filepath.Join(dir, "myid")); string(id) != "3\n" {
		t.Errorf("myid is %q: %v", id, err)
	}
	if err := os.Mkdir(filepath.Join(dir, "troupe"), 0o700); err != nil {
		t.Fatal(err)
	}
	_, admin = serve(t)
	const ignored = "ignores this export"
	if again := cmdtest.Run(t, NewExport(), "--zookeeper", dir, "--admin", admin, "--force"); strings.Contains(r.Stdout, ignored) ||
		!strings.Contains(again.Stdout, ignored) {
		t.Errorf("before a server has started in the directory: %v; afterwards: %v", r, again)
	}
}

func TestLossyExportWritesNothing(t *testing.T) {
	for _, flags := range []string{"", "--release 3.4", "--release 3.8", "--every 1h"} {
		_, admin := serve(t)
		dir := filepath.Join(t.TempDir(), "export")
		r := cmdtest.Run(t, NewExport(), append(strings.Fields(flags), "--zookeeper", dir, "--admin", admin)...)
		if !errors.Is(r.Err, errLossy) || !strings.Contains(r.Err.Error(), "/node1") || exists(dir) {
			t.Errorf("%q: %v", flags, r)
		}
	}
}

func TestLosses(t *testing.T) {
	one := zookeeper.Paths{Count: 1, First: []string{"/a"}}
	for _, c := range []struct {
		state  state
		report zookeeper.Report
		want   int
	}{
		{state{dataLost: true}, zookeeper.Report{}, 1},
		{state{}, zookeeper.Report{Encoded: one}, 1},
		{state{}, zookeeper.Report{TTL: one}, 1},
		{state{}, zookeeper.Report{Containers: one, Large: one, Strangers: 1}, 0},
	} {
		for _, release := range []zookeeper.Release{0, zookeeper.Release34, zookeeper.Release39} {
			if got := losses(c.state, &c.report, release); len(got) != c.want {
				t.Errorf("%+v for %v: %q", c, release, got)
			}
		}
	}
}

func TestExportFromAStoppedServer(t *testing.T) {
	data, dir := t.TempDir(), t.TempDir()
	store, err := persistence.OpenStore(persistence.StoreOptions{FS: disk.OSFS{}, DataDir: data, NewDatabaseID: 1})
	if err != nil {
		t.Fatal(err)
	}
	r, err := store.Recover(func() int64 { return 0 }, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := cmdtest.Run(t, NewExport(), "--zookeeper", dir, "--data", data).Err; err == nil ||
		!strings.Contains(err.Error(), "is running") {
		t.Errorf("while the server runs: %v", err)
	}
	if err := errors.Join(r.Log.Close(), store.Close()); err != nil {
		t.Fatal(err)
	}
	if r := cmdtest.Run(t, NewExport(), "--zookeeper", dir, "--data", data); r.Err != nil ||
		!strings.Contains(r.Stdout, "snapshot.0") {
		t.Error(r)
	}
}

// TestExportRepeatedly makes the second of three exports fail.
func TestExportRepeatedly(t *testing.T) {
	e, admin := serve(t)
	dir := t.TempDir()
	ctx, stop := context.WithCancel(t.Context())
	e.stop = stop
	again := newExportRun()
	again.every = time.Millisecond
	again.cmd.SetContext(ctx)
	r := cmdtest.Run(t, again.cmd, "--zookeeper", dir, "--admin", admin, "--force")
	if r.Err != nil || !strings.Contains(r.Stdout, "0x1") || strings.Count(r.Stdout, "0x2") != 1 {
		t.Error(r)
	}
	if found, _ := filepath.Glob(filepath.Join(dir, "version-2", "snapshot.*")); len(found) != 1 || filepath.Base(found[0]) != "snapshot.2" {
		t.Errorf("the folder has %v", found)
	}
}

func TestRepeatedExportFailsIfItsCopyIsStale(t *testing.T) {
	for _, refused := range []bool{true, false} {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		e := &ensemble{TB: t, tree: tree.New()}
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			switch call := e.calls.Add(1); {
			case call == 1:
				e.create("/plain", 0)
				e.sendBackup(w)
			case call > 2:
				stop()
			case refused:
				e.create("/ttl", messages.TTLOwner(1000))
				e.sendBackup(w)
			default:
				http.Error(w, "no leader", http.StatusServiceUnavailable)
			}
		}))
		t.Cleanup(server.Close)
		again := newExportRun()
		again.every = time.Millisecond
		again.cmd.SetContext(ctx)
		r := cmdtest.Run(t, again.cmd, "--zookeeper", t.TempDir(), "--admin", server.URL)
		if r.Err == nil || !strings.Contains(r.Stdout, "0x1") || errors.Is(r.Err, errLossy) != refused || (ctx.Err() == nil) != refused {
			t.Errorf("refused %v: %v", refused, r)
		}
	}
}

func TestExportUsedWrongly(t *testing.T) {
	for _, args := range []string{
		"", "--zookeeper x --release 3.3", "--zookeeper x --every 1ms", "--zookeeper x --every 1h --data y", "--zookeeper x --data y --server z",
		"--zookeeper x --myid 0",
	} {
		if err := cmdtest.Run(t, NewExport(), strings.Fields(args)...).Err; !errors.As(err, new(cmdline.UsageError)) {
			t.Errorf("%q: %v", args, err)
		}
	}
}
