package persistence

import (
	"path"

	"github.com/troupekeeper/troupe/persistence/disk"
)

// recordingFS records every call that can block in Operations. Writes to the transaction log and to the small files, such as the epochs,
// are foreground operations. Snapshots, prepared epochs, reads and deletions are background operations.
type recordingFS struct {
	disk.FS
	ops *Operations
	dir *DataDir // nil until the directories are open
}

func (w *recordingFS) background(name string) bool {
	d := w.dir
	if d == nil || name == d.SnapshotDir || isPreparedEpoch(name) {
		return true
	}
	return name != d.LogDir && name != d.EpochDir && path.Dir(name) != d.LogDir && path.Dir(name) != d.EpochDir
}

func (w *recordingFS) open(name string, background bool, open func(string) (disk.File, error)) (disk.File, error) {
	defer w.ops.End(w.ops.Begin(background))
	file, err := open(name)
	if err != nil {
		return nil, err
	}
	return &recordingFile{File: file, ops: w.ops, background: background}, nil
}

// Create implements disk.FS.
func (w *recordingFS) Create(name string) (disk.File, error) {
	return w.open(name, w.background(name), w.FS.Create)
}

// Open implements disk.FS.
func (w *recordingFS) Open(name string) (disk.File, error) { return w.open(name, true, w.FS.Open) }

// OpenRW implements disk.FS.
func (w *recordingFS) OpenRW(name string) (disk.File, error) {
	return w.open(name, w.background(name), w.FS.OpenRW)
}

// Probe implements disk.Prober. The log's owner probes files before it acknowledges a write, so a probe is a foreground operation.
func (w *recordingFS) Probe(name string) disk.Probe {
	probe := disk.NewProbe(w.FS, name)
	return func() (int64, bool) {
		defer w.ops.End(w.ops.Begin(false))
		return probe()
	}
}

// Rename implements disk.FS.
func (w *recordingFS) Rename(oldName, newName string) error {
	defer w.ops.End(w.ops.Begin(w.background(newName)))
	return w.FS.Rename(oldName, newName)
}

// Remove implements disk.FS.
func (w *recordingFS) Remove(name string) error {
	purged := path.Ext(name) != disk.TempSuffix // a writer removes its temporary file before it creates that file again
	defer w.ops.End(w.ops.Begin(purged || w.background(name)))
	return w.FS.Remove(name)
}

// ReadDir implements disk.FS.
func (w *recordingFS) ReadDir(dir string) ([]string, error) {
	defer w.ops.End(w.ops.Begin(true))
	return w.FS.ReadDir(dir)
}

// MkdirAll implements disk.FS.
func (w *recordingFS) MkdirAll(dir string) error {
	defer w.ops.End(w.ops.Begin(w.background(dir)))
	return w.FS.MkdirAll(dir)
}

// Stat implements disk.FS.
func (w *recordingFS) Stat(name string) (disk.FileInfo, error) {
	defer w.ops.End(w.ops.Begin(true))
	return w.FS.Stat(name)
}

// SyncDir implements disk.FS.
func (w *recordingFS) SyncDir(dir string) error {
	defer w.ops.End(w.ops.Begin(w.background(dir)))
	return w.FS.SyncDir(dir)
}

// Free implements disk.FS.
func (w *recordingFS) Free(dir string) (int64, error) {
	defer w.ops.End(w.ops.Begin(w.background(dir)))
	return w.FS.Free(dir)
}

type recordingFile struct {
	disk.File
	ops        *Operations
	background bool
}

// Read implements disk.File.
func (f *recordingFile) Read(b []byte) (int, error) {
	defer f.ops.End(f.ops.Begin(f.background))
	return f.File.Read(b)
}

// ReadAt implements disk.File.
func (f *recordingFile) ReadAt(b []byte, off int64) (int, error) {
	defer f.ops.End(f.ops.Begin(f.background))
	return f.File.ReadAt(b, off)
}

// Write implements disk.File.
func (f *recordingFile) Write(b []byte) (int, error) {
	defer f.ops.End(f.ops.Begin(f.background))
	return f.File.Write(b)
}

// WriteAt implements disk.File.
func (f *recordingFile) WriteAt(b []byte, off int64) (int, error) {
	defer f.ops.End(f.ops.Begin(f.background))
	return f.File.WriteAt(b, off)
}

// Sync implements disk.File.
func (f *recordingFile) Sync() error {
	defer f.ops.End(f.ops.Begin(f.background))
	return f.File.Sync()
}

// WriteBack implements disk.File.
func (f *recordingFile) WriteBack(off, length int64) error {
	defer f.ops.End(f.ops.Begin(f.background))
	return f.File.WriteBack(off, length)
}

// Truncate implements disk.File.
func (f *recordingFile) Truncate(size int64) error {
	defer f.ops.End(f.ops.Begin(f.background))
	return f.File.Truncate(size)
}

// Preallocate implements disk.File.
func (f *recordingFile) Preallocate(off, length int64) error {
	defer f.ops.End(f.ops.Begin(f.background))
	return f.File.Preallocate(off, length)
}

// Close implements disk.File.
func (f *recordingFile) Close() error {
	defer f.ops.End(f.ops.Begin(f.background))
	return f.File.Close()
}
