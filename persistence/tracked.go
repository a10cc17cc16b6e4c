package persistence

import (
	"errors"
	"maps"
	"math"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/internal/quarantine"
	"github.com/troupekeeper/troupe/persistence/internal/smallfile"
	"github.com/troupekeeper/troupe/persistence/snapshot"
)

// trackedFS is the store's file system. The store publishes every file with Rename and deletes it with Remove, so trackedFS knows which
// files the next recovery needs. Any other change to those files must have come from outside the store. trackedFS is safe for
// concurrent use.
type trackedFS struct {
	disk.FS
	damage       damageList
	noQuarantine atomic.Bool // there are no quarantined files

	mu        sync.Mutex
	dir       *DataDir              // nil before the first recovery
	base      *trackedFile          // the snapshot that was loaded or written last; nil if there is none
	segments  []*trackedFile        // the segments that recovery reads after the base snapshot, oldest first
	anchors   []*trackedFile        // the format file and the log directory
	logStamp  int64                 // the log directory's stamp before the last check that found all segments; see disk.Probe
	small     map[string]*smallFile // copies of myid, the epochs and the other small files, by path
	restoring map[string]bool       // the small files that are being rewritten from their copies
}

type trackedFile struct {
	path    string
	zxid    uint64 // the zxid in the file name
	minSize int64
	probe   disk.Probe
}

func (f *trackedFile) lost() bool {
	size, present := f.probe()
	return !present || size < f.minSize
}

// Probe implements disk.Prober.
func (t *trackedFS) Probe(name string) disk.Probe { return disk.NewProbe(t.FS, name) }

