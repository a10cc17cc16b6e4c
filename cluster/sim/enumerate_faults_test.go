package sim

import (
	"bytes"
	"iter"
	"path"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// fileFault is a fault in the files of a stopped server.
type fileFault struct {
	target, kind string
	// apply returns the function that brings a volume back, or nil if the fault is permanent.
	apply func(s *server) (end func())
}

// fileFaults returns the faults that can change a server's files. Those that hide a volume come last, so that they can hide other damage.
func fileFaults(s *server) (all []fileFault) {
	permanent := func(target, kind string, apply func(*server)) {
		all = append(all, fileFault{target, kind, func(s *server) func() {
			apply(s)
			return nil
		}})
	}
	for _, file := range s.files("") {
		permanent(path.Base(file), "deleted", func(s *server) { s.takeAway(file) })
		permanent(path.Base(file), "damaged", func(s *server) { s.flipBit(file, 30) })
	}
	if len(s.formerConfigs) > 0 {
		permanent("zoo.cfg", "outdated", (*server).restoreOriginalConfig)
	}
	dirs, segment := s.w.plan.layout(), slices.Max(s.files("log"))
	permanent("snapshots", "deleted", func(s *server) { s.empty(dirs.SnapshotDir) })
	permanent("log", "deleted", func(s *server) { s.empty(dirs.LogDir) })
	permanent("log", "damaged", func(s *server) { s.flipBit(segment, 30) })
	permanent("log", "zeroed", func(s *server) { s.zeroTail(segment) })
	permanent("disks", "replaced", func(s *server) { s.volume, s.disk = &volume{}, disk.NewMemFS() })
	return append(all,
		fileFault{"log", "unmounted", func(s *server) func() { return s.hideVolume(logVolume) }},
		fileFault{"log", "emptymount", (*server).mountEmptyLog},
		fileFault{"disks", "emptymount", (*server).mountEmptyDisks},
	)
}

// flipBit changes the byte after a percentage of a file's contents.
func (s *server) flipBit(file string, percent int) {
	data := s.contents(file)
	data[len(bytes.TrimRight(data, "\x00"))*percent/100] ^= 1
	s.w.must(overwrite(s.disk, file, data))
}

// zeroTail leaves a segment as if its last writes had never happened.
func (s *server) zeroTail(file string) {
	data := s.contents(file)
	clear(data[len(bytes.TrimRight(data, "\x00"))*3/4:])
	s.w.must(overwrite(s.disk, file, data))
}

// hideVolume empties a directory. Its return hides whatever the server has written there meanwhile.
func (s *server) hideVolume(dir string) func() {
	own := path.Join(dir, "troupe")
	files := s.takeAway(own)
	return func() {
		s.takeAway(own)
		s.putBack(files)
	}
}

// mountEmptyLog leaves dataLogDir as a container sees it if the host has not mounted the disk. The simulated disk has no mount points, but
// the store draws the same conclusion from its own directory on the volume. The server has crashed before it recorded the last writes.
func (s *server) mountEmptyLog() func() {
	if recorded, _ := persistence.ReadLogEnd(s.disk, dataDir); recorded != 0 {
		s.w.must(overwrite(s.disk, path.Join(troupeDir, "endOfLog"), s.contents(earlierRecord)))
	}
	end := s.hideVolume(logVolume)
	s.w.must(disk.MkdirDurable(s.disk, path.Join(logVolume, "troupe")))
	return end
}

func (s *server) mountEmptyDisks() func() {
	own := medium{s.volume, s.disk}
	s.volume, s.disk = &volume{}, disk.NewMemFS()
	return func() { s.volume, s.disk = own.volume, own.disk }
}

// placedFault is a fault on the server with an index.
type placedFault struct {
	server int
	fileFault
}

type faultSet []placedFault

func (set faultSet) String() string {
	var names []string
	for _, f := range set {
		names = append(names, string(rune('1'+f.server))+":"+f.target+"-"+f.kind)
	}
	return strings.Join(names, ",")
}

// count returns the number of faults with one of the targets.
func (set faultSet) count(targets ...string) (n int) {
	for _, f := range set {
		if slices.Contains(targets, f.target) {
			n++
		}
	}
	return n
}

// covers reports whether a further fault would undo or erase one of the set.
func (set faultSet) covers(next placedFault) bool {
	return slices.ContainsFunc(set, func(f placedFault) bool {
		onDisks := f.target == "disks" || (next.target == "disks" && f.target != "zoo.cfg")
		return f.server == next.server && (f.target == next.target || onDisks)
	})
}

// subsets yields each subset of a size whose faults are independent.
func (set faultSet) subsets(size int) iter.Seq[faultSet] {
	return func(yield func(faultSet) bool) {
		if size == 0 {
			yield(nil)
			return
		}
		for i, last := range set {
			for rest := range set[:i].subsets(size - 1) {
				if !rest.covers(last) && !yield(append(slices.Clone(rest), last)) {
					return
				}
			}
		}
	}
}
