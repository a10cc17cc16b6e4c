package backup

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/messages"
	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

const (
	// verifyInterval is the time between two steps of the verification.
	verifyInterval = time.Second
	// verifyAttempts is how often a file must fail, so that a transient error costs nothing.
	verifyAttempts = 2
)

// storedFile is one version of a backup or of an archived log segment, and the result of its verification.
type storedFile struct {
	path      string
	stat      disk.FileInfo
	first     messages.Zxid        // of a segment; 0 for a backup
	directory messages.DirectoryID // of a segment

	verified  bool
	postponed bool // until the next listing, because a failure was inconclusive
	failures  int
	problem   error // nil unless the file has failed verifyAttempts times
	intact    int64 // the length of the segment's start that precedes the problem; 0 if that has no record
	recopied  bool  // this server has already replaced the segment with a new copy
}

// verifier reads each of the files that a restore of the newest state needs, once and in steps.
type verifier struct {
	mu    sync.Mutex
	files []storedFile

	// Only Verify uses these fields.
	reading storedFile
	check   fileCheck // of reading; nil if no file is open
}

// fileCheck verifies one file in steps. Step returns io.EOF at the end of an intact file.
type fileCheck interface {
	Step(maxBytes int64) (int64, error)
	Close() error
}

// watch sets the files to verify, and keeps the results for those that are unchanged. A segment that has grown is not read again, because
// its writer has just read all of it back.
func (v *verifier) watch(files []storedFile) {
	v.mu.Lock()
	defer v.mu.Unlock()
	known := map[string]storedFile{}
	for _, f := range v.files {
		known[f.path] = f
	}
	for i, f := range files {
		old, ok := known[f.path]
		if ok && old.stat == f.stat {
			old.postponed = false
			files[i] = old
			continue
		}
		files[i].verified = ok && f.first != 0 && f.stat.Size > old.stat.Size
		files[i].recopied = old.recopied
	}
	v.files = files
}

// update changes the entry of a file, unless the file has changed or is no longer needed.
func (v *verifier) update(f storedFile, change func(*storedFile)) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if i := slices.IndexFunc(v.files, func(w storedFile) bool { return w.path == f.path && w.stat == f.stat }); i >= 0 {
		change(&v.files[i])
	}
}

// matching returns the files for which a condition holds.
func (v *verifier) matching(condition func(storedFile) bool) []storedFile {
	v.mu.Lock()
	defer v.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(v.files), func(f storedFile) bool { return !condition(f) })
}

// damaged returns the files that have failed the verification and have not been replaced yet.
func (v *verifier) damaged() []storedFile {
	return v.matching(func(f storedFile) bool { return f.problem != nil })
}

// Verify performs one step of the verification of the backup directory, which reads about VerifyRate bytes. It reports whether it had any
// work. The next Check replaces the damaged files. Calls must not overlap, and must all have the same ctx.
func (s *Schedule) Verify(ctx context.Context) (worked bool) {
	v := &s.verifier
	for budget := s.o.VerifyRate; budget > 0; {
		pending := v.matching(func(f storedFile) bool { return !f.verified && !f.postponed })
		if !slices.ContainsFunc(pending, func(f storedFile) bool { return f.path == v.reading.path }) {
			v.closeFile()
		}
		if len(pending) == 0 {
			break
		}
		worked = true
		var n int64
		var err error
		if v.check == nil {
			v.reading = pending[0]
			v.check, err = s.openCheck(ctx, v.reading)
		}
		if err == nil {
			n, err = v.check.Step(budget)
		}
		budget -= n
		switch {
		case errors.Is(err, io.EOF):
			v.update(v.reading, func(f *storedFile) { f.verified = true })
			v.closeFile()
		case err != nil:
			s.noteFailure(ctx, err)
			v.closeFile()
			return true
		}
	}
	return worked
}

func (v *verifier) closeFile() {
	if v.check != nil {
		_ = v.check.Close()
		v.check = nil
	}
}

// noteFailure records that the file that is being read has failed. A file that has changed or has been removed is left to the next listing.
func (s *Schedule) noteFailure(ctx context.Context, err error) {
	v := &s.verifier
	stat, statErr := storedStat(bucket.Mount(ctx, s.o.FS, s.o.Dir), v.reading.path)
	if statErr != nil || stat != v.reading.stat || errors.Is(err, disk.ErrFiles) || errors.Is(err, encryption.ErrKey) || ctx.Err() != nil {
		v.update(v.reading, func(f *storedFile) { f.postponed = true })
		return
	}
	v.update(v.reading, func(f *storedFile) {
		f.failures++
		if f.failures < verifyAttempts {
			return
		}
		f.verified = true
		f.problem = err
		if segment, ok := v.check.(*txnlog.Verifier); ok {
			f.intact = segment.Intact()
		}
	})
}

// storedStat describes a file as it is stored. A segment has its plain name even if it is encrypted.
func storedStat(fsys disk.FS, name string) (disk.FileInfo, error) {
	if stat, err := fsys.Stat(name + encryption.Suffix); err == nil && !encryption.IsBackup(name) {
		return stat, nil
	}
	return fsys.Stat(name)
}

func (s *Schedule) openCheck(ctx context.Context, f storedFile) (fileCheck, error) {
	fsys := s.o.Keys.FS(bucket.Mount(ctx, disk.Uncached(s.o.FS), s.o.Dir))
	if f.first != 0 {
		segment, err := txnlog.OpenCopyVerifier(fsys, txnlog.Segment{Path: f.path, First: uint64(f.first)}, uint64(f.directory))
		if err != nil {
			return nil, err
		}
		return segment, nil
	}
	backup, err := file.Open(fsys, f.path)
	if err != nil {
		return nil, err
	}
	return backup, nil
}
