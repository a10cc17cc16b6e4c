package persistence

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/textfile"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/internal/smallfile"
)

// The files in dataDir that an operator may edit.
const (
	myIDName   = "myid"
	joinedName = "joined"
)

// smallFile is the copy of one version of a small file. The lock of trackedFS protects the fields that change.
//
// A restore must never overwrite a newer version, such as a later epoch, and the file's writer must not wait for a restore. The restore
// therefore registers its temporary file, and the writer removes that file before its own rename. The restore's rename then either has
// already happened or fails.
type smallFile struct {
	contents []byte
	outdated bool   // the store has started to replace or remove the file
	restore  string // the temporary file of a restore in progress
}

// supersede cancels all restores of a file that the store is about to change.
func (t *trackedFS) supersede(name string) error {
	temp := ""
	t.locked(func() {
		if f := t.small[name]; f != nil {
			f.outdated, temp = true, f.restore
		}
	})
	if temp == "" {
		return nil
	}
	return disk.RemoveIfExists(t.FS, temp)
}

// restore durably writes the copy f to its file, unless the file is being replaced.
func (t *trackedFS) restore(name string, f *smallFile) error {
	temp, current := name+".restore"+disk.TempSuffix, false
	t.locked(func() {
		current = !f.outdated && !t.restoring[name]
		t.restoring[name] = t.restoring[name] || current
	})
	if !current {
		return nil
	}
	defer t.locked(func() { t.restoring[name], f.restore = false, "" })
	if err := disk.WriteFileAtomic(t.FS, temp, f.contents); err != nil {
		return fmt.Errorf("restore %s: %w", name, err)
	}
	t.locked(func() { current, f.restore = !f.outdated, temp })
	if !current {
		return disk.RemoveIfExists(t.FS, temp)
	}
	err := disk.Publish(t.FS, temp, name)
	t.locked(func() {
		if f.outdated && errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
		if err == nil && name == t.dir.format {
			t.anchors[0].probe = t.Probe(name)
		}
	})
	return err
}

// verifySmallFiles rewrites the small files that are damaged or missing.
func (v *verifier) verifySmallFiles(now int64) {
	s := v.store
	if s.files.replaced() {
		return
	}
	for _, name := range smallfile.Mirrored {
		v.verifySmallFile(now, s.dir.small.Path(name), nil)
	}
	v.verifySmallFile(now, path.Join(s.o.DataDir, myIDName), validID)
	if s.o.ValidJoined != nil {
		v.verifySmallFile(now, path.Join(s.o.DataDir, joinedName), s.o.ValidJoined)
	}
	v.verifyLogEnd(now, s.device)
}

func (v *verifier) verifyLogEnd(now int64, fsys disk.FS) {
	s := v.store
	logEnd := s.dir.small.Path(smallfile.LogEnd)
	s.files.damage.remove(logEnd)
	s.logEnd.Restore(fsys, func(readErr error, rewrite func() error) { v.repairSmallFile(now, logEnd, readErr, rewrite) })
}

func validID(s []byte) bool {
	first, _, _ := strings.Cut(string(textfile.ToUTF8(s)), "\n")
	id, err := strconv.Atoi(strings.TrimSpace(first))
	return err == nil && id >= 0 && id <= messages.MaxServerID
}

// verifySmallFile compares a file with its copy. If valid is not nil, it accepts an operator's edit.
func (v *verifier) verifySmallFile(now int64, name string, valid func([]byte) bool) {
	t := v.store.files
	f := t.smallFiles()[name]
	have, err := disk.ReadSmallFile(v.store.device, name, smallfile.MaxBytes)
	if err == nil && valid != nil && valid(have) {
		f = &smallFile{contents: have}
		t.locked(func() { t.small[name] = f })
	}
	intact := f == nil || (err == nil && bytes.Equal(have, f.contents))
	t.locked(func() { intact = intact || f.outdated || t.small[name] != f })
	if intact {
		t.damage.remove(name)
		return
	}
	v.repairSmallFile(now, name, err, func() error { return t.restore(name, f) })
}

// repairSmallFile rewrites a file that differs from its copy. err is the error of reading it, or nil.
func (v *verifier) repairSmallFile(now int64, name string, err error, rewrite func() error) {
	if v.inconclusive(name, err) {
		return
	}
	s, t := v.store, v.store.files
	problem := name + " is damaged"
	if err != nil {
		problem = fmt.Sprintf("%s is missing or unreadable: %v", name, err)
	}
	t.damage.add(name, problem)
	if !v.restores.allow(now) {
		return
	}
	kept := t.preserve(name)
	err = rewrite()
	v.repairEnded(err)
	if err == nil {
		t.damage.remove(name)
		s.repairs.note(Repair{Problem: problem, Action: "rewrote the file from memory", Kept: kept})
	}
}

// preserve quarantines the contents of a small file that is about to be rewritten, and returns their path, or "" if it cannot. It copies
// the file instead of renaming it, because a member that crashed without its epoch file would forget a promise.
func (t *trackedFS) preserve(name string) string {
	var dir *DataDir
	t.locked(func() { dir = t.dir })
	prefix, err := dir.quarantine.NextPrefix()
	if err != nil || !exists(t, name) {
		return ""
	}
	target := path.Join(path.Dir(name), prefix+path.Base(name))
	info, _ := t.Stat(name)
	have, err := disk.ReadSmallFile(t, name, smallfile.MaxBytes)
	switch {
	case err == nil:
		err = disk.WriteFileAtomic(t, target, have)
	case info.IsDir || path.Dir(name) != dir.EpochDir: // a directory cannot be replaced, and an operator's file may have an edit
		err = t.FS.Rename(name, target)
		t.noQuarantine.Store(false)
	}
	if err != nil {
		return ""
	}
	return target
}

// restoreFromMemory rewrites a small file that a running server has failed to read, and reports whether it has.
func (s *Store) restoreFromMemory(name string, readErr error) (restored bool) {
	if _, tracking := s.files.baseZxid(); !tracking || disk.Denied(readErr) || s.files.replaced() {
		return false
	}
	file := s.dir.small.Path(name)
	repair := func(_ error, rewrite func() error) {
		kept := s.files.preserve(file)
		restored = rewrite() == nil
		if restored {
			s.repairs.note(Repair{Problem: file + " was missing, damaged or unreadable", Action: "rewrote the file from memory", Kept: kept})
		}
	}
	if name == smallfile.LogEnd {
		s.logEnd.Restore(s.o.FS, repair)
	} else if f := s.files.smallFiles()[file]; f != nil {
		repair(nil, func() error { return s.files.restore(file, f) })
	}
	return restored
}
