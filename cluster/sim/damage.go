package sim

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// In damage mode, files are damaged while a quorum of intact voters remains (L6). The usual checks then apply unchanged: no acknowledged
// write is lost, and all members serve in the end, without an operator.

// damageFaults are used only in damage mode.
var damageFaults = []fault{
	{"a file is damaged", (*World).damageOne},
	{"one of two copies is damaged", func(w *World) bool { return w.damageLastCopy(func(*server) {}) }},
	{"a running server's file is damaged", (*World).damageRunning},
	{"all servers cannot read a file", (*World).hideFromAll},
}

// drawDamage mixes damage with the faults that decide whether a damaged member's vote would matter.
func (p *plan) drawDamage(r *rand.Rand) {
	p.voters, p.spares, p.stepCost, p.readOnly, p.distrustEmpty = pick(r, 3, 3, 5), 0, 0, false, r.IntN(3) == 0
	p.only("a process is killed", "a server loses power during its writes", "a server loses power during synchronization",
		"a server is isolated", "a server is suspended", "leadership is transferred")
	for _, i := range []int{0, 0, 0, 1, 2, 2, 3} {
		p.faults = append(p.faults, &damageFaults[i])
	}
	p.verifies, p.faultEvery, p.changeEvery = true, 25, math.MaxInt // the intact quorum is one of the first membership
}

// damage changes the contents of a file, or returns nil to delete it.
type damage struct {
	name  string
	apply func(r *rand.Rand, data []byte, used int) []byte
}

const sectorBytes = 512

var damages = []damage{
	{"has a flipped bit", func(r *rand.Rand, data []byte, used int) []byte {
		data[r.IntN(used)] ^= 1 << r.IntN(8)
		return data
	}},
	{"has a zeroed block", func(r *rand.Rand, data []byte, used int) []byte {
		start := r.IntN(used) / sectorBytes * sectorBytes
		clear(data[start:min(start+sectorBytes, len(data))])
		return data
	}},
	{"is shortened", func(r *rand.Rand, data []byte, used int) []byte { return data[:r.IntN(used)] }},
	{"is missing", func(*rand.Rand, []byte, int) []byte { return nil }},
}

// neverServed reports whether the ensemble may not have admitted a server's directory yet.
func neverServed(s *server) bool { return s.applied == 0 }

// damageOne damages a file of a server that has stopped or lost power.
func (w *World) damageOne() bool {
	s := w.victim()
	if s == nil || !w.quorumWithout(s) || slices.ContainsFunc(w.servers, neverServed) {
		return false
	}
	hurt := func(crashed bool) {
		if w.chaos && w.quorumWithout(s) {
			s.damageFile(s.anyFile(), crashed)
		}
		s.startIn(w.downFor())
	}
	if w.rand.IntN(2) == 0 {
		l := s.life
		// The power may fail before the server has closed its log. A server that never had a role may not have opened it since a crash.
		s.stop(func() { hurt(l.cutting || l.tree == nil) })
		return true
	}
	s.cutPower(false)
	hurt(true)
	return true
}

// damageRunning damages a file of a running server. The server counts as damaged until it has verified all its files twice.
func (w *World) damageRunning() bool {
	s := w.victim()
	if s == nil || s.unverified > 0 || !w.quorumWithout(s) || slices.ContainsFunc(w.servers, neverServed) {
		return false
	}
	return s.damageFile(s.anyFile(), true)
}

// verify does what the server's background verification does, with a clock that is ten times as fast.
func (s *server) verify(l *life) {
	l.process.After(200*time.Millisecond, func() {
		_, complete := l.store.Verify(10*l.process.MonoUs(), 64<<10)
		// Only the sync stage notices a deleted file, so a pass does not count while the server has no role.
		if problems, _ := l.store.Damage(); complete && len(problems) == 0 && s.serving() {
			s.unverified = max(s.unverified-1, 0)
		}
		s.verify(l)
	})
}

// maintain calls the store every second, as the server does.
func (l *life) maintain() {
	l.process.After(time.Second, func() {
		l.store.Maintain(l.process.MonoUs())
		l.maintain()
	})
}

