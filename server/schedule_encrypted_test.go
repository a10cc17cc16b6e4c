package server_test

import (
	"bytes"
	"crypto/rand"
	"errors"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/bucket/buckettest"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/history"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature/backup"
)

// keyRings returns two unrelated key files, and one that has the second key before the first.
func keyRings(t *testing.T) (first, second, both *encryption.Keys) {
	t.Helper()
	a, errA := encryption.Generate()
	b, errB := encryption.Generate()
	first, errFirst := encryption.Parse("first", a)
	second, errSecond := encryption.Parse("second", b)
	both, err := encryption.Parse("both", slices.Concat(b, a))
	disktest.Must(t, errors.Join(errA, errB, errFirst, errSecond, err))
	return first, second, both
}

// useKeys replaces the schedule, as a restart with another key file does.
func (s *scheduled) useKeys(dir string, keys *encryption.Keys, keep int) {
	s.Schedule = backup.NewSchedule(s.env.Backups, backup.ScheduleOptions{
		FS: s.disk, Dir: dir, Store: s.env.Store, Every: config.Schedule{Interval: time.Hour}, Keep: config.Retention{Count: keep}, Keys: keys,
		Leads: func() bool { return true }, Applied: s.env.View().LastZxid, Now: func() time.Time { return time.UnixMilli(s.clock.WallMs()) },
		VerifyRate: 100 << 10,
	})
}

// stored returns the contents of the backups and log segments in a backup directory, by their paths.
func (s *scheduled) stored(dir string) map[string][]byte {
	s.Helper()
	fsys := bucket.Mount(s.Context(), s.disk, dir)
	files := map[string][]byte{}
	for dirs := []string{dir}; len(dirs) > 0; dirs = dirs[1:] {
		names, err := fsys.ReadDir(dirs[0])
		disktest.Must(s.T, err)
		for _, name := range names {
			file := bucket.Join(dirs[0], name)
			if info, _ := fsys.Stat(file); info.IsDir {
				dirs = append(dirs, file)
			} else if encryption.IsBackup(name) || strings.HasPrefix(name, "log.") {
				files[file], err = disk.ReadSmallFile(fsys, file, 1<<30)
				disktest.Must(s.T, err)
			}
		}
	}
	return files
}

// newest rebuilds the newest state from a directory alone. It returns an error unless that is the server's state.
func (s *scheduled) newest(dir string, keys *encryption.Keys) error {
	s.Helper()
	state, err := archive.TreeAt(s.Context(), archive.Place{FS: s.disk, Backups: dir, Keys: keys}, archive.Latest(), nil)
	if want := s.env.View().LastZxid(); err == nil && state.Tree.LastZxid() != want {
		s.Errorf("rebuilt %v without an error, want %v", state.Tree.LastZxid(), want)
	}
	return err
}

func inEachStore(t *testing.T, test func(s *scheduled, dir string)) {
	t.Helper()
	buckettest.Start(t)
	for _, dir := range []string{backupDir, bucketDir} {
		t.Run(path.Base(dir), func(t *testing.T) { test(newScheduled(t, config.Schedule{}, config.Retention{}), dir) })
	}
}

// The key is set in the middle of a segment, and is then rotated. Retention removes all forms of the files.
func TestEncryptionIsTurnedOnAndRotated(t *testing.T) {
	first, second, both := keyRings(t)
	inEachStore(t, func(s *scheduled, dir string) {
		for _, keys := range []*encryption.Keys{nil, first, both} {
			s.useKeys(dir, keys, 2)
			for range 2 {
				s.write()
				s.checkAfter(time.Minute)
				disktest.Must(s.T, s.newest(dir, keys))
			}
			s.finishSegment()
			s.checkAfter(time.Minute)
		}
		_, err := s.env.Store.Purge(1, "")
		disktest.Must(s.T, err)
		view := s.env.View()
		source := history.Source{FS: s.disk, Store: s.env.Store, Upto: view.LastZxid(), Archive: dir, Tree: view.Tree, Keys: both}
		if found, err := history.Read(s.Context(), source, history.Query{Path: "/n6", Limit: 9}); err != nil || len(found.Changes) != 1 {
			s.Errorf("the history is %+v, %v", found, err)
		}
		source.Keys = second
		if found, err := history.Read(s.Context(), source, history.Query{Path: "/n6", Limit: 9}); err != nil ||
			!strings.Contains(strings.Join(found.Notes, "\n"), ".age is encrypted") {
			s.Errorf("without the first key, the history is %+v, %v", found, err)
		}
		for range 3 {
			s.checkAfter(time.Hour)
			s.write()
			s.checkAfter(time.Minute)
		}
		for name, data := range s.stored(dir) {
			if _, err := second.Decrypt(name, bytes.NewReader(data), int64(len(data))); err != nil || !strings.HasSuffix(name, ".age") {
				s.Errorf("retention has left %s: %v", name, err)
			}
		}
		disktest.Must(s.T, s.newest(dir, second))
	})
}

