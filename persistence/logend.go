package persistence

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/internal/logend"
	"github.com/troupekeeper/troupe/persistence/internal/smallfile"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// ReadLogEnd returns the zxid that a server last recorded as the end of its log, or 0 if it never recorded one. It takes no lock and
// modifies nothing.
func ReadLogEnd(fsys disk.FS, dataDir string) (messages.Zxid, error) {
	end, err := logend.Read(dirAt(fsys, dataDir, "").small)
	return messages.Zxid(end.Last), err
}

// GiveUpLogEnd must be called by a tool that deliberately truncates the log. The next start then accepts the shorter log, and an
// ensemble member does not vote until it has copied the removed transactions from a leader. GiveUpLogEnd does nothing if dataDir has no
// database.
func GiveUpLogEnd(fsys disk.FS, dataDir string) error {
	d := dirAt(fsys, dataDir, "")
	if !d.small.Has(smallfile.Format) {
		return nil
	}
	if err := d.distrust(); err != nil {
		return err
	}
	return d.small.Remove(smallfile.LogEnd)
}

// otherLog returns the directory that held the log before dataLogDir was changed, or "" if it was not changed.
func (d *DataDir) otherLog(end logend.End) string {
	dir := end.Dir
	if dir == "" { // the directory was stored without that file: assume the default location
		dir = path.Join(d.o.DataDir, ownFolder, logFolder)
	}
	if dir == d.LogDir {
		return ""
	}
	return dir
}

// hasOtherLog reports whether the log directory has changed since the last run, or contains the log of another server.
func (d *DataDir) hasOtherLog() bool {
	end, _ := logend.Read(d.small)
	segments, _ := txnlog.ListSegments(d.fs, d.LogDir)
	return (end.Dir != "" && end.Dir != d.LogDir) || slices.ContainsFunc(segments, func(segment txnlog.Segment) bool {
		id, err := txnlog.ReadDatabaseID(d.fs, segment)
		return err == nil && id != d.DatabaseID
	})
}

// checkLogDir returns an error if the directory has snapshots but the log directory does not exist. A server creates both before it writes
// any data. A volume without any of the server's files counts as unmounted, unless it is a mount point.
func (d *DataDir) checkLogDir() (unmounted bool, err error) {
	if exists(d.fs, d.LogDir) {
		return false, nil
	}
	snapshots, _ := snapshot.List(d.fs, d.SnapshotDir)
	end, _ := logend.Read(d.small)
	other, where := d.otherLog(end), ""
	if len(snapshots) == 0 || (other != "" && exists(d.fs, other)) { // compareLog reports a log that was left behind
		return false, nil
	}
	remedy := "create the directory " + path.Dir(d.LogDir) + " if it is missing, and the server copies the data once there is a leader"
	if end.Dir != "" && other != "" {
		where, remedy = " (it was in "+other+")", copyRemedy
	}
	unmounted = !exists(d.fs, path.Dir(d.LogDir)) && !d.mountPoint(d.o.LogDir)
	return unmounted, fmt.Errorf("%w: %s does not exist%s, but %s has snapshots, so this server has run before; mount the log's disk, "+
		"or set dataLogDir to the log's location. If the log is permanently lost: in an ensemble, %s; on a standalone server, create the log "+
		"directory to continue without the log", ErrLogMissing, d.LogDir, where, d.SnapshotDir, remedy)
}

func (d *DataDir) mountPoint(dir string) bool { return disk.MountPoint(cmp.Or(d.o.device, d.fs), dir) }

// ownParents returns the directories above logDir that do not contain dataDir.
func ownParents(logDir, dataDir string) (dirs []string) {
	for dir := path.Dir(logDir); dir != path.Dir(dir) && !messages.HasPathPrefix(dataDir, dir); dir = path.Dir(dir) {
		dirs = append(dirs, dir)
	}
	return dirs
}

// compareLog returns an ErrLogMissing if the history, which ends at reached, is shorter than it is known to have been.
func (d *DataDir) compareLog(end logend.End, reached messages.Zxid) error {
	segments, err := txnlog.ListSegments(d.fs, d.LogDir)
	if err != nil {
		return err
	}
	newest := uint64(0)
	if len(segments) > 0 {
		newest = segments[len(segments)-1].First
	}
	other, evidence := d.otherLog(end), d.small.Path(smallfile.LogEnd)
	if end.Dir == "" && other != "" {
		if end.Last, err = txnlog.LastZxid(d.fs, other, d.DatabaseID); err != nil {
			return err
		}
		evidence = other
	}
	if end.ReachedBy(newest, uint64(reached)) {
		return nil
	}
	remedy := "restore the missing log files or mount their disk"
	if other != "" {
		remedy = fmt.Sprintf("the log was in %s: move the log.* files to %s, or restore the previous dataLogDir setting", other, d.LogDir)
	}
	return fmt.Errorf("%w: this server had reached at least %v, but its snapshots and the log in %s end at %v; %s. If the files are "+
		"permanently lost, or a backup lacks them: in an ensemble, %s; on a standalone server, move %s away to continue without them",
		ErrLogMissing, messages.Zxid(end.Last), d.LogDir, reached, remedy, copyRemedy, evidence)
}