// Rename implements disk.FS. The rename may be slow, so it runs without the lock, and neither name is tracked while it runs.
func (t *trackedFS) Rename(oldName, newName string) error {
	err := errors.Join(t.supersede(oldName), t.supersede(newName))
	t.forget(oldName, true)
	t.forget(newName, false)
	if err == nil {
		err = t.FS.Rename(oldName, newName)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if err != nil {
		if f := t.small[newName]; f != nil {
			t.small[newName] = &smallFile{contents: f.contents}
		}
		return err
	}
	t.damage.remove(oldName)
	t.damage.remove(newName)
	if t.dir != nil {
		t.add(newName)
	}
	return nil
}

// Remove implements disk.FS.
func (t *trackedFS) Remove(name string) error {
	if err := t.supersede(name); err != nil {
		return err
	}
	t.forget(name, true)
	t.damage.remove(name)
	return t.FS.Remove(name)
}

// forget stops probing a file. If contents is true, it also discards the copy in memory.
func (t *trackedFS) forget(name string, contents bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	named := func(f *trackedFile) bool { return f.path == name }
	if t.base != nil && named(t.base) {
		t.base = nil
	}
	t.segments = slices.DeleteFunc(t.segments, named)
	if contents {
		delete(t.small, name)
	}
}

// track starts tracking the files that a successful recovery has just used. base is the zxid of the loaded snapshot.
func (t *trackedFS) track(dir *DataDir, dataDir string, base messages.Zxid) error {
	snapshots, segments, err := dir.list()
	if err != nil {
		return err
	}
	names, err := t.ReadDir(dir.EpochDir)
	if err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	previous := t.small
	if t.dir == nil || t.anchors[0].lost() {
		previous = nil
	}
	t.dir, t.base, t.segments, t.small = dir, nil, nil, map[string]*smallFile{}
	t.noQuarantine.Store(false)
	for _, s := range segments {
		t.add(s.Path)
	}
	if i := slices.IndexFunc(snapshots, func(f snapshot.File) bool { return f.Zxid == uint64(base) }); i >= 0 {
		t.add(snapshots[i].Path)
	}
	for _, name := range names {
		t.add(path.Join(dir.EpochDir, name))
	}
	t.mirror(path.Join(dataDir, myIDName))
	t.mirror(path.Join(dataDir, joinedName))
	for name, f := range previous { // a file may have been damaged since it was copied
		if path.Dir(name) != dir.EpochDir || slices.Contains(smallfile.Mirrored, path.Base(name)) {
			t.small[name] = f
		}
	}
	if t.small[dir.format] == nil { // it was lost since the directory was opened, and no repair could finish without a copy
		t.small[dir.format] = &smallFile{contents: smallfile.Encode(dir.formatLine(dir.state))}
	}
	t.anchor()
	return nil
}

// anchor creates probes for the current format file and log directory, so that later checks detect if either is removed or replaced. The
// caller holds the lock.
func (t *trackedFS) anchor() {
	t.anchors = []*trackedFile{{path: t.dir.format, probe: t.Probe(t.dir.format)}, {path: t.dir.LogDir, probe: t.Probe(t.dir.LogDir)}}
}

// add tracks a file that has its final name. The caller holds the lock.
func (t *trackedFS) add(name string) {
	dir, base := path.Dir(name), path.Base(name)
	_, number, _ := strings.Cut(base, ".")
	zxid, numbered := disk.ParseNumberedName("", number)
	switch {
	case strings.HasPrefix(base, quarantine.Prefix):
		t.noQuarantine.Store(false)
	case strings.HasPrefix(base, lossPrefix): // a repair must not restore a marker that an operator has removed
	case dir == t.dir.EpochDir && base != lockName && base != smallfile.LogEnd && !strings.HasSuffix(base, disk.TempSuffix):
		t.mirror(name)
		if name == t.dir.format {
			t.anchor()
		}
	case numbered && dir == t.dir.LogDir:
		t.segments = append(t.segments, &trackedFile{path: name, zxid: zxid, minSize: 1, probe: t.Probe(name)})
	case numbered && dir == t.dir.SnapshotDir:
		t.base = &trackedFile{path: name, zxid: zxid, probe: t.Probe(name)}
		if size, present := t.base.probe(); present && size != math.MaxInt64 {
			t.base.minSize = size
		}
		for len(t.segments) > 1 && t.segments[1].zxid <= zxid+1 {
			t.segments = t.segments[1:]
		}
	}
}

// mirror copies a small file into memory. A directory or an unreadable file is skipped. The caller holds the lock.
func (t *trackedFS) mirror(name string) {
	delete(t.small, name)
	if b, err := disk.ReadSmallFile(t.FS, name, smallfile.MaxBytes); err == nil {
		t.small[name] = &smallFile{contents: b}
	}
}

// lost returns the path of a needed file that is missing, or "" if there is none, and reports whether it is a log segment. Segments are
// checked first, except those that end before the zxid from, as long as the log directory has not changed.
func (t *trackedFS) lost(from uint64) (name string, segment bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	segments, stamp := t.segments, t.logStamp
	if len(segments) > 1 {
		stamp, _ = t.anchors[1].probe()
	}
	for stamp == t.logStamp && len(segments) > 1 && segments[1].zxid <= from {
		segments = segments[1:]
	}
	if i := slices.IndexFunc(segments, (*trackedFile).lost); i >= 0 {
		return segments[i].path, true
	}
	t.logStamp = stamp
	if t.base != nil && t.base.lost() {
		return t.base.path, false
	}
	if i := slices.IndexFunc(t.anchors, (*trackedFile).lost); i >= 0 && !t.restoring[t.anchors[i].path] {
		return t.anchors[i].path, false
	}
	return "", false
}

// smallFiles returns the contents that the small files should have.
func (t *trackedFS) smallFiles() map[string]*smallFile {
	t.mu.Lock()
	defer t.mu.Unlock()
	return maps.Clone(t.small)
}

// baseZxid returns the zxid of the base snapshot, or 0 if there is none. tracking is false before the first recovery.
func (t *trackedFS) baseZxid() (zxid uint64, tracking bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.base != nil {
		zxid = t.base.zxid
	}
	return zxid, t.dir != nil
}

// locked calls f with the lock held.
func (t *trackedFS) locked(f func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	f()
}

// replaced reports whether the format file was removed or replaced. The directory may then belong to another server, which only
// Guard.Prepare checks.
func (t *trackedFS) replaced() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.dir != nil && t.anchors[0].lost()
}