// damageLastCopy lets a bare quorum commit writes, and stops it. One of its members then returns with a damaged log, and meets those that
// lack the writes long before the others return. The function afterwards is called with that member before it starts.
func (w *World) damageLastCopy(afterwards func(*server)) bool {
	i := slices.IndexFunc(w.servers, (*server).leads)
	if i < 0 || slices.ContainsFunc(w.servers, func(s *server) bool { return !s.serving() || !s.hasAllData() }) {
		return false
	}
	leader := w.servers[i]
	followers := slices.DeleteFunc(slices.Clone(w.servers[:w.plan.voters]), func(s *server) bool { return s == leader })
	behind, quorum := followers[:len(followers)/2], append(slices.Clone(followers[len(followers)/2:]), leader)
	for _, s := range behind {
		s.kill("is killed")
	}
	for range 30 {
		if v := w.clients[w.rand.IntN(len(w.clients))].visit; v != nil && v.ready && !v.closing {
			w.request(v)
		}
		w.pass(10 * time.Millisecond)
	}
	for _, s := range quorum {
		s.cutPower(true)
	}
	if logs := quorum[0].files("log"); len(logs) > 0 && quorum[0].damageFile(logs[len(logs)-1], true) {
		afterwards(quorum[0])
	}
	for _, s := range append(behind, quorum[0]) {
		s.start()
	}
	for _, s := range quorum[1:] {
		s.startIn(5 * time.Second)
	}
	return true
}

// hideFromAll restarts all servers while they cannot read one kind of file. No server may give up its data for that.
func (w *World) hideFromAll() bool {
	pattern := pick(w.rand, "log.*", "snapshot.*", persistence.IdentityFile, persistence.AcceptedEpochFile, persistence.MembershipFile)
	if slices.ContainsFunc(w.servers, func(s *server) bool { return !s.serving() || !s.hasAllData() }) {
		return false
	}
	w.trace.say("world", "no server can read %s", pattern)
	for _, s := range w.servers {
		s.kill("is killed")
	}
	w.unreadable = pattern
	for _, s := range w.servers {
		s.start()
	}
	w.pass(w.between(0, 3*time.Second))
	w.unreadable = ""
	for _, s := range w.servers {
		if s.life != nil {
			s.life.fs.Clear()
		}
	}
	return true
}

// hideFiles makes the files unreadable that hideFromAll has chosen.
func (w *World) hideFiles(fs *disktest.FaultFS) {
	if w.unreadable != "" {
		fs.Inject(disktest.Fault{Op: disktest.OpRead, Pattern: w.unreadable, Err: syscall.EIO})
	}
}

// files returns the paths of the files in a subdirectory of the server's own directory, apart from those that no start reads.
func (s *server) files(subdirectory string) (paths []string) {
	dir := path.Join(troupeDir, subdirectory)
	if subdirectory == "log" {
		dir = s.w.plan.layout().LogDir
	}
	names, _ := s.disk.ReadDir(dir)
	for _, name := range names {
		info, err := s.disk.Stat(path.Join(dir, name))
		if err == nil && !info.IsDir && info.Size > 0 && !strings.HasPrefix(name, "kept.") && !strings.HasSuffix(name, disk.TempSuffix) {
			paths = append(paths, path.Join(dir, name))
		}
	}
	return paths
}

// anyFile prefers the newest snapshot and the newest segment. It returns "" if the chosen directory is empty.
func (s *server) anyFile() string {
	r, subdirectory := s.w.rand, pick(s.w.rand, "", "log", "snapshots")
	files := s.files(subdirectory)
	switch {
	case len(files) == 0:
		return ""
	case subdirectory != "" && r.IntN(2) == 0:
		return files[len(files)-1]
	}
	return pick(r, files...)
}

