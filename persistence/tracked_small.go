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
	"github.com/troupekeeper/troupe/persistence/disk"
)

// ownSmallFiles are the small files that only the store writes while the server runs, so any difference from their copies is damage.
var ownSmallFiles = []string{
	formatName, AcceptedEpochFile, CurrentEpochFile, IdentityFile, MembershipFile, originName, logEndName, importMarkName, FollowingFile,
}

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
func (s *Store) verifySmallFiles(now int64) {
	replaced := false
	s.files.locked(func() { replaced = s.files.anchors[0].lost() })
	if replaced {
		return // the directory may belong to another server now, which Guard.Prepare checks
	}
	for _, name := range ownSmallFiles {
		s.verifySmallFile(now, path.Join(s.dir.EpochDir, name), nil)
	}
	s.verifySmallFile(now, path.Join(s.o.DataDir, myIDName), validID)
	if s.o.ValidJoined != nil {
		s.verifySmallFile(now, path.Join(s.o.DataDir, joinedName), s.o.ValidJoined)
	}
}

func validID(text []byte) bool {
	first, _, _ := strings.Cut(string(messages.DecodeText(text)), "\n")
	id, err := strconv.Atoi(strings.TrimSpace(first))
	return err == nil && id >= 0 && id <= messages.MaxServerID
}

// verifySmallFile compares a file with its copy. If valid is not nil, it accepts an operator's edit.
func (s *Store) verifySmallFile(now int64, name string, valid func([]byte) bool) {
	t := s.files
	f := t.smallFiles()[name]
	have, err := disk.ReadSmallFile(s.device, name, maxSmallFile)
	if err == nil && valid != nil && valid(have) {
		f = &smallFile{contents: have}
		t.locked(func() { t.small[name] = f })
	}
	intact := f == nil || (err == nil && bytes.Equal(have, f.contents)) || errors.Is(err, disk.ErrFiles)
	t.locked(func() { intact = intact || f.outdated || t.small[name] != f })
	if intact {
		t.damage.remove(name)
		return
	}
	problem := name + " is damaged"
	if err != nil {
		problem = fmt.Sprintf("%s is missing or unreadable: %v", name, err)
	}
	t.damage.add(name, problem)
	if !s.verification.restores.allow(now) {
		return
	}
	kept, err := s.rewriteSmallFile(name, f)
	s.repairEnded(err)
	if err == nil {
		t.damage.remove(name)
		s.noteRepair(Repair{Problem: problem, Action: "rewrote the file from memory", Kept: kept})
	}
}

// rewriteSmallFile replaces a file with its copy, and returns the path under which it has kept the previous contents, if any. It keeps a
// copy of a file instead of renaming it, because a member that crashed without its epoch file would forget a promise.
func (s *Store) rewriteSmallFile(name string, f *smallFile) (kept string, err error) {
	if exists(s.o.FS, name) {
		prefix, err := s.dir.nextKeptPrefix()
		if err != nil {
			return "", err
		}
		kept = path.Join(path.Dir(name), prefix+path.Base(name))
		info, _ := s.o.FS.Stat(name)
		have, err := disk.ReadSmallFile(s.o.FS, name, maxSmallFile)
		switch {
		case err == nil:
			err = disk.WriteFileAtomic(s.o.FS, kept, have)
		case info.IsDir || path.Dir(name) != s.dir.EpochDir: // a directory cannot be replaced, and an operator's file may have an edit
			err = s.files.FS.Rename(name, kept)
			s.files.noneKept.Store(false)
		}
		if err != nil {
			kept = ""
		}
	}
	return kept, s.files.restore(name, f)
}
