//go:build linux

package procedures

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

const (
	bucketURL      = "s3://" + bucketName + "/zk"
	segmentLength  = 200  // the value of snapCount
	foreignObjects = 1050 // more than one page of a listing
)

// bucketUser operates an ensemble that keeps its backups in an object store.
type bucketUser struct {
	t       *testing.T
	binary  string
	store   *objectStore
	e       *servertest.Ensemble
	running []*cmdtest.Process
	want    map[string][]byte // the values that a rebuilt ensemble must have
}

func newBucketUser(t *testing.T, o servertest.Options, keys ...string) *bucketUser {
	if *weedFlag == "" {
		t.Skip("needs SeaweedFS: pass -weed")
	}
	t.Parallel()
	u := &bucketUser{t: t, binary: *binaryFlag, store: startObjectStore(t, *weedFlag), want: map[string][]byte{}}
	if u.binary == "" {
		u.binary = servertest.Binary(t)
	}
	for i := range foreignObjects {
		u.store.put(t, fmt.Sprintf("zk/foreign-%04d", i))
	}
	keys = append(keys, "backup.dir="+bucketURL, fmt.Sprint("snapCount=", segmentLength))
	o.Program = servertest.TroupeAt(u.binary)
	o.Keys = servertest.Keys(keys...)
	u.e = servertest.New(t, o)
	return u
}

func TestBucketRebuildsALostEnsemble(t *testing.T) {
	u := newBucketUser(t, servertest.Options{Voters: 3}, "backup.every=24h")
	c := u.start()
	first := u.awaitBackup(nil)

	t.Log("an outage in the middle of a multipart upload of the log")
	u.store.failsAtSecondPart.Store(true)
	for i := range 24 { // enough for two parts, even if a log file ends in the middle
		u.create(c, fmt.Sprint("/large-", i), 900<<10)
	}
	u.finishSegment(c)
	u.await("the status has the store's error", func() error {
		r := u.run("status")
		return unless(r.Code != 0 && strings.Contains(r.Output, outageText), r.Output)
	})
	last := u.create(c, "/during-the-outage", 10)
	u.finishSegment(c)
	u.store.down.Store(false)
	u.await("the bucket has the last write", func() error {
		r := u.run("backup", "restore", bucketURL, "--at", last.String(), "--dry-run")
		return unless(r.Code == 0, r.Output)
	})
	u.await("the status is ok", func() error { r := u.run("status"); return unless(r.Code == 0, r.Output) })
	if saved := u.store.keys(t, "zk/scheduled-"); len(saved) != 1 {
		t.Fatalf("the rebuild would not need the archived log, because the backups are %v", saved)
	}

	t.Log("all disks are lost")
	u.kill()
	for _, m := range u.e.Members {
		u.check(os.RemoveAll(m.DataDir()))
		m.Set(fmt.Sprint("myid=", m.ID))
	}
	c = u.start("--restore", bucketURL)
	u.checkValues()

	t.Log("a point in time, a listed name, and a backup in several parts")
	u.awaitBackup([]string{first})
	before := u.create(c, "/kept", 10)
	u.check(c.Delete(t.Context(), "/kept", -1))
	u.must("backup", "restore", "--at", before.String(), "--yes")
	u.checkValues()
	parts := u.store.laterParts.Load()
	u.must("backup", "save", bucketURL+"/manual.backup")
	u.must("backup", "inspect", bucketURL+"/manual.backup")
	u.must("backup", "restore", path.Base(first), "--yes", "--force") // the backup is the lost ensemble's
	if _, err := u.e.Connect().Exists(t.Context(), "/kept"); !errors.Is(err, messages.ErrNoNode) {
		t.Errorf("after the restore of the first backup, the result for a later node is %v", err)
	}
	u.must("backup", "restore", bucketURL+"/manual.backup", "--yes")
	u.checkValues()
	if u.store.laterPages.Load() == 0 || u.store.laterParts.Load() == parts {
		t.Error("no listing had several pages, or the backup had only one part")
	}
}

// The steps are those of the manual's section "All disks are lost".
func TestBucketRebuildsFromEncryptedBackups(t *testing.T) {
	u := newBucketUser(t, servertest.Options{Voters: 3, Profile: servertest.Production, InitFlags: []string{"--backup-dir", bucketURL}})
	deploy := func() *client.Client {
		for _, m := range u.e.Members {
			m.Deploy()
		}
		return u.start()
	}
	c := deploy()
	first := u.awaitBackup(nil)
	last := u.create(c, "/secret", 64)
	u.finishSegment(c)
	u.await("the bucket has the last write", func() error {
		r := u.run("backup", "restore", bucketURL, "--at", last.String(), "--dry-run")
		return unless(r.Code == 0, r.Output)
	})

	t.Log("all disks are lost")
	u.kill()
	for _, m := range u.e.Members {
		u.check(os.RemoveAll(m.HostDir()))
	}
	id := regexp.MustCompile(`(?m)^ *ensemble +(\w+)`).FindStringSubmatch(u.must("backup", "inspect", bucketURL+"/"+path.Base(first)))[1]
	deploy().Abandon()
	if list := u.must("backup", "list", bucketURL); !strings.Contains(list, id) {
		t.Errorf("the list lacks the ensemble %s:\n%s", id, list)
	}
	restore := []string{"backup", "restore", bucketURL, "--from-ensemble", id}
	if r := u.run(append(restore, "--dry-run", "--key-file=")...); r.Code == 0 || !strings.Contains(r.Output, ".age") {
		t.Errorf("the restore without a key does not name an encrypted file: %v", r)
	}
	known := u.store.keys(t, "zk/scheduled-")
	u.must(append(restore, "--dry-run")...)
	u.must(append(restore, "--yes")...)
	u.checkValues()
	u.await("the status is ok", func() error { r := u.run("status"); return unless(r.Code == 0, r.Output) })

	u.awaitBackup(known) // now both a backup and the log have the value
	u.kill()
	for _, key := range u.store.keys(t, "zk/") {
		if !strings.HasPrefix(key, "zk/foreign-") && bytes.Contains(u.store.get(t, key), u.want["/secret"]) {
			t.Errorf("%s has a value in plaintext", key)
		}
	}
}

