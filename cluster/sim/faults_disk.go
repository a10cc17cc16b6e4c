package sim

import (
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
)

// diskFaults are used only by fault profiles. Adding them to allFaults would change the faults that every seed draws.
var diskFaults = []fault{
	{"an fsync fails and loses its data", (*World).loseSync},
	{"a data directory is emptied", (*World).emptyOne},
	{"a log is not mounted", (*World).unmountLog},
}

const (
	dataDir    = "data"
	troupeDir  = dataDir + "/troupe"
	permitFile = dataDir + "/initialize"
)

// newDisk returns the disk of a server that has never run. If empty directories may not vote, it contains the initialize file.
func (w *World) newDisk() *disk.MemFS {
	m := disk.NewMemFS()
	if w.plan.distrustEmpty && !w.plan.joins {
		w.permit(m)
	}
	return m
}

// permit creates the initialize file, which lets an empty directory vote.
func (w *World) permit(m *disk.MemFS) {
	if err := errors.Join(disk.MkdirDurable(m, dataDir), disk.WriteFileAtomic(m, permitFile, nil)); err != nil {
		w.fail("harness", "%v", err)
	}
}

// loseSync makes an fsync of a file or directory fail as it does on Linux: the data is not written to disk, but reads still return it
// until the next power loss.
func (w *World) loseSync() bool {
	s := w.victim()
	if s == nil {
		return false
	}
	op := pick(w.rand, disktest.OpSync, disktest.OpSync, disktest.OpSyncDir)
	w.trace.say(s.name, "an upcoming %s will fail and lose its data", op)
	s.life.fs.Inject(disktest.Fault{Op: op, Nth: 1 + w.rand.IntN(10), Err: errDisk, Lose: true})
	w.mayRefuse(messages.ErrNotReadOnly)
	s.life.excused = true
	return true
}

// hasAllData reports whether a server still has everything that it has acknowledged.
func (s *server) hasAllData() bool {
	_, err := s.disk.Stat(path.Join(troupeDir, "format"))
	_, unsynced := s.disk.Stat(path.Join(troupeDir, "unsynced"))
	return err == nil && unsynced != nil && s.mounted == nil && !s.emptied && s.unverified == 0
}

// emptyOne deletes a server's data, unless too few voters with intact data would remain to elect a leader.
func (w *World) emptyOne() bool {
	s := w.anyServer()
	if !w.plan.distrustEmpty || s.mounted != nil || !w.quorumWithout(s) {
		return false
	}
	s.kill("is killed, and its data directory is emptied")
	s.disk, s.emptied = disk.NewMemFS(), true
	s.startIn(w.downFor())
	return true
}

func (w *World) quorumWithout(s *server) bool {
	var voters []messages.ServerID
	for _, m := range w.membership.Members[:w.plan.voters] {
		voters = append(voters, m.ID)
	}
	return quorum.NewMajority(voters).Quorum(func(id messages.ServerID) bool {
		other := w.servers[id-1]
		return other != s && other.hasAllData()
	})
}

// leadsNow reports whether a running server is an established leader.
func leadsNow(s *server) bool {
	st := s.life.board.Status()
	return st.State == messages.Leading && st.Phase == zab.PhaseBroadcast
}

// unmountLog starts a server without its transaction log. If data is missing, the server must refuse to start, or abstain from voting
// until it has copied that data.
func (w *World) unmountLog() bool {
	s := w.anyServer()
	// A server gives up its files as soon as it finds an elected leader, even one that then lacks a quorum. It would not wait for its log.
	elected := slices.ContainsFunc(w.servers, func(l *server) bool {
		return l.life != nil && l.life.board.Status().State == messages.Leading && !leadsNow(l)
	})
	if s.mounted != nil || ((w.plan.distrustEmpty || elected) && !w.quorumWithout(s)) {
		return false
	}
	stripped := s.disk.CrashClone(nil)
	dir := path.Join(troupeDir, "log")
	names, err := stripped.ReadDir(dir)
	if err != nil {
		return false // there was no log yet
	}
	s.kill("is killed, and its log is unmounted")
	for _, name := range names {
		if strings.HasPrefix(name, "log.") {
			err = errors.Join(err, stripped.Remove(path.Join(dir, name)))
		}
	}
	if err = errors.Join(err, stripped.SyncDir(dir)); err != nil {
		w.fail("harness", "%v", err)
	}
	s.mounted, s.disk = s.disk, stripped
	s.startIn(w.between(0, 500*time.Millisecond))
	s.remountIfWaiting(s.mounted)
	return true
}

// remountIfWaiting gives a server its log back if it still waits for a leader from which it could repair itself.
func (s *server) remountIfWaiting(mounted *disk.MemFS) {
	s.w.later(2*time.Second, func() {
		if s.mounted != mounted {
			return
		}
		if l := s.life; l != nil && l.store.MayVote() {
			if e := l.board.Status().Excluded; e != nil && e.Kind == cluster.ExcludedDamaged {
				s.remount("waits without its log, which is then remounted")
				return
			}
		}
		s.remountIfWaiting(mounted)
	})
}

func (s *server) remount(why string) {
	s.w.stats.add("start refused without the log")
	s.kill(why)
	s.disk, s.mounted = s.mounted, nil
	s.startIn(s.w.between(0, time.Second))
}
