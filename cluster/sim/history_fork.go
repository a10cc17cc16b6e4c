package sim

import (
	"errors"
	"io"
	"io/fs"
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// lastShared returns the newest transaction of the history that a server has in its log or in a snapshot.
func (w *World) lastShared(s *server) (messages.Zxid, error) {
	return w.lastSharedOn(s.disk, s.w.plan.layout())
}

// lastSharedOn is like lastShared for any disk with the given layout. If the log is damaged, last covers the part before the damage.
func (w *World) lastSharedOn(d *disk.MemFS, dir *persistence.DataDir) (last messages.Zxid, err error) {
	note := func(zxid uint64) {
		if _, known := w.history.index[messages.Zxid(zxid)]; known {
			last = max(last, messages.Zxid(zxid))
		}
	}
	files, err := snapshot.List(d, dir.SnapshotDir)
	if err != nil {
		return 0, err
	}
	for _, f := range files {
		note(f.Zxid)
	}
	r, err := txnlog.OpenReader(txnlog.ReaderOptions{FS: d, Dir: dir.LogDir, AnyStart: true})
	if errors.Is(err, fs.ErrNotExist) {
		return last, nil
	}
	if err != nil {
		return last, err
	}
	defer r.Close()
	for {
		record, err := r.Next()
		if errors.Is(err, io.EOF) {
			return last, nil
		}
		if err != nil {
			return last, err
		}
		note(record.Zxid)
	}
}

// truncate removes all transactions after fork. Only a recovery from quorum loss may do that.
func (h *history) truncate(fork messages.Zxid) {
	after := func(z messages.Zxid) bool { return z > fork }
	h.entries = slices.DeleteFunc(h.entries, func(e entry) bool { return after(e.header.Zxid) })
	maps.DeleteFunc(h.index, func(z messages.Zxid, _ int) bool { return after(z) })
	maps.DeleteFunc(h.digests, func(z messages.Zxid, _ digest) bool { return after(z) })
	for session, xids := range h.xids {
		maps.DeleteFunc(xids, func(_ int32, z messages.Zxid) bool { return after(z) })
		h.lastXid[session] = 0
		for xid := range xids {
			h.lastXid[session] = max(h.lastXid[session], xid)
		}
	}
	h.w.startClientHistory()
	clear(h.rejected) // a request that was rejected in the abandoned part of the history may still be in a survivor's log
	maps.DeleteFunc(h.sessions, func(_ messages.SessionID, s *sessionState) bool { return after(s.opened) })
	for _, s := range h.sessions {
		if clear(s.owns); after(s.closed) {
			s.closed = 0
		}
	}
	for path, states := range h.paths {
		h.paths[path] = slices.DeleteFunc(states, func(s nodeState) bool { return after(s.zxid) })
		if owner := h.at(path, fork).owner; owner != 0 {
			h.sessions[owner].owns[path] = true
		}
	}
}
