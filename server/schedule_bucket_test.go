package server_test

import (
	"errors"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/bucket/buckettest"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/history"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/servertest"
)

const bucketDir = buckettest.URL + "/troupe"

func newBucketSchedule(t *testing.T, keep int) *scheduled {
	t.Helper()
	s := newScheduled(t, config.Schedule{}, config.Retention{})
	s.Schedule = s.env.newSchedule(bucketDir, config.Schedule{Interval: time.Hour}, config.Retention{Count: keep})
	return s
}

// checkAfter advances the clock and runs a check that must succeed.
func (s *scheduled) checkAfter(d time.Duration) {
	s.Helper()
	s.clock.pass(d)
	if s.Check(s.Context()); s.Problem() != nil {
		s.Fatal(s.Problem())
	}
}

// finishSegment writes a node and finishes the log segment that has it, by taking a snapshot and writing another node.
func (s *scheduled) finishSegment() {
	s.Helper()
	s.write()
	stream, err := s.env.Backups.TakeAtOnce(s.Context())
	if err != nil {
		s.Fatal(err)
	}
	_ = stream.Close()
	s.write()
}

func (s *scheduled) wantFinding(text string) {
	s.Helper()
	if found := s.Schedule.Findings(); len(found) != 1 || !found[0].Degraded || !strings.Contains(found[0].Text, text) {
		s.Errorf("the findings are %+v, want one with %q", found, text)
	}
}

func keysWith(store *buckettest.Server, part string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(store.Objects())), func(key string) bool { return !strings.Contains(key, part) })
}

// TestScheduleInBucket shares a prefix with another ensemble and with foreign objects, and then rebuilds a server from the bucket.
func TestScheduleInBucket(t *testing.T) {
	store := buckettest.Start(t)
	for _, key := range []string{"troupe/scheduled-notes.backup", "troupe/log/readme", "troupe/a", "troupe/b", "troupe2/c"} {
		store.Put(key, []byte("foreign"))
	}
	other := newBucketSchedule(t, 1)
	other.checkAfter(0)
	other.finishSegment()
	other.checkAfter(0)
	foreign := store.Objects()

	s := newBucketSchedule(t, 2)
	for range 4 {
		s.checkAfter(time.Hour)
		s.finishSegment()
		s.checkAfter(0)
	}
	id := s.env.Store.EnsembleID()
	if own := keysWith(store, id.String()+"-0x"); len(own) != 2 {
		t.Errorf("the backups are %v, want 2", own)
	}
	for key := range foreign {
		if store.Objects()[key] == nil {
			t.Errorf("%s was deleted", key)
		}
	}
	before, _ := store.Counts()
	s.checkAfter(0)
	if after, _ := store.Counts(); after != before {
		t.Errorf("a check without work made %d requests", after-before)
	}

	_, err := archive.TreeAt(t.Context(), archive.Place{FS: disk.NewMemFS(), Backups: bucketDir}, archive.Latest(), nil)
	if err == nil || !strings.Contains(err.Error(), id.String()) {
		t.Errorf("without an ensemble id: %v", err)
	}
	rebuilt := servertest.Start(t, servertest.Options{Change: func(_ *servertest.Member, o *server.Options) {
		o.Restore, o.RestoreEnsemble = bucketDir, id
	}})
	if _, _, err := rebuilt.Connect().Get(t.Context(), "/n"+strconv.Itoa(s.n-1)); err != nil {
		t.Errorf("a node that is only in the archived log: %v", err)
	}
}

