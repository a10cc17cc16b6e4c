package lineage

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

const (
	// LogsName is the directory of the archived logs in the backup directory. It has a subdirectory for each data directory.
	LogsName = "log"

	labelName = "timelines" // in each of those subdirectories, and in the data directory
	maxLabel  = 4 << 20     // bytes
)

// ShortenedPrefix and the ensemble id name the file in a backup directory that records when history was removed before its time.
const ShortenedPrefix = "history-shortened-"

// label records which ensemble and which timelines a log belongs to.
type label struct {
	Ensemble  messages.EnsembleID  `json:"ensemble"`
	Directory messages.DirectoryID `json:"directory"`
	Timelines []backup.Timeline    `json:"timelines,omitempty"`
}

// readLabel returns the zero label if the file is missing or invalid.
func readLabel(fsys disk.FS, dir string) (label, error) {
	text, err := disk.ReadSmallFile(fsys, bucket.Join(dir, labelName), maxLabel)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return label{}, err
	}
	var l label
	if valid := json.Unmarshal(text, &l) == nil; !valid {
		l = label{}
	}
	return l, nil
}

// replaceLabel writes next unless it is equivalent to old.
func replaceLabel(fsys disk.FS, dir string, old, next label) error {
	if old.Ensemble == next.Ensemble && slices.Equal(old.Timelines, next.Timelines) {
		return nil
	}
	text, err := json.Marshal(next)
	if err != nil {
		return err
	}
	return bucket.WriteFile(fsys, dir, labelName, append(text, '\n'))
}

// readSaved returns the label in the data directory, unless it belongs to a different database or ensemble.
func (h *History) readSaved() label {
	dir := h.o.Store.Dir()
	l, err := readLabel(h.o.FS, dir.EpochDir)
	if err != nil || uint64(l.Directory) != dir.DatabaseID || l.Ensemble != 0 && l.Ensemble != h.ensemble {
		return label{}
	}
	return l
}

// Save records the timelines in the data directory, where they outlive the snapshots and log segments that they were derived from.
func (h *History) Save() error {
	if len(h.Timelines) == 0 {
		return nil
	}
	return replaceLabel(h.o.FS, h.o.Store.Dir().EpochDir, h.saved, label{h.ensemble, h.Own.Directory, h.Timelines})
}

// Claim labels this ensemble's archived logs, and returns the directory for copies of the server's own log. The labels prove which
// ensemble a log belongs to, even after the member that wrote it has been replaced.
func (h *History) Claim() (string, error) {
	var own label
	for _, l := range h.Archived {
		if l.Dir == h.ownCopy {
			own = l.label
		} else if err := replaceLabel(h.o.FS, l.Dir, l.label, label{h.ensemble, l.Directory, l.label.Timelines}); err != nil {
			return "", err
		}
	}
	return h.ownCopy, replaceLabel(h.o.FS, h.ownCopy, own, label{h.ensemble, h.Own.Directory, h.Timelines})
}

// Label labels a further directory for copies of the server's own log.
func (h *History) Label(dir string) error {
	old, err := readLabel(h.o.FS, dir)
	if err != nil {
		return err
	}
	return replaceLabel(h.o.FS, dir, old, label{h.ensemble, h.Own.Directory, h.Timelines})
}

// openDirectory lists this ensemble's files in the backup directory.
func (h *History) openDirectory() error {
	if h.o.Dir == "" {
		return nil
	}
	backups, unreadable, err := h.o.Cache.Backups(h.o.FS, h.o.Keys, h.o.Dir) // if a backup is unreadable, another one may suffice
	if err != nil {
		return err
	}
	h.Listed = slices.Clone(backups)
	for _, locked := range h.o.Cache.Locked(0, false) {
		h.Listed = append(h.Listed, locked.Backup)
	}
	slices.SortStableFunc(h.Listed, func(a, b Backup) int { return cmp.Compare(a.Info.Zxid, b.Info.Zxid) })
	logs, err := h.listArchived()
	if err == nil && h.o.Store == nil {
		h.ensemble, err = selectEnsemble(h.o.Dir, h.o.Ensemble, h.Listed, logs)
	}
	if err != nil {
		return err
	}
	ours := h.directories(logs)
	owns := func(ensemble messages.EnsembleID, directory messages.DirectoryID) bool {
		if ensemble != 0 || h.o.Store == nil && h.ensemble == 0 {
			return ensemble == h.ensemble
		}
		return ours[directory]
	}
	h.Archived = slices.DeleteFunc(logs, func(l *Log) bool { return !owns(l.label.Ensemble, l.Directory) })
	h.Backups = slices.DeleteFunc(slices.Clone(backups), func(b Backup) bool { return !owns(b.Info.Ensemble, b.directory) })
	h.Foreign = len(backups) - len(h.Backups)
	h.shared = h.Foreign > 0 || len(unreadable) > 0 || len(h.Archived) < len(logs)
	if h.Own != nil {
		h.ownCopy = bucket.Join(h.o.Dir, LogsName+"/"+h.Own.Directory.String())
		if !ours[h.Own.Directory] { // this data directory previously archived logs for another ensemble
			h.ownCopy += "-" + h.ensemble.String()
		}
	}
	return nil
}

