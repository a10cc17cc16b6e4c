package lineage

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Unlimited is the value of Options.Upto for a caller that does not know the present state.
const Unlimited = ^messages.Zxid(0)

// Options specify where the files are, and which state they must lead to.
type Options struct {
	FS    disk.FS            // a result of bucket.Mount if Dir is a URL
	Store *persistence.Store // if nil, only Dir is used
	Dir   string             // the backup directory; empty if there is none
	Keys  *encryption.Keys   // decrypt the files in Dir; may be nil
	Upto  messages.Zxid      // the last transaction that the server has applied; ignored without a Store
	// Tree is the present state, which records the last disaster recovery. If Tree is nil, the newest recovery in the files is assumed.
	Tree *tree.Shared
	// FromLeader holds the timelines known to the leader. They take precedence over this server's files.
	FromLeader []backup.Timeline
	Cache      *Cache // may be nil
	// Ensemble selects one of the ensembles that share Dir. It is ignored with a Store, and may be 0 if Dir is not shared.
	Ensemble messages.EnsembleID
}

// History holds the timelines that lead to a state, and the files that belong to them.
type History struct {
	Timelines []backup.Timeline // oldest first, without the initial one
	Backups   []Backup          // sorted by zxid
	Bases     []Base            // Backups and the server's snapshots, sorted by zxid
	Own       *Log              // the server's log; nil without a Store
	Archived  []*Log            // copies in the backup directory
	Listed    []Backup          // all backups in the directory that are readable or Locked, sorted by zxid
	Foreign   int               // number of backups in the directory that are not in Backups

	o        Options
	ensemble messages.EnsembleID
	saved    label         // the label in the data directory
	floor    messages.Zxid // the ancestry of earlier zxids is unknown
	ownCopy  string        // the directory for copies of Own

	unreadableLogs map[messages.DirectoryID]error
	shared         bool // the backup directory may have files of other ensembles
}

// Base is a complete state on disk: a snapshot or a backup.
type Base struct {
	Path   string
	Zxid   messages.Zxid
	Time   time.Time // upper bound on the times of its transactions, assuming that the servers' clocks agree
	Backup bool      // false for one of the server's snapshots
}

// briefHold is how long an expiring hold keeps a server from purging its own files.
const briefHold = time.Minute

// Hold keeps the files of a store, which may be nil, from being purged until release is called. If the backup directory is a bucket,
// the hold expires, because a slow store must not fill the disk. The reader then continues with the archived copies, or reports a gap.
func Hold(store *persistence.Store, dir string) (release func()) {
	if store == nil {
		return func() {}
	}
	if bucket.IsURL(dir) {
		return expiring(sync.OnceFunc(store.Hold()))
	}
	return sync.OnceFunc(store.Hold())
}

// HoldBriefly is like Hold, but always expires, and does not prevent a purge that is needed for disk space.
func HoldBriefly(store *persistence.Store) (release func()) { return expiring(store.SoftHold()) }

// expiring calls expire after briefHold, or earlier if release is called. expire must tolerate a second call.
func expiring(expire func()) (release func()) {
	timer := time.AfterFunc(briefHold, expire)
	return func() { timer.Stop(); expire() }
}

// Open scans the files. A caller that reads them afterward must call Hold, so that they are not purged, and must check bucket.Failure
// at the end, because a Cursor treats an unreadable segment as a gap.
func Open(o Options) (*History, error) {
	h, err := scan(o)
	if failure := bucket.Failure(o.FS); failure != nil && o.Dir != "" {
		return nil, failure
	}
	return h, err
}

func scan(o Options) (*History, error) {
	if o.Cache == nil {
		o.Cache = &Cache{}
	}
	if o.Store == nil {
		o.Upto = Unlimited
	}
	h := &History{o: o, unreadableLogs: map[messages.DirectoryID]error{}}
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
	return new(Cache).listSegments(h.Own) // not cached, because truncation changes these files
}

// WithoutStore returns the same history without the server's own snapshots and log, for a Cursor that reads only the backup directory.
func (h *History) WithoutStore() *History {
	alone := *h
	alone.Own = nil
	alone.Bases = slices.DeleteFunc(slices.Clone(h.Bases), func(b Base) bool { return !b.Backup })
	return &alone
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
