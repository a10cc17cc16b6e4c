package provision

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/limited"
)

const (
	public fs.FileMode = 0o644
	secret fs.FileMode = 0o600
)

// A file is written relative to the directory of a batch.
type file struct {
	path    string
	mode    fs.FileMode
	data    []byte
	replace bool // an existing file is replaced
}

// A batch is a set of files that are written together. Its zero value with a directory is ready for use.
type batch struct {
	dir   string
	fresh []string // directories that must not exist yet
	files []file
	undo  []func() error

	obsolete []string // files that are removed after all others are written
	warnings []string // for the user, once the files are written
	risks    []string // prevent a change of the hosts without --force
}

func (b *batch) warn(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(b.warnings, text) {
		b.warnings = append(b.warnings, text)
	}
}

// risk adds a reason to refuse a change of the hosts.
func (b *batch) risk(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(b.risks, text) {
		b.risks = append(b.risks, text)
	}
}

func (b *batch) has(path string) bool {
	return slices.ContainsFunc(b.files, func(f file) bool { return f.path == path })
}

func (b *batch) add(mode fs.FileMode, data []byte, path ...string) {
	b.files = append(b.files, file{path: filepath.Join(path...), mode: mode, data: data})
}

func (b *batch) replace(mode fs.FileMode, data []byte, path ...string) {
	b.files = append(b.files, file{path: filepath.Join(path...), mode: mode, data: data, replace: true})
}

// commit writes all files durably. After an error, it has removed what it created and restored what it replaced.
func (b *batch) commit() error {
	err := b.write()
	if err == nil {
		return nil
	}
	var failed error
	for _, undo := range slices.Backward(b.undo) {
		failed = errors.Join(failed, undo())
	}
	if failed != nil {
		return fmt.Errorf("%w; failed to undo the changes: %w", err, failed)
	}
	return fmt.Errorf("%w; nothing was changed", err)
}

func (b *batch) write() error {
	if err := errors.Join(b.recordIssued(), b.convertForClients()); err != nil {
		return err
	}
	for _, dir := range b.fresh {
		if _, err := os.Lstat(filepath.Join(b.dir, dir)); err == nil {
			return fmt.Errorf("%s already exists and is never overwritten", filepath.Join(b.dir, dir))
		}
	}
	for _, f := range b.files {
		path := filepath.Join(b.dir, f.path)
		if err := b.makeDir(filepath.Dir(path)); err != nil {
			return err
		}
		if err := b.writeFile(path, f); err != nil {
			return err
		}
		if err := (disk.OSFS{}).SyncDir(filepath.Dir(path)); err != nil {
			return err
		}
	}
	for _, name := range b.obsolete {
		path := filepath.Join(b.dir, name)
		old, err := limited.ReadFile(path, limited.Keys)
		if err == nil {
			err = os.Remove(path)
		}
		if err != nil {
			return err
		}
		b.undo = append(b.undo, func() error { return os.WriteFile(path, old, secret) })
	}
	return nil
}

// makeDir is like os.MkdirAll, and records the directories that it creates.
func (b *batch) makeDir(dir string) error {
	parent := filepath.Dir(dir)
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || parent == dir {
		return err
	}
	if err := b.makeDir(parent); err != nil {
		return err
	}
	mode := fs.FileMode(0o755)
	if dir == filepath.Join(b.dir, adminDir) {
		mode = 0o700
	}
	if err := os.Mkdir(dir, mode); err != nil {
		return err
	}
	b.undo = append(b.undo, func() error { return os.Remove(dir) })
	return disk.OSFS{}.SyncDir(parent)
}

func (b *batch) writeFile(path string, f file) error {
	if old, err := limited.ReadFile(path, limited.Keys); f.replace && !errors.Is(err, fs.ErrNotExist) {
		if err == nil {
			err = replaceFile(path, f.data, f.mode)
		}
		if err == nil {
			b.undo = append(b.undo, func() error { return replaceFile(path, old, f.mode) })
		}
		return err
	}
	out, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, f.mode)
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s already exists and is never overwritten", path)
	}
	if err != nil {
		return err
	}
	b.undo = append(b.undo, func() error { return os.Remove(path) })
	return fill(out, f.data)
}

// replaceFile replaces a file atomically, so that a running server never reads a part of it. The file keeps its owner, so that the server
// can still read it after root has renewed it.
func replaceFile(path string, data []byte, mode fs.FileMode) error {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	out, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".*")
	if err != nil {
		return err
	}
	if err = errors.Join(out.Chmod(mode), copyOwner(path, out), fill(out, data)); err == nil {
		err = os.Rename(out.Name(), path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(out.Name()))
	}
	return nil
}

// fill writes, syncs and closes a file.
func fill(out *os.File, data []byte) error {
	_, err := out.Write(data)
	return errors.Join(err, out.Sync(), out.Close())
}