// A server with another key or none reports the files that it cannot read, and leaves them alone. No restore skips them.
func TestFilesWithoutTheirKey(t *testing.T) {
	first, second, both := keyRings(t)
	for _, wrong := range []*encryption.Keys{second, nil} {
		inEachStore(t, func(s *scheduled, dir string) {
			s.useKeys(dir, wrong, 5)
			s.checkAfter(0)
			s.useKeys(dir, first, 5)
			for _, wait := range []time.Duration{time.Minute, time.Hour, time.Minute} {
				s.write()
				s.checkAfter(wait)
				if err := s.newest(dir, wrong); !errors.Is(err, encryption.ErrKey) || !strings.Contains(err.Error(), ".age") {
					s.Errorf("a restore without the key: %v", err)
				}
			}
			if c, err := (archive.Place{FS: s.disk, Backups: dir, Keys: wrong}).Catalog(s.Context(), true); err != nil || !c.KeyMissing {
				s.Errorf("the catalog is %+v, %v", c, err)
			}
			before := s.stored(dir)
			s.useKeys(dir, wrong, 1)
			for range 3 {
				s.finishSegment()
				s.checkAfter(time.Hour)
			}
			after := s.stored(dir)
			for name, data := range before {
				if _, err := first.Decrypt(name, bytes.NewReader(data), int64(len(data))); err == nil && !bytes.Equal(after[name], data) {
					s.Errorf("%s was changed or removed", name)
				}
			}
			if !errors.Is(s.KeyError(), encryption.ErrKey) {
				s.Errorf("the schedule reports %v", s.KeyError())
			}
			disktest.Must(s.T, s.newest(dir, both))
		})
	}
}

// The leader replaces the copy of its unfinished segment during each request of a rebuild in turn.
func TestEncryptedSegmentIsReplacedDuringARebuild(t *testing.T) {
	store := buckettest.Start(t)
	keys, _, _ := keyRings(t)
	s := newScheduled(t, config.Schedule{}, config.Retention{})
	s.useKeys(bucketDir, keys, 2)
	s.checkAfter(0)
	var copies [][]byte
	for i := range 2 {
		value := make([]byte, 200<<10)
		_, _ = rand.Read(value)
		_, err := s.client.Create(t.Context(), "/large"+strconv.Itoa(i), value, client.Persistent)
		disktest.Must(t, err)
		s.checkAfter(time.Minute)
		copies = append(copies, store.Objects()[keysWith(store, "/log.")[0]])
	}
	for replaced, reached := 1, true; reached; replaced++ {
		name := keysWith(store, "/log.")[0]
		store.Put(name, copies[0])
		replace := sync.OnceFunc(func() { store.Put(name, copies[1]) })
		before, _ := store.Counts()
		store.Intercept(func(http.ResponseWriter, *http.Request) bool {
			if n, _ := store.Counts(); n >= before+replaced {
				replace()
			}
			return false
		})
		state, err := archive.TreeAt(t.Context(), archive.Place{FS: s.disk, Backups: bucketDir, Keys: keys}, archive.Latest(), nil)
		if err != nil || state.Tree.LastZxid() < s.env.View().LastZxid()-1 {
			t.Fatalf("replaced at request %d: %+v, %v", replaced, state, err)
		}
		after, _ := store.Counts()
		reached = after >= before+replaced
	}
}

func TestLongWaitForAnExtraBackupIsReported(t *testing.T) {
	t.Parallel()
	s := newScheduled(t, config.Schedule{}, config.Retention{})
	s.Schedule = s.scheduleOn(&share{FS: s.disk, free: 1 << 20, create: func() { s.clock.pass(2 * time.Minute) }})
	s.checkAfter(0)
	s.purgeUncopiedLog()
	s.checkAfter(time.Minute)
	s.checkAfter(3 * time.Minute)
	s.wantFinding("the log has not been archived for 3m")
	s.checkAfter(5 * time.Minute)
	if found := s.Schedule.Findings(); found != nil {
		t.Errorf("after the extra backup: %+v", found)
	}
}

