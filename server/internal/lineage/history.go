package lineage

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Unlimited is the value of Options.Upto for a caller that does not know the present state.
const Unlimited = ^messages.Zxid(0)

// Options specify where the files are, and which state they must lead to.
type Options struct {
	FS    disk.FS
	Store *persistence.Store // if nil, only Dir is used, which then must not be shared by several ensembles
	Dir   string             // the backup directory; empty if there is none
	Upto  messages.Zxid      // the last transaction that the server has applied; ignored without a Store
	// Tree is the present state, which records the last disaster recovery. If Tree is nil, the newest recovery in the files is assumed.
	Tree *tree.Shared
	// FromLeader holds the timelines known to the leader. They take precedence over this server's files.
	FromLeader []backup.Timeline
	Cache      *Cache // may be nil
}

// History holds the timelines that lead to a state, and the files that belong to them.
type History struct {
	Timelines []backup.Timeline // oldest first, without the initial one
	Backups   []Backup          // sorted by zxid
	Bases     []Base            // Backups and the server's snapshots, sorted by zxid
	Own       *Log              // the server's log; nil without a Store
	Archived  []*Log            // copies in the backup directory
	Foreign   int               // number of backups in the directory that are not in Backups

	o        Options
	ensemble messages.EnsembleID
	saved    label         // the label in the data directory
	floor    messages.Zxid // the ancestry of earlier zxids is unknown
	ownCopy  string        // the directory for copies of Own
}

// Base is a complete state on disk: a snapshot or a backup.
type Base struct {
	Path   string
	Zxid   messages.Zxid
	Time   time.Time // upper bound on the times of its transactions, assuming that the servers' clocks agree
	Backup bool      // false for one of the server's snapshots
}

// Open scans the files. A caller that reads them afterward must call Store.Hold, so that they are not purged.
func Open(o Options) (*History, error) {
	if o.Cache == nil {
		o.Cache = &Cache{}
	}
	if o.Store == nil {
		o.Upto = Unlimited
	}
	h := &History{o: o}
	if err := h.openStore(); err != nil {
		return nil, err
	}
	if err := h.openDirectory(); err != nil {
		return nil, err
	}
	if err := h.findTimelines(); err != nil {
		return nil, err
	}
	owned := len(h.Backups)
	h.Backups = slices.DeleteFunc(h.Backups, func(b Backup) bool {
		return b.Info.Incomplete || !h.Contains(b.Info.Zxid) || b.Info.Zxid > h.sharedUpto([]backup.Timeline{b.Info.Timeline})
	})
	h.Foreign += owned - len(h.Backups)
	snapshots := slices.DeleteFunc(h.Bases, func(b Base) bool { return !h.Contains(b.Zxid) })
	h.Bases = nil
	for _, b := range h.Backups {
		h.Bases = append(h.Bases, Base{Path: b.Path, Zxid: b.Info.Zxid, Time: b.Info.Time, Backup: true})
	}
	h.Bases = append(h.Bases, snapshots...)
	slices.SortStableFunc(h.Bases, func(a, b Base) int { return cmp.Compare(a.Zxid, b.Zxid) })
	for _, l := range h.logs() {
		h.findUnconfirmed(l)
	}
	return h, nil
}

// openStore lists the server's own snapshots and log.
func (h *History) openStore() error {
	if h.o.Store == nil {
		return nil
	}
	dir := h.o.Store.Dir()
	h.ensemble = h.o.Store.EnsembleID()
	h.saved = h.readSaved()
	files, err := snapshot.List(h.o.FS, dir.SnapshotDir)
	if err != nil {
		return err
	}
	for _, f := range files {
		if stat, err := h.o.FS.Stat(f.Path); err == nil {
			h.Bases = append(h.Bases, Base{Path: f.Path, Zxid: messages.Zxid(f.Zxid), Time: stat.ModTime})
		}
	}
	h.Own = &Log{Dir: dir.LogDir, Directory: messages.DirectoryID(dir.DatabaseID), fs: h.o.FS, limit: Unlimited}
	h.Own.Segments, err = new(Cache).listSegments(h.o.FS, dir.LogDir) // not cached, because truncation changes these files
	return err
}

// logs returns all logs, the server's own first.
func (h *History) logs() []*Log {
	if h.Own == nil {
		return h.Archived
	}
	return append([]*Log{h.Own}, h.Archived...)
}

// Current returns the timeline of the present state.
func (h *History) Current() backup.Timeline {
	if len(h.Timelines) == 0 {
		return backup.Timeline{}
	}
	return h.Timelines[len(h.Timelines)-1]
}

// Contains reports whether a zxid is in the range of the present state's ancestors.
func (h *History) Contains(zxid messages.Zxid) bool {
	return zxid >= h.floor && zxid <= h.o.Upto && h.Abandoned(zxid) == nil
}

// Abandoned returns an error if the zxid is on a branch that a disaster recovery abandoned, and nil otherwise.
func (h *History) Abandoned(zxid messages.Zxid) error {
	for _, t := range h.Timelines {
		if isRecovery(t) && t.Fork < zxid && zxid < t.Start {
			return fmt.Errorf("%v is on an abandoned branch: the ensemble was recovered from %v and continued with %v", zxid, t.Fork, t.Start)
		}
	}
	return nil
}

// RestoreAfter returns the timeline of a restore that directly follows a zxid.
func (h *History) RestoreAfter(zxid messages.Zxid) (backup.Timeline, bool) {
	for _, t := range h.Timelines {
		if !isRecovery(t) && t.Fork != 0 && t.Fork == zxid {
			return t, true
		}
	}
	return backup.Timeline{}, false
}

// BaseAt returns the base with a zxid, or nil.
func (h *History) BaseAt(zxid messages.Zxid) *Base {
	if i := slices.IndexFunc(h.Bases, func(b Base) bool { return b.Zxid == zxid }); i >= 0 {
		return &h.Bases[i]
	}
	return nil
}