func TestBucketRetention(t *testing.T) {
	u := newBucketUser(t, servertest.Options{Voters: 1}, "backup.every=1m", "backup.keep=1")
	c := u.start()
	first := u.awaitBackup(nil)
	u.must("backup", "save", bucketURL+"/manual.backup")
	u.create(c, "/changed", 10)
	second := u.awaitBackup([]string{first})
	u.await("the first backup is deleted", func() error { return unless(len(u.store.keys(t, first)) == 0, "it exists") })
	if list := u.must("backup", "list"); !strings.Contains(list, "scheduled-") || strings.Contains(list, path.Base(first)) {
		t.Errorf("the list should have %s instead of %s:\n%s", second, first, list)
	}
	if foreign, manual := u.store.keys(t, "zk/foreign-"), u.store.keys(t, "zk/manual"); len(foreign) != foreignObjects || len(manual) != 1 {
		t.Errorf("%d foreign objects and the manual backups %v remain", len(foreign), manual)
	}
}

func unless(holds bool, otherwise string) error {
	if holds {
		return nil
	}
	return errors.New(otherwise)
}

func (u *bucketUser) check(err error) {
	u.t.Helper()
	if err != nil {
		u.t.Fatal(err)
	}
}

// start starts all members, and returns a session when all of them serve.
func (u *bucketUser) start(flags ...string) *client.Client {
	u.running = nil
	for _, m := range u.e.Members {
		config := filepath.Join(m.HostDir(), "zoo.cfg")
		p := cmdtest.Command(u.t, u.binary, append([]string{"serve", config}, flags...)...).Env(u.store.env...).Start()
		u.running = append(u.running, p)
	}
	for _, m := range u.e.Members {
		m.Connect().Abandon()
	}
	return u.e.Connect()
}

func (u *bucketUser) kill() {
	for _, p := range u.running {
		p.Signal(syscall.SIGKILL)
		p.Wait()
	}
}

func (u *bucketUser) run(args ...string) cmdtest.Result {
	m := u.e.Members[0]
	p := cmdtest.Command(u.t, u.binary, args...).Env(u.store.env...)
	if u.e.Profile() == servertest.Production {
		return p.Env(u.e.Env()...).Run()
	}
	return p.Env("TROUPE_SERVER="+m.Address(), "TROUPE_ADMIN="+m.AdminAddress()).Run()
}

func (u *bucketUser) must(args ...string) string {
	u.t.Helper()
	r := u.run(args...)
	if r.Code != 0 {
		u.t.Fatalf("%v: %v", args, r)
	}
	return r.Stdout
}

// await is like servertest.Await with three times the timeout, because the server's schedule counts in minutes.
func (u *bucketUser) await(event string, check func() error) {
	u.t.Helper()
	for range 2 {
		if servertest.Poll(u.t.Context(), event, check) == nil {
			return
		}
	}
	servertest.Await(u.t, event, check)
}

// awaitBackup waits for a scheduled backup other than the known ones, and returns its key.
func (u *bucketUser) awaitBackup(known []string) (key string) {
	u.t.Helper()
	u.await("the bucket has a new backup", func() error {
		keys := slices.DeleteFunc(u.store.keys(u.t, "zk/scheduled-"), func(key string) bool { return slices.Contains(known, key) })
		if len(keys) > 0 {
			key = keys[0]
		}
		return unless(key != "", "it has none")
	})
	return key
}

// create creates a node with a value that cannot be compressed, and returns its zxid.
func (u *bucketUser) create(c *client.Client, name string, size int) messages.Zxid {
	u.t.Helper()
	value := make([]byte, size)
	_, err := rand.Read(value)
	u.check(err)
	_, stat, err := c.CreateStat(u.t.Context(), name, value, client.CreateOptions{})
	u.check(err)
	u.want[name] = value
	return stat.Czxid
}

// finishSegment writes until the current log file has ended, so that it is archived within seconds.
func (u *bucketUser) finishSegment(c *client.Client) {
	u.t.Helper()
	for range 2 * segmentLength {
		_, err := c.Set(u.t.Context(), "/", nil, -1)
		u.check(err)
	}
}

// checkValues checks that every member has every value.
func (u *bucketUser) checkValues() {
	u.t.Helper()
	for _, m := range u.e.Members {
		c := m.Connect()
		for name, want := range u.want {
			if got, _, err := c.Get(u.t.Context(), name); err != nil || !bytes.Equal(got, want) {
				u.t.Fatalf("%v has the wrong value for %s: %d bytes, %v", m, name, len(got), err)
			}
		}
		u.check(c.Close())
	}
}