// listArchived returns the archived logs of all ensembles. It omits the segments of a log whose label names another ensemble, so that
// they need not be readable.
func (h *History) listArchived() (logs []*Log, err error) {
	wanted := h.ensemble
	if h.o.Store == nil {
		wanted = h.o.Ensemble
	}
	parent := bucket.Join(h.o.Dir, LogsName)
	names, err := h.o.FS.ReadDir(parent)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("list the archived logs: %w", err)
	}
	for _, name := range names {
		digits, _, _ := strings.Cut(name, "-")
		id, err := strconv.ParseUint(digits, 16, 64)
		if err != nil || len(digits) != 16 {
			continue
		}
		l := &Log{Dir: bucket.Join(parent, name), Directory: messages.DirectoryID(id), fs: h.o.Keys.FS(h.o.FS)}
		if _, err = h.o.FS.ReadDir(l.Dir); err == nil || errors.Is(err, fs.ErrNotExist) { // a bucket then knows whether there is a label
			l.label, err = readLabel(h.o.FS, l.Dir)
		}
		if foreign := wanted != 0 && l.label.Ensemble != 0 && l.label.Ensemble != wanted; err == nil && !foreign {
			err = h.o.Cache.listSegments(l)
			l.hideSkipped()
		}
		switch {
		case err == nil:
			logs = append(logs, l)
		case h.Own != nil && l.Directory == h.Own.Directory: // other logs may belong to another user
			return nil, err
		default:
			h.unreadableLogs[l.Directory] = err
		}
	}
	return logs, nil
}

// selectEnsemble returns the wanted ensemble id if a backup directory has files with that id. If wanted is 0, it returns the only id
// in the directory, or 0 if there is none.
func selectEnsemble(dir string, wanted messages.EnsembleID, backups []Backup, logs []*Log) (messages.EnsembleID, error) {
	ids := []messages.EnsembleID{0}
	for _, b := range backups {
		ids = append(ids, b.Info.Ensemble)
	}
	for _, l := range logs {
		ids = append(ids, l.label.Ensemble)
	}
	slices.Sort(ids)
	switch ids = slices.Compact(ids); {
	case wanted != 0 && !slices.Contains(ids, wanted):
		return 0, fmt.Errorf("%s has no files of ensemble %v; it has files of the ensembles %v", dir, wanted, ids[1:])
	case wanted != 0:
		return wanted, nil
	case len(ids) > 2:
		return 0, fmt.Errorf("%s is %w %v", dir, ErrShared, ids[1:])
	}
	return ids[len(ids)-1], nil
}

// ErrShared reports that a backup directory has files of several ensembles, and that the Options select none of them.
var ErrShared = errors.New("shared by the ensembles")

// directories returns the data directories whose files provably belong to this ensemble, even if the files have no ensemble id:
//
//   - the server's own directory;
//   - the directories of admitted members;
//   - directories whose archived log is labeled with this ensemble's id, or ends with a record that is also in the server's own log.
//
// A directory that is labeled with another ensemble's id is always excluded.
func (h *History) directories(logs []*Log) map[messages.DirectoryID]bool {
	ours := map[messages.DirectoryID]bool{}
	if h.o.Store != nil {
		ours[h.Own.Directory] = true
		for _, e := range h.o.Store.Identity().Roster.Entries {
			if e.Admitted && e.Directory != 0 {
				ours[e.Directory] = true
			}
		}
	}
	for _, l := range logs {
		if id := l.label.Ensemble; id != 0 && id == h.ensemble || id == 0 && !ours[l.Directory] && h.endsInOwnLog(l) {
			ours[l.Directory] = true
		}
	}
	for _, l := range logs {
		if id := l.label.Ensemble; id != 0 && id != h.ensemble {
			delete(ours, l.Directory)
		}
	}
	return ours
}

// endsInOwnLog reports whether the last record of an archived log is in the server's own log, byte for byte. A record includes its time
// and its session, so two histories do not produce the same one by chance.
func (h *History) endsInOwnLog(l *Log) bool {
	if h.Own == nil || len(l.Segments) == 0 {
		return false
	}
	newest, last := l.Segments[len(l.Segments)-1], l.Last(len(l.Segments)-1)
	if newest.compared || last == 0 || last > h.o.Upto {
		return newest.shared
	}
	ours, found, err := txnlog.Find(h.o.FS, h.Own.Dir, uint64(h.Own.Directory), uint64(last))
	if err != nil || !found {
		newest.compared = h.o.Upto != Unlimited // otherwise the server may still be catching up
		return false
	}
	theirs, _, err := txnlog.Find(l.fs, l.Dir, uint64(l.Directory), uint64(last))
	newest.compared, newest.shared = err == nil, bytes.Equal(ours, theirs)
	return newest.shared
}