// TestBucketFailsAtEveryRequest fails each request of a rebuild in turn. The result must never be an older state.
func TestBucketFailsAtEveryRequest(t *testing.T) {
	store := buckettest.Start(t)
	s := newBucketSchedule(t, 2)
	s.checkAfter(0)
	s.finishSegment()
	s.finishSegment()
	s.checkAfter(0)
	for failing, reached := 1, true; reached; failing++ {
		t.Setenv("AWS_REGION", "region-"+strconv.Itoa(failing)) // empties the cache of headers
		before, _ := store.Counts()
		store.Intercept(func(w http.ResponseWriter, _ *http.Request) bool {
			n, _ := store.Counts()
			return n == before+failing && buckettest.Fail(w, http.StatusInternalServerError, "InternalError", "outage")
		})
		state, err := archive.TreeAt(t.Context(), archive.Place{FS: disk.NewMemFS(), Backups: bucketDir}, archive.Latest(), nil)
		after, _ := store.Counts()
		if reached = after >= before+failing; reached != (err != nil) || reached && !strings.Contains(err.Error(), "InternalError: outage") {
			t.Fatalf("request %d fails: %v", failing, err)
		}
		if !reached && state.Tree.LastZxid() != s.env.View().LastZxid() {
			t.Errorf("rebuilt %v, but the server is at %v", state.Tree.LastZxid(), s.env.View().LastZxid())
		}
	}
}

// TestBucketOutage checks that a server purges its log while an upload hangs, reports the store's error, works with its own files, and
// bridges the gap in the archive when the store returns.
func TestBucketOutage(t *testing.T) {
	store := buckettest.Start(t)
	s := newBucketSchedule(t, 5)
	s.checkAfter(0)
	s.finishSegment()
	uploading, fail := make(chan struct{}), make(chan struct{})
	started := sync.OnceFunc(func() { close(uploading) })
	store.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method != http.MethodPut {
			return false
		}
		started()
		<-fail
		return buckettest.Fail(w, http.StatusForbidden, "QuotaExceeded", "The bucket is full")
	})
	var check sync.WaitGroup
	check.Go(func() { s.Check(t.Context()) })
	<-uploading
	if s.env.Store.Held() {
		t.Error("a hung upload keeps the server from purging")
	}
	close(fail)
	check.Wait()
	s.wantFinding("QuotaExceeded: The bucket is full")
	for range 6 {
		s.finishSegment()
	}
	if _, err := s.env.Store.Purge(3, ""); err != nil {
		t.Fatal(err)
	}
	taken := s.env.Backups.Created()
	s.clock.pass(2 * time.Minute)
	if s.Check(t.Context()); s.env.Backups.Created() != taken || s.Failures() != 2 {
		t.Errorf("%d failures; %d snapshots for a bucket that refuses writes", s.Failures(), s.env.Backups.Created()-taken)
	}

	store.Intercept(func(w http.ResponseWriter, _ *http.Request) bool {
		return buckettest.Fail(w, http.StatusBadGateway, "Down", "down")
	})
	view := s.env.View()
	place := archive.Place{FS: s.disk, Backups: bucketDir, Store: s.env.Store, Upto: view.LastZxid(), Tree: view.Tree}
	if _, err := archive.TreeAt(t.Context(), place, archive.When{Zxid: view.LastZxid() - 1}, nil); err != nil {
		t.Errorf("a state in the server's own files: %v", err)
	}
	if _, err := archive.TreeAt(t.Context(), place, archive.When{Zxid: 2}, nil); err == nil || !strings.Contains(err.Error(), "Down: down") {
		t.Errorf("a state that is only in the bucket: %v", err)
	}
	source := history.Source{FS: s.disk, Store: s.env.Store, Upto: view.LastZxid(), Archive: bucketDir, Tree: view.Tree}
	changes, err := history.Read(t.Context(), source, history.Query{Path: "/n" + strconv.Itoa(s.n), Limit: 10})
	if err != nil || len(changes.Changes) != 1 || !strings.Contains(strings.Join(changes.Notes, "\n"), "Down: down") {
		t.Errorf("the history is %+v, %v", changes, err)
	}

	store.Intercept(nil)
	s.checkAfter(2 * time.Minute)
	state, err := archive.TreeAt(t.Context(), archive.Place{FS: s.disk, Backups: bucketDir}, archive.Latest(), nil)
	if err != nil || state.Tree.LastZxid() != view.LastZxid() || len(keysWith(store, disk.TempSuffix)) > 0 {
		t.Errorf("after the outage: %v; the bucket has %v", err, keysWith(store, ""))
	}
	if found := s.Schedule.Findings(); found != nil {
		t.Errorf("after the outage: %+v", found)
	}
}

