//go:build full

package backup

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/bucket/buckettest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestCommandsWithBucket(t *testing.T) {
	const dir, object = buckettest.URL + "/troupe", buckettest.URL + "/troupe/mine.backup"
	store := buckettest.Start(t)
	s := servertest.Start(t, servertest.Options{Keys: map[string]string{"backup.dir": dir}}).Members[0]
	c, admin := s.Connect(), "--admin="+s.AdminAddress()
	must[string](t)(c.Create(t.Context(), "/app", []byte("old"), client.Persistent))
	want := func(text string, args ...string) {
		t.Helper()
		if out := succeed(t, args...); !strings.Contains(out, text) {
			t.Errorf("backup %v: want %q in %s", args, text, out)
		}
	}
	want("saved and verified "+object, "save", object, admin)
	want("saved and verified "+dir+"/troupe-", "save", dir, admin)
	if r := cmdtest.Run(t, New(), "save", object, admin); r.Err != nil || !strings.Contains(r.Stderr, "replaced the existing object") {
		t.Error(r)
	}
	store.Put("troupe/notes", []byte("foreign"))
	fail(t, "already exists", "save", dir+"/notes", admin)
	fail(t, "NoSuchBucket", "save", "s3://typo/x.backup", admin)
	want(object+" is intact", "inspect", object)
	want(`"file": "`+object, "list", dir, "--json")
	want("mine.backup", "list", admin)
	fail(t, "has no files of ensemble", "restore", dir, "--from-ensemble=1", admin)

	var saved document
	if err := json.Unmarshal([]byte(succeed(t, "save", dir+"/", "--json", admin)), &saved); err != nil {
		t.Fatal(err)
	}
	must[messages.Stat](t)(c.Set(t.Context(), "/app", []byte("new"), -1))
	for _, source := range []string{object, "mine.backup"} {
		want("`old`", "restore", source, "--dry-run", "--diff", admin)
	}
	want("`old`", "restore", dir, "--at", saved.Zxid, "--dry-run", "--diff", admin)

	// The store fails in the middle of a backup, after its header has been read.
	value, random := make([]byte, 700<<10), rand.NewChaCha8([32]byte{})
	for range 2 {
		_, _ = random.Read(value)
		must[string](t)(c.Create(t.Context(), "/large", value, client.PersistentSequential))
	}
	succeed(t, "save", dir+"/large.backup", admin)
	store.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		var first int
		_, err := fmt.Sscanf(r.Header.Get("Range"), "bytes=%d-", &first)
		return err == nil && first > 600<<10 && buckettest.Fail(w, http.StatusInternalServerError, "InternalError", "outage")
	})
	fail(t, "uploaded but not verified", "save", dir+"/unverified.backup", admin)
	for _, source := range []string{dir + "/large.backup", "large.backup"} {
		for _, scope := range []string{"--dry-run=false", "--path=/app"} {
			var err error
			servertest.Eventually(t, "the server has noticed that the previous upload was aborted", func() bool {
				err = cmdtest.Run(t, New(), "restore", source, scope, "--yes", admin).Err
				return !strings.Contains(fmt.Sprint(err), "another restore is in progress")
			})
			if !strings.Contains(fmt.Sprint(err), "large.backup: InternalError: outage") {
				t.Errorf("restore %s %s: %v", source, scope, err)
			}
		}
	}

	// The caller has no access to the bucket, but the server has.
	var denied atomic.Bool
	store.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		return strings.HasSuffix(r.URL.Path, "mine.backup") && !denied.Swap(true) &&
			buckettest.Fail(w, http.StatusForbidden, "AccessDenied", "no")
	})
	succeed(t, "restore", object, "--yes", admin)
	if data, _, err := s.Connect().Get(t.Context(), "/app"); err != nil || string(data) != "old" {
		t.Errorf("after the restore: %q, %v", data, err)
	}
}