// damageFile damages a file, and reports whether it has. After a crash, nothing proves how long the log was. If the server has crashed or
// may crash, damage to the log's end that looks like an unfinished write is therefore left out. So is the loss of both the
// log's end and the file that records it, which no check can reveal.
func (s *server) damageFile(file string, crashed bool) bool {
	w := s.w
	data, _ := disk.ReadSmallFile(s.disk, file, 1<<30)
	used := len(bytes.TrimRight(data, "\x00"))
	if used == 0 {
		return false
	}
	d := pick(w.rand, damages...)
	data = d.apply(w.rand, data, used)
	kind, _, _ := strings.Cut(path.Base(file), ".")
	damaged := s.disk.CrashClone(nil)
	durable := overwrite(damaged, file, data) == nil
	if !showsFormat(damaged, w.plan.layout()) {
		w.stats.add("L6: damage that hides the directory's format was left out")
		return false // the data could be from a later release, so the server asks its operator
	}
	unrecorded := (crashed || s.emptied) && (kind == "log" || kind == "snapshot") // a damaged server has not recorded its log's end either
	if unrecorded || (kind == "endOfLog" && data == nil) {
		if !durable || losesSilently(s.disk, damaged) {
			w.stats.add("L6: damage that looks like an unfinished write was left out")
			return false
		}
	}
	if err := overwrite(s.disk, file, data); err != nil {
		w.fail("harness", "%v", err)
	}
	w.trace.say(s.name, "%s %s", file, d.name)
	w.stats.add(fmt.Sprintf("L6: %s %s", kind, d.name))
	s.damaged, s.unverified, s.emptied = true, 2, s.emptied || s.life == nil
	return true
}

// overwrite durably changes a file in place, or deletes it if data is nil.
func overwrite(m *disk.MemFS, file string, data []byte) error {
	if data == nil {
		return errors.Join(m.Remove(file), m.SyncDir(path.Dir(file)))
	}
	f, err := m.OpenRW(file)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(data, 0)
	return errors.Join(err, f.Truncate(int64(len(data))), f.Sync(), f.Close())
}

// showsFormat reports whether the format file, or the header of any snapshot or log segment, is intact.
func showsFormat(m *disk.MemFS, layout *persistence.DataDir) bool {
	if _, err := persistence.ReadDatabaseID(m, dataDir); err == nil {
		return true
	}
	snapshots, _ := snapshot.List(m, layout.SnapshotDir)
	segments, _ := txnlog.ListSegments(m, layout.LogDir)
	return slices.ContainsFunc(snapshots, func(f snapshot.File) bool {
		r, err := snapshot.Open(m, f.Path, 0)
		return err == nil && r.Close() == nil
	}) || slices.ContainsFunc(segments, func(s txnlog.Segment) bool {
		_, err := txnlog.ReadDatabaseID(m, s)
		return err == nil
	})
}

// losesSilently reports whether the damaged disk loads without an error, but with a shorter history.
func losesSilently(intact, damaged *disk.MemFS) bool {
	last := func(m *disk.MemFS) (messages.Zxid, error) {
		stopped, err := persistence.Inspect(m.CrashClone(nil), dataDir, "", func(string) {})
		if err != nil {
			return 0, err
		}
		if stopped.Doubt != nil {
			return 0, errors.Join(stopped.Doubt, stopped.Close())
		}
		return stopped.Last, stopped.Close()
	}
	had, earlier := last(intact)
	has, err := last(damaged)
	return err == nil && (has < had || earlier != nil) // the damage may remove the evidence of an earlier one
}

// learnFromIntactLog extends the history for a server whose log may have been damaged after it loaded transactions that no server had
// applied. It reads them from another server whose log ends at the same zxid.
func (w *World) learnFromIntactLog(s *server, last messages.Zxid) error {
	if _, known := w.history.index[last]; known || s.unverified == 0 || last == 0 {
		return nil
	}
	for _, other := range w.servers {
		if !other.up() || other.unverified > 0 {
			continue
		}
		dir := other.life.store.Dir()
		if end, err := txnlog.LastZxid(other.disk, dir.LogDir, dir.DatabaseID); err == nil && end == uint64(last) {
			return w.logOf(other, last, true)
		}
	}
	return nil
}