// wantRebuild checks that the bucket alone yields at least the state at a zxid.
func (s *scheduled) wantRebuild(zxid messages.Zxid) {
	s.Helper()
	state, err := archive.TreeAt(s.Context(), archive.Place{FS: s.disk, Backups: bucketDir}, archive.Latest(), nil)
	if err != nil {
		s.Fatal(err)
	}
	if state.Tree.LastZxid() < zxid {
		s.Errorf("rebuilt %v, want %v", state.Tree.LastZxid(), zxid)
	}
}

// TestQuietEnsembleIsArchived writes without finishing a log segment.
func TestQuietEnsembleIsArchived(t *testing.T) {
	store := buckettest.Start(t)
	s := newBucketSchedule(t, 5)
	s.checkAfter(0)
	for range 3 {
		s.write()
		s.checkAfter(time.Minute)
		s.wantRebuild(s.env.View().LastZxid())
	}
	if logs := keysWith(store, "/log."); len(logs) != 1 {
		t.Errorf("the archived segments are %v, want one", logs)
	}
	store.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		return r.Method == http.MethodPut && buckettest.Fail(w, http.StatusBadRequest, "Unexpected", "an upload without a new write")
	})
	s.checkAfter(time.Minute)
}

// TestOtherEnsemblesLogIsNotRead moves the log of an earlier ensemble to an archive storage class.
func TestOtherEnsemblesLogIsNotRead(t *testing.T) {
	store := buckettest.Start(t)
	old := newBucketSchedule(t, 5)
	old.checkAfter(0)
	old.finishSegment()
	old.checkAfter(0)
	frozen := keysWith(store, "/log.")
	t.Setenv("AWS_REGION", "other") // empties the cache of headers
	store.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		return slices.Contains(frozen, strings.TrimPrefix(r.URL.Path, "/bucket/")) &&
			buckettest.Fail(w, http.StatusForbidden, "InvalidObjectState", "archived")
	})
	s := newBucketSchedule(t, 5)
	s.checkAfter(0)
	place := archive.Place{FS: s.disk, Backups: bucketDir, Ensemble: s.env.Store.EnsembleID()}
	if _, err := archive.TreeAt(t.Context(), place, archive.Latest(), nil); err != nil || len(frozen) == 0 {
		t.Errorf("with the unreadable objects %v: %v", frozen, err)
	}
}

// TestGapWithoutFailure purges the log during a slow upload and between two checks, so that no request fails.
func TestGapWithoutFailure(t *testing.T) {
	store := buckettest.Start(t)
	s := newBucketSchedule(t, 5)
	restart := func() {
		s.Schedule = s.env.newSchedule(bucketDir, config.Schedule{Interval: 24 * time.Hour}, config.Retention{Count: 5})
	}
	fill := func() {
		for range 6 {
			s.finishSegment()
		}
	}
	purge := func() {
		if _, err := s.env.Store.Purge(3, ""); err != nil {
			t.Error(err)
		}
	}
	s.checkAfter(0)
	fill()
	purgeOnce := sync.OnceFunc(purge)
	store.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodPut && strings.Contains(r.URL.Path, "/log.") {
			purgeOnce()
		}
		return false
	})
	s.checkAfter(0)
	restart()
	s.checkAfter(0)
	s.wantRebuild(s.env.View().LastZxid())

	fill()
	purge()
	for range 2 {
		s.clock.pass(2 * time.Minute)
		s.Check(t.Context())
		if s.wantFinding("slower than the ensemble's writes"); len(keysWith(store, "scheduled-")) != 2 {
			t.Errorf("within an hour, the bucket has %v", keysWith(store, "scheduled-"))
		}
	}
	s.checkAfter(time.Hour)
	s.wantRebuild(s.env.View().LastZxid())
}

