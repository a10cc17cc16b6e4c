package persistence

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages/textfile"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/internal/logend"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// The pace of the verification. Times are in microseconds.
const (
	verifyIntervalUs = 10_000_000 // between two checks of the small files, and the shortest rest between two passes
	restPerStepUs    = 10_000_000 // the rest after a pass for each of its steps, which take a second each
	maxRestUs        = 24 * 3600 * 1_000_000
	maxIdleDoublings = 4 // the rest doubles with each pass that finds the log as long as before
)

// verifier is the state of Verify.
type verifier struct {
	store    *Store
	files    []string  // the files that the pass has not finished
	open     fileCheck // of files[0]; nil if it is not open
	passes   int
	nextPass int64 // monotonic microseconds
	nextText int64 // the same for the small files
	restores rateLimit

	bytes  int64  // verified in this pass
	logEnd uint64 // the recorded end of the log after the previous pass
	idle   int    // the number of consecutive passes with that end
}

// fileCheck verifies one file in steps. Step returns io.EOF at the end of an intact file.
type fileCheck interface {
	Step(maxBytes int64) (int64, error)
	Close() error
}

// Verify performs one step of the background verification, which reads about maxBytes. It returns the number of bytes verified, and whether
// the step has completed a pass. A pass covers the files that a restart needs, and one of the older files in turn. Verify rewrites a
// damaged small file itself, and leaves a snapshot or a segment to the Guard. now is in monotonic microseconds.
//
// Calls must not overlap, but may run concurrently with any other method except Close. The reads are not recorded in Operations.
func (s *Store) Verify(now, maxBytes int64) (verified int64, complete bool) {
	v := &s.verifier
	base, tracking := s.files.baseZxid()
	if !tracking {
		return 0, false
	}
	if now >= v.nextText {
		v.nextText = now + verifyIntervalUs
		v.verifySmallFiles(now)
	}
	if len(v.files) == 0 {
		if now < v.nextPass {
			return 0, false
		}
		v.files, v.bytes = v.filesToVerify(base, v.passes), 0
		v.passes++
	}
	for len(v.files) > 0 && verified < maxBytes {
		name, n, err := v.files[0], int64(0), io.EOF
		if exists(s.device, name) && !s.files.damage.has(name) {
			n, err = v.continueCheck(name, maxBytes-verified)
		}
		verified += n
		if err == nil {
			continue
		}
		v.closeFile()
		if !errors.Is(err, io.EOF) {
			_ = v.checkDevice(name) // the error may be transient, or the file may have been truncated or purged in the meantime
		}
		v.files = v.files[1:]
		complete = len(v.files) == 0
	}
	v.bytes += verified
	if complete {
		v.nextPass = now + v.rest(v.bytes/max(maxBytes, 1<<20))
	}
	return verified, complete
}

// rest returns the time until the next pass, after one with the given number of steps.
func (v *verifier) rest(steps int64) int64 {
	end, _ := logend.Read(v.store.logEnd.Files)
	v.idle++
	if end.Last != v.logEnd {
		v.logEnd, v.idle = end.Last, 0
	}
	return min(max((steps*restPerStepUs)<<min(v.idle, maxIdleDoublings), verifyIntervalUs), maxRestUs)
}

func (v *verifier) continueCheck(name string, maxBytes int64) (int64, error) {
	if v.open == nil {
		check, err := v.openCheck(v.store.device, name)
		if err != nil {
			return 0, err
		}
		v.open = check
	}
	return v.open.Step(maxBytes)
}

func (v *verifier) closeFile() {
	if v.open != nil {
		_ = v.open.Close()
		v.open = nil
	}
}

// filesToVerify lists the files of a pass. Guard.Lost reports a directory that is missing.
func (v *verifier) filesToVerify(base uint64, pass int) (needed []string) {
	s := v.store
	snapshots, _ := snapshot.List(s.device, s.dir.SnapshotDir)
	segments, _ := txnlog.ListSegments(s.device, s.dir.LogDir)
	var older []string
	add := func(name string, old bool) {
		if old {
			older = append(older, name)
		} else {
			needed = append(needed, name)
		}
	}
	for _, f := range snapshots {
		add(f.Path, f.Zxid < base)
	}
	for i, seg := range segments {
		add(seg.Path, i+1 < len(segments) && segments[i+1].First <= base+1)
	}
	if len(older) > 0 {
		needed = append(needed, older[pass%len(older)])
	}
	return needed
}

