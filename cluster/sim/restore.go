package sim

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/cluster/guarantees"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// This file simulates restores of backups. A restore is an ordinary entry in the history. At the restore's zxid the state equals the
// state in the backup, except that the membership and the counters differ and there are no sessions or ephemeral nodes.

// restores maps the zxid of each prepared restore to the zxid of its backup.
type restores map[messages.Zxid]messages.Zxid

var restoreFaults = []fault{{"a backup is restored", (*World).restoreBackup}}

// restoreBackup makes the leader restore one of its own snapshots, because a snapshot is a valid backup.
func (w *World) restoreBackup() bool {
	for _, s := range w.servers {
		if s.serving() && s.leads() {
			return s.restoreBackup(func(err error) {
				w.trace.say(s.name, "restoring: %v", err)
				if err == nil {
					w.stats.add("backup restored")
				}
			})
		}
	}
	return false
}

func (s *server) restoreBackup(done func(error)) bool {
	w, l := s.w, s.life
	files, err := snapshot.List(s.disk, l.store.Dir().SnapshotDir)
	if err != nil || len(files) == 0 {
		return false
	}
	from := files[w.rand.IntN(len(files))]
	backup := messages.Zxid(from.Zxid)
	if _, known := w.history.index[backup]; !known && backup != 0 {
		return false
	}
	t, err := persistence.LoadSnapshot(l.fs, from.Path, 0, nil)
	if err != nil {
		return false
	}
	var config tree.ConfigNode
	l.tree.Read(func(t *tree.Tree) { config = t.ConfigNode() })
	z := persistence.RestoreZxid(l.board.Status().Epoch, backup)
	p, err := l.store.PrepareReplacement(t, z, config)
	if err != nil {
		return false
	}
	w.restores[z] = backup
	w.trace.say(s.name, "is asked to restore the backup at %v as %v", backup, z)
	l.rt.System.Root.Send(s.life.peer, actors.ReplaceState{With: p, Done: func(was *tree.Tree, err error) {
		p.Abort()
		w.restoreAnswered(s, z, was, err)
		done(err)
	}})
	return true
}

// finished adds to the history all transactions that a leader has committed before a restore. The leader's pipeline may stop before it
// has applied those transactions, and a follower might not apply them until the restore is already in the history.
func (w *World) finished(s *server, committed messages.Zxid) {
	if committed <= w.history.last() {
		return
	}
	if err := w.logOf(s, committed, true); err != nil {
		w.fail("log", "%s has finished at %v: %v", s.name, committed, err)
	}
}

// restoreAnswered checks the reported result of a restore.
func (w *World) restoreAnswered(s *server, z messages.Zxid, was *tree.Tree, err error) {
	_, known := w.history.index[z]
	switch {
	case err == nil && !known:
		w.kept = append(w.kept, z) // the role has only just been established
	case err != nil && known && (was == nil || errors.Is(err, actors.ErrRestoreLost)):
		w.fail("restore", "%s reports that the restore %v failed, but it is in the history: %v", s.name, z, err)
	}
}

// restoresFound adds the restores in a server's starting state to the history.
func (w *World) restoresFound(s *server, last messages.Zxid) error {
	files, err := snapshot.List(s.disk, s.life.store.Dir().SnapshotDir)
	if err != nil {
		return fmt.Errorf("list its snapshots: %w", err)
	}
	for _, f := range files {
		z := messages.Zxid(f.Zxid)
		if backup, restored := w.restores[z]; restored && z <= last && z > w.history.last() {
			t, err := persistence.LoadSnapshot(s.disk, f.Path, 0, nil)
			if err != nil {
				return fmt.Errorf("read the restored state: %w", err)
			}
			w.history.restore(s.name, z, backup, t)
			w.stats.add("restore committed")
		}
	}
	return nil
}

// keptRestores checks that every restore reported as successful is in the history.
func (w *World) keptRestores() {
	for _, z := range w.kept {
		if _, known := w.history.index[z]; !known {
			w.fail("restore", "the restore %v was reported as successful, but is not in the history", z)
		}
	}
}

// restore adds a restore to the history. It takes the counters from the restored tree, because they may jump, and checks that they are
// higher than all earlier values.
func (h *history) restore(by string, z, backup messages.Zxid, t *tree.Tree) {
	h.index[z] = len(h.entries)
	e := entry{header: messages.TxnHeader{Zxid: z}, by: by}
	t.Walk(func(_ []byte, n tree.Node) bool {
		e.restored = append(e.restored, guarantees.Node{
			Path: n.Path(), Data: bytes.Clone(n.Data()), ACL: n.ACL(), Owner: n.Owner(), Stat: n.Stat(), Creates: n.Creates(),
		})
		return true
	})
	h.entries = append(h.entries, e)
	h.w.reportCommitted(&e)
	h.w.trace.mix(uint64(z))
	for path := range h.paths {
		s := h.at(path, backup)
		switch {
		case path == messages.ConfigPath:
			continue
		case path == messages.RecoveryPath: // the ensemble's own recovery mark is recreated
			now := h.at(path, z)
			s = nodeState{exists: now.exists, data: now.data, czxid: z, mzxid: z}
		case s.owner != 0:
			s = nodeState{}
		}
		if n, ok := t.LookupString(path); ok && s.exists {
			s.version, s.czxid, s.mzxid = n.Version(), n.Czxid(), z
			for _, old := range h.paths[path] {
				if old.exists && (s.version <= old.version || s.czxid < old.czxid && h.at(path, z).exists) {
					h.w.fail("restore", "the restore %v moves %s backward from %+v to %+v", z, path, old, s)
				}
			}
		}
		s.zxid = z
		h.paths[path] = append(h.paths[path], s)
	}
	for _, s := range h.sessions {
		if s.closed == 0 {
			s.closed = z
		}
		clear(s.owns)
	}
}