// TestUnreadableNewestBackup checks that a rebuild does not silently start from an older state.
func TestUnreadableNewestBackup(t *testing.T) {
	store := buckettest.Start(t)
	s := newBucketSchedule(t, 5)
	s.checkAfter(0)
	s.write()
	store.Intercept(func(w http.ResponseWriter, r *http.Request) bool { // otherwise the log would lead to the same state
		return strings.Contains(r.URL.Path, "/log.") && buckettest.Fail(w, http.StatusForbidden, "AccessDenied", "Access Denied")
	})
	s.clock.pass(time.Hour)
	s.Check(t.Context())
	keys := keysWith(store, "scheduled-")
	newest := store.Objects()[keys[1]]
	store.Put(keys[1], []byte("damaged"))
	_, err := archive.TreeAt(t.Context(), archive.Place{FS: s.disk, Backups: bucketDir}, archive.Latest(), nil)
	if !errors.Is(err, archive.ErrIncomplete) || !strings.Contains(err.Error(), keys[1]) {
		t.Errorf("with a damaged backup: %v", err)
	}
	store.Put(keys[1], newest)
	store.Put(keys[0], []byte("damaged"))
	store.Put("troupe/scheduled-20270120T030000Z-0000000000000001-0x500000012.backup", []byte("of another ensemble"))
	s.wantRebuild(s.env.View().LastZxid())
}

// TestWriteOnlyBucket denies reads and deletions. The retries must not take and upload a backup each.
func TestWriteOnlyBucket(t *testing.T) {
	store := buckettest.Start(t)
	s := newBucketSchedule(t, 5)
	store.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		denied := r.Method != http.MethodPut && strings.Contains(r.URL.Path, "/troupe/")
		return denied && buckettest.Fail(w, http.StatusForbidden, "AccessDenied", "Access Denied")
	})
	for range 3 {
		s.write()
		s.clock.pass(2 * time.Minute)
		s.Check(t.Context())
	}
	if s.Problem() == nil || !strings.Contains(s.Problem().Error(), "AccessDenied") || len(keysWith(store, "scheduled-")) != 1 {
		t.Errorf("%v; the bucket has %v", s.Problem(), keysWith(store, ""))
	}
	store.Intercept(nil)
	s.checkAfter(2 * time.Minute)
}

// TestLocalDirectoryNamedLikeBucket uses a local directory whose name contains "s3:".
func TestLocalDirectoryNamedLikeBucket(t *testing.T) {
	t.Parallel()
	const dir = "./s3:/bucket/prefix"
	s := newScheduled(t, config.Schedule{}, config.Retention{})
	s.Schedule = s.env.newSchedule(dir, config.Schedule{Interval: time.Hour}, config.Retention{Count: 2})
	s.checkAfter(0)
	s.finishSegment()
	s.checkAfter(0)
	state, err := archive.TreeAt(t.Context(), archive.Place{FS: s.disk, Backups: dir}, archive.Latest(), nil)
	if err != nil || state.Tree.LastZxid() != s.env.View().LastZxid() {
		t.Errorf("rebuilt %+v, %v", state, err)
	}
}

// TestRetentionIsRetried denies deletions. That must be reported until it is fixed, and must not stop the archiving.
func TestRetentionIsRetried(t *testing.T) {
	store := buckettest.Start(t)
	s := newBucketSchedule(t, 1)
	store.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		return r.Method == http.MethodDelete && buckettest.Fail(w, http.StatusForbidden, "AccessDenied", "Access Denied")
	})
	s.checkAfter(0)
	for _, wait := range []time.Duration{time.Hour, 2 * time.Minute} {
		logs := len(keysWith(store, "/log."))
		s.finishSegment()
		s.clock.pass(wait)
		s.Check(t.Context())
		if s.wantFinding("AccessDenied"); len(keysWith(store, "/log.")) == logs {
			t.Errorf("after %v, no log was archived", wait)
		}
	}
	store.Intercept(nil)
	if s.checkAfter(2 * time.Minute); len(keysWith(store, "scheduled-")) != 1 {
		t.Errorf("the bucket has %v", keysWith(store, ""))
	}
}
