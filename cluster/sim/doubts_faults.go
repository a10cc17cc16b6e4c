package sim

import (
	"bytes"
	"errors"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"syscall"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// logVolume is dataLogDir in runs that keep the log on a volume of its own.
const logVolume = "txlog"

func (p *plan) logDir() string {
	if p.separateLog {
		return logVolume
	}
	return dataDir
}

// cause is a fault that makes a member doubt its files.
type cause struct {
	name string
	// begin returns the function that ends the fault, or nil if the fault is permanent.
	begin func(o *operator, s *server) (end func())

	separateLog bool // it requires a log volume
	running     bool // it may begin while the member runs
	fullDisk    bool // the data volume is full during the last writes
	idle        bool // it begins after a pause in the writes, because only the record of the log's end can reveal it
	looksEmpty  bool // no server can know that the data still exists
}

var causes = []cause{
	{name: "the log volume is mounted late", begin: (*operator).unmountLogVolume, separateLog: true},
	{name: "the data volume is mounted late", begin: (*operator).unmountDataVolume, looksEmpty: true},
	{name: "the segments return late", begin: (*operator).removeSegments, idle: true},
	{name: "the snapshots return late", begin: (*operator).removeSnapshots},
	{name: "a small file is unreadable", begin: (*operator).hideSmallFile, running: true},
	{name: "a small file is damaged and restored", begin: (*operator).flipSmallFile},
	{name: "a small file is damaged", begin: permanently((*operator).flipSmallFile)},
	{name: "an epoch file is deleted", begin: (*operator).deleteEpoch},
	{name: "permissions are wrong", begin: (*operator).denyAccess, running: true},
	{name: "the log is lost with a full data disk", begin: (*operator).loseSegments, separateLog: true, fullDisk: true, idle: true},
	{name: "the last block is damaged", begin: (*operator).damageLastBlock, idle: true},
}

func permanently(begin func(*operator, *server) func()) func(*operator, *server) func() {
	return func(o *operator, s *server) func() {
		begin(o, s)
		return nil
	}
}

func (w *World) must(err error) {
	if err != nil {
		w.fail("harness", "%v", err)
	}
}

// takeAway durably removes a file or a directory, and returns the contents of the files by path.
func (s *server) takeAway(name string) map[string][]byte {
	files := map[string][]byte{}
	info, err := s.disk.Stat(name)
	if err != nil {
		return files
	}
	if info.IsDir {
		children, _ := s.disk.ReadDir(name)
		for _, child := range children {
			maps.Copy(files, s.takeAway(path.Join(name, child)))
		}
	} else {
		files[name] = s.contents(name)
	}
	s.w.must(overwrite(s.disk, name, nil))
	return files
}

func (s *server) putBack(files map[string][]byte) {
	for _, name := range slices.Sorted(maps.Keys(files)) {
		s.w.must(errors.Join(disk.MkdirDurable(s.disk, path.Dir(name)), disk.WriteFileAtomic(s.disk, name, files[name])))
	}
}

// contents returns nil for a file that does not exist.
func (s *server) contents(file string) []byte {
	data, _ := disk.ReadSmallFile(s.disk, file, 1<<30)
	return data
}

// layout returns the directories of a server's history.
func (p *plan) layout() *persistence.DataDir {
	return &persistence.DataDir{SnapshotDir: path.Join(troupeDir, "snapshots"), LogDir: path.Join(p.logDir(), "troupe", "log")}
}

func (o *operator) unmountLogVolume(s *server) func() {
	dir := o.plan.layout().LogDir
	files := s.takeAway(path.Dir(dir))
	return func() {
		if len(s.takeAway(path.Dir(dir))) > 0 { // the mount hides what the server has written to the mount point
			s.kill("is killed to mount its log volume")
		}
		o.must(disk.MkdirDurable(s.disk, dir))
		s.putBack(files)
	}
}

// unmountDataVolume leaves a member with empty directories. If it copies a leader's data to them, it keeps them.
func (o *operator) unmountDataVolume(s *server) func() {
	own := o.mount(s, emptyMedium(), "data volume not mounted")
	return func() {
		if o.leader() == nil && o.counted[s.id] == own.volume {
			o.mount(s, own, "data volume mounted")
		}
	}
}

// empty removes the files of a directory. The returned function reports whether the member has not started to replace them. The record of
// the log's end does not suffice for that, because a repaired log can end where the former one did.
func (s *server) empty(dir string) (files map[string][]byte, unrepaired func() bool) {
	record := path.Join(troupeDir, "endOfLog")
	files, end := s.takeAway(dir), s.contents(record)
	s.w.must(disk.MkdirDurable(s.disk, dir))
	return files, func() bool {
		names, _ := s.disk.ReadDir(dir)
		replaced := slices.ContainsFunc(names, func(name string) bool {
			return strings.HasPrefix(name, "log.0") || strings.HasPrefix(name, "snapshot.")
		})
		return !replaced && bytes.Equal(s.contents(record), end)
	}
}

// removeSegments empties the log's directory. The files return unless the member has started a repair.
func (o *operator) removeSegments(s *server) func() {
	files, unrepaired := s.empty(o.plan.layout().LogDir)
	return func() {
		if s.excludedAs(cluster.ExcludedDamaged) && unrepaired() {
			s.kill("is killed to restore its segments")
		}
		if !s.up() && unrepaired() {
			s.putBack(files)
		}
	}
}

// removeSnapshots is like removeSegments, but the member keeps running when its snapshots return.
func (o *operator) removeSnapshots(s *server) func() {
	files, unrepaired := s.empty(o.plan.layout().SnapshotDir)
	return func() {
		if unrepaired() {
			s.putBack(files)
		}
	}
}

// loseSegments deletes some of the newest segments, or all.
func (o *operator) loseSegments(s *server) func() {
	if segments := s.files("log"); len(segments) > 0 {
		for _, file := range segments[pick(o.rand, 0, o.rand.IntN(len(segments))):] {
			s.takeAway(file)
		}
	}
	return nil
}

func (o *operator) damageLastBlock(s *server) func() {
	for _, file := range slices.Backward(s.files("log")) {
		data := s.contents(file)
		if last := len(bytes.TrimRight(data, "\x00")) - 1; last >= 0 {
			data[last] ^= 1
			if o.rand.IntN(2) == 0 {
				clear(data[last/sectorBytes*sectorBytes:])
			}
			o.must(overwrite(s.disk, file, data))
			break
		}
	}
	return nil
}

func (o *operator) anySmallFile(s *server) string {
	file := pick(o.rand, s.files("")...)
	o.trace.say(s.name, "the affected file is %s", file)
	return file
}

func (o *operator) flipSmallFile(s *server) func() {
	file := o.anySmallFile(s)
	intact, flipped := s.contents(file), s.contents(file)
	flipped[o.rand.IntN(len(flipped))] ^= 1 << o.rand.IntN(8)
	o.must(overwrite(s.disk, file, flipped))
	return func() {
		if bytes.Equal(s.contents(file), flipped) {
			o.must(overwrite(s.disk, file, intact))
		}
	}
}

func (o *operator) deleteEpoch(s *server) func() {
	s.takeAway(path.Join(troupeDir, pick(o.rand, persistence.AcceptedEpochFile, persistence.CurrentEpochFile)))
	return nil
}

func (o *operator) hideSmallFile(s *server) func() {
	s.access.unreadable = o.anySmallFile(s)
	return func() { s.access.unreadable = "" }
}

func (o *operator) denyAccess(s *server) func() {
	dir := o.plan.layout()
	s.access.denied = pick(o.rand, troupeDir, dir.LogDir, dir.SnapshotDir, pick(o.rand, s.files("")...))
	o.trace.say(s.name, "may not access %s", s.access.denied)
	return func() { s.access.denied = "" }
}

// access holds the faults that keep a server from opening intact files. They outlast a restart.
type access struct {
	unreadable string // a file that returns an I/O error until it is replaced
	denied     string // the prefix of the paths that belong to another user
	dataFull   bool   // the data volume has no space for a new file
}

// accessFS is a file system with such faults. Files that are already open keep working.
type accessFS struct {
	disk.FS
	*access
}

func (f accessFS) permit(name string) error {
	if f.denied != "" && strings.HasPrefix(name, f.denied) {
		return &fs.PathError{Op: "open", Path: name, Err: fs.ErrPermission}
	}
	return nil
}

func (f accessFS) open(name string, open func(string) (disk.File, error)) (disk.File, error) {
	if name == f.unreadable {
		return nil, &fs.PathError{Op: "open", Path: name, Err: syscall.EIO}
	}
	if err := f.permit(name); err != nil {
		return nil, err
	}
	return open(name)
}

// Open implements disk.FS.
func (f accessFS) Open(name string) (disk.File, error) { return f.open(name, f.FS.Open) }

// OpenRW implements disk.FS.
func (f accessFS) OpenRW(name string) (disk.File, error) { return f.open(name, f.FS.OpenRW) }

// Create implements disk.FS.
func (f accessFS) Create(name string) (disk.File, error) {
	if f.dataFull && strings.HasPrefix(name, dataDir) {
		return nil, &fs.PathError{Op: "create", Path: name, Err: disk.ErrFull}
	}
	return f.open(name, f.FS.Create)
}

// Rename implements disk.FS.
func (f accessFS) Rename(oldName, newName string) error {
	if err := f.permit(newName); err != nil {
		return err
	}
	if f.unreadable == oldName || f.unreadable == newName {
		f.unreadable = ""
	}
	return f.FS.Rename(oldName, newName)
}

// Probe implements disk.Prober.
func (f accessFS) Probe(name string) disk.Probe { return disk.NewProbe(f.FS, name) }