func TestManualBackupDoesNotDelayTheArchive(t *testing.T) {
	t.Parallel()
	s := newScheduled(t, config.Schedule{Interval: time.Hour}, config.Retention{Count: 2})
	disktest.Must(t, disk.MkdirDurable(s.disk, backupDir))
	err := saveManually(t, s.env.Backups, s.disk, backupDir+"/mine.backup")
	disktest.Must(t, err)
	for range 2 {
		s.write()
		s.checkAfter(time.Minute)
		disktest.Must(t, s.newest(backupDir, nil))
	}
}

// The key is rotated, and the old one is dropped too early. Its backup keeps the log that follows it, but only until it has expired.
func TestLockedBackupKeepsItsLogUntilItExpires(t *testing.T) {
	t.Parallel()
	first, second, both := keyRings(t)
	s := newScheduled(t, config.Schedule{}, config.Retention{})
	s.useKeys(backupDir, first, 3)
	s.checkAfter(0)
	s.useKeys(backupDir, both, 3)
	s.write()
	when := archive.When{Zxid: s.env.View().LastZxid()}
	s.finishSegment()
	s.checkAfter(time.Minute)
	s.useKeys(backupDir, second, 3)
	for saved := 1; saved <= 3; saved++ {
		s.write()
		s.checkAfter(time.Hour)
		_, err := archive.TreeAt(t.Context(), archive.Place{FS: s.disk, Backups: backupDir, Keys: both}, when, nil)
		if (err == nil) != (saved < 3) {
			t.Errorf("after %d further backups, a restore from the first one: %v", saved, err)
		}
	}
	if _, err := archive.Gaps(t.Context(), second.FS(s.disk), backupDir); !errors.Is(err, encryption.ErrKey) {
		t.Errorf("the search for gaps without the first key: %v", err)
	}
}

// The key is lost. The files that it leaves behind must not block a restore of the later ones, whatever retention removes.
func TestLostKeyBlocksNoLaterState(t *testing.T) {
	first, second, _ := keyRings(t)
	inEachStore(t, func(s *scheduled, dir string) {
		s.useKeys(dir, first, 1)
		s.checkAfter(0)
		s.finishSegment()
		s.checkAfter(time.Minute)
		s.useKeys(dir, second, 1)
		s.checkAfter(0)
		for range 3 {
			s.write()
			for _, wait := range []time.Duration{time.Minute, time.Hour} {
				s.checkAfter(wait)
				disktest.Must(s.T, s.newest(dir, second))
			}
		}
	})
}

// Each segment in turn is damaged in its header, which also stands for any truncation of an encrypted file. The earlier ones stay usable.
func TestUnreadableSegmentBlocksNoEarlierOne(t *testing.T) {
	t.Parallel()
	text, err := encryption.Generate()
	disktest.Must(t, err)
	reread := func() *encryption.Keys {
		keys, err := encryption.Parse("keys", text)
		disktest.Must(t, err)
		return keys
	}
	for _, keys := range []*encryption.Keys{nil, reread()} {
		s := newScheduled(t, config.Schedule{}, config.Retention{})
		s.useKeys(backupDir, keys, 3)
		s.checkAfter(0)
		for range 3 {
			s.finishSegment()
		}
		s.checkAfter(time.Minute)
		for name := range s.stored(backupDir) {
			start, isSegment := disk.ParseNumberedName("log.", strings.TrimSuffix(path.Base(name), ".age"))
			if !isSegment {
				continue
			}
			disktest.Flip(t, s.disk, name, 0, 1)
			if keys != nil {
				keys = reread() // without cached headers
			}
			before := archive.When{Zxid: messages.Zxid(start - 1)}
			if _, err := archive.TreeAt(t.Context(), archive.Place{FS: s.disk, Backups: backupDir, Keys: keys}, before, nil); err != nil {
				t.Errorf("the state before %s: %v", name, err)
			}
			if err := s.newest(backupDir, keys); !errors.Is(err, archive.ErrIncomplete) || !strings.Contains(err.Error(), name) {
				t.Errorf("the newest state with damage in %s: %v", name, err)
			}
			disktest.Flip(t, s.disk, name, 0, 1)
		}
	}
}