func (v *verifier) openCheck(fsys disk.FS, name string) (fileCheck, error) {
	s := v.store
	if path.Dir(name) == s.dir.SnapshotDir {
		return snapshot.Open(fsys, name, s.dir.DatabaseID)
	}
	segments, _ := txnlog.ListSegments(s.device, s.dir.LogDir) // a failure is no evidence against this file
	i := slices.IndexFunc(segments, func(seg txnlog.Segment) bool { return seg.Path == name })
	if i < 0 {
		return nil, fs.ErrNotExist
	}
	return txnlog.OpenVerifier(fsys, segments[i:], s.dir.DatabaseID, &s.written)
}

// CheckFile verifies a whole snapshot or log segment of this store. If the file is damaged or unreadable, CheckFile requests a repair and
// returns the problem. A file that does not exist is not an error. It reads through the page cache. Any goroutine may call it.
func (s *Store) CheckFile(name string) error {
	if s.verifier.readWhole(s.cached, name) == nil {
		return nil
	}
	return s.verifier.checkDevice(name)
}

// readWhole returns nil if it can read and verify a whole snapshot or log segment.
func (v *verifier) readWhole(fsys disk.FS, name string) error {
	check, err := v.openCheck(fsys, name)
	if err != nil {
		return err
	}
	defer check.Close()
	if _, err := check.Step(math.MaxInt64); !errors.Is(err, io.EOF) {
		return err
	}
	return nil
}

// checkDevice is like CheckFile, but reads past the page cache.
func (v *verifier) checkDevice(name string) error {
	err := v.readWhole(v.store.device, name)
	switch {
	case err == nil, errors.Is(err, fs.ErrNotExist), v.inconclusive(name, err):
		return nil
	case errors.Is(err, disk.ErrDamaged):
		err = errors.New(problemOf(err))
	default:
		err = fmt.Errorf("%s is unreadable: %w", name, err)
	}
	v.store.files.damage.add(name, err.Error())
	return err
}

// StoredID returns the id that the file myid had at its last verification. ok is false if it had none. Any goroutine may call it, and it
// never waits for the disk.
func (s *Store) StoredID() (id int, ok bool) {
	f := s.files.smallFiles()[path.Join(s.o.DataDir, myIDName)]
	if f == nil {
		return 0, false
	}
	first, _, _ := strings.Cut(string(textfile.ToUTF8(f.contents)), "\n")
	id, err := strconv.Atoi(strings.TrimSpace(first))
	return id, err == nil
}

// Suspect checks the files that may have caused an error in reading the log or a snapshot. It reports whether one of them is damaged,
// in which case a repair follows. An io.EOF means that the log ended too early. Any goroutine may call it.
func (s *Store) Suspect(err error) (damaged bool) {
	var damage *disk.DamageError
	var failed *fs.PathError
	name := ""
	switch {
	case errors.As(err, &damage):
		name = damage.File
	case errors.As(err, &failed):
		name = failed.Path
	case !errors.Is(err, io.EOF):
		return false
	}
	check := func(name string) bool { return s.files.damage.has(name) || s.verifier.checkDevice(name) != nil }
	if path.Dir(name) == s.dir.SnapshotDir {
		return check(name)
	}
	segments, _ := txnlog.ListSegments(s.device, s.dir.LogDir)
	i := slices.IndexFunc(segments, func(seg txnlog.Segment) bool { return seg.Path == name })
	if name == "" {
		i = len(segments) - 1
	}
	// A reader reports a gap at the segment after it.
	return i >= 0 && (check(segments[i].Path) || (i > 0 && check(segments[i-1].Path)))
}

// inconclusive reports whether an error of reading a file is no evidence of damage. Obstacle reports the error if access was denied.
func (v *verifier) inconclusive(name string, err error) bool {
	if disk.Denied(err) {
		v.store.access.denied.Store(&name)
	}
	return disk.Denied(err) || errors.Is(err, disk.ErrFiles)
}

func (v *verifier) repairEnded(err error) {
	if v.store.files.damage.attempted(err) {
		v.store.o.Notice(fmt.Sprintf("failed to repair damaged files in %s; will retry: %v", v.store.dir.EpochDir, err))
	}
}