// mayBeLiveCopy reports whether a file-by-file copy of a running standalone server explains a short log: the server was still writing the
// newest segment when it was read. A segment without reserved space may instead have been truncated, or have lost its successor.
func (in *inspection) mayBeLiveCopy(tail logTail) bool {
	d := in.dir
	segments, _ := txnlog.ListSegments(d.fs, d.LogDir)
	damaged := slices.ContainsFunc(tail.notices, func(n txnlog.Notice) bool { return n.Covered == 0 && !n.CutOff })
	ofMember := d.promised() && !in.Standalone
	if len(segments) == 0 || in.end.Closed || damaged || ofMember || in.logLeftBehind() {
		return false
	}
	return endsInReservedSpace(d.fs, segments[len(segments)-1].Path)
}

// logLeftBehind reports whether the missing transactions may be in this server's previous log directory. A log does not count if the data
// directory around it has kept recording its end: that directory is the original of this copy.
func (in *inspection) logLeftBehind() bool {
	d, other := in.dir, in.dir.otherLog(in.end)
	if other == "" || other == d.otherLog(logend.End{}) {
		return in.end.Dir == "" || (other != "" && exists(d.fs, other))
	}
	if original, _ := logend.Read(smallfile.Dir{FS: d.fs, Name: path.Dir(other)}); original.Dir == other && original.Last >= in.end.Last {
		return false
	}
	last, err := txnlog.LastZxid(d.fs, other, d.DatabaseID)
	return err != nil || last > uint64(in.last)
}

// endsInReservedSpace reports whether a segment ends with zeros. A finished one ends with a mark, which has at most 32 bytes.
func endsInReservedSpace(fsys disk.FS, segment string) bool {
	f, err := fsys.Open(segment)
	if err != nil {
		return false
	}
	defer f.Close()
	var tail, zeros [32]byte
	size, err := f.Size()
	if err == nil {
		_, err = f.ReadAt(tail[:], max(size-int64(len(tail)), 0))
	}
	return err == nil && tail == zeros
}

// acceptLiveCopy reports the missing transactions in the log and the status, because damage after a crash can look like a copy. It resets
// the record before the log is opened, which may remove the reserved space.
func (s *Store) acceptLiveCopy(in *inspection, tail *logTail) error {
	action := "started without any later transactions"
	if i := slices.IndexFunc(tail.notices, func(n txnlog.Notice) bool { return n.CutOff }); i >= 0 {
		kept, err := s.dir.keepTail(tail.notices[i])
		if err != nil {
			return fmt.Errorf("save the incomplete end of %s before truncating it: %w", tail.notices[i].File, err)
		}
		action += ", and moved the incomplete end of the log to " + kept
		tail.notices = slices.Delete(tail.notices, i, i+1) // its text claims that the bytes were never acknowledged
	}
	if recorded := messages.Zxid(in.end.Last); in.last < recorded { // otherwise a snapshot has all that the log is known to lack
		if err := s.losses.mark(in.last, recorded); err != nil {
			return err
		}
	}
	s.repairs.note(Repair{
		Problem: fmt.Sprintf("the transaction log in %s is incomplete: the data ends at %v, but this server had reached at least %v, "+
			"so its files were copied while it was running, or the disk has lost writes", s.dir.LogDir, in.last, messages.Zxid(in.end.Last)),
		Action: action,
	})
	if err := s.logEnd.TrySet(txnlog.End{}); !errors.Is(err, txnlog.ErrEndNotRecorded) {
		return err
	}
	return nil
}

// keepTail durably copies a torn tail to a quarantined file, and returns its path.
func (d *DataDir) keepTail(n txnlog.Notice) (string, error) {
	f, err := d.fs.Open(n.File)
	if err != nil {
		return "", err
	}
	defer f.Close()
	tail := make([]byte, n.Bytes)
	if read, err := f.ReadAt(tail, n.Offset); read < len(tail) {
		return "", err
	}
	prefix, err := d.quarantine.NextPrefix()
	if err != nil {
		return "", err
	}
	name := path.Join(d.LogDir, fmt.Sprintf("%s%s@%d", prefix, path.Base(n.File), n.Offset))
	return name, disk.WriteFileAtomic(d.fs, name, tail)
}
