package persistence

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// The data directory records the location of the log and a zxid that the log had reached. This record reveals a log that was left in
// another directory or is on an unmounted disk. Without the check, the server would start from its newest snapshot and lose the writes
// that it acknowledged after that snapshot.

// logEndName is the name of the file that records the location and the end of the log.
const logEndName = "endOfLog"

// logEnd is the content of the endOfLog file. It is the zero value if the file does not exist.
type logEnd struct {
	txnlog.End
	dir string // directory of the log segments
}

// reachedBy reports whether a log is at least as long as recorded, given the first zxid of its newest segment and its last zxid.
func (e logEnd) reachedBy(newest, last uint64) bool {
	return e.Last <= last && (e.First <= newest || e.Closed)
}

const (
	logOpen   = "open"
	logClosed = "closed"
)

// ReadLogEnd returns the zxid that a server last recorded as the end of its log, or 0 if it never recorded one. It takes no lock and
// modifies nothing.
func ReadLogEnd(fsys disk.FS, dataDir string) (messages.Zxid, error) {
	end, err := (&DataDir{fs: fsys, EpochDir: path.Join(dataDir, ownFolder)}).readLogEnd()
	return messages.Zxid(end.Last), err
}

func (d *DataDir) readLogEnd() (end logEnd, err error) {
	b, err := disk.ReadSmallFile(d.fs, path.Join(d.EpochDir, logEndName), 1<<14)
	if errors.Is(err, fs.ErrNotExist) {
		return end, nil
	}
	if err != nil {
		return end, fmt.Errorf("read the endOfLog file: %w", err)
	}
	text := string(b)
	i := strings.LastIndex(text, " crc32c=")
	if i < 0 || checkedLine(text[:i]) != text {
		return end, nil // a damaged file is ignored, which skips the check once; the file is rewritten later
	}
	var state string
	if n, _ := fmt.Sscanf(text, "%x %x %s ", &end.First, &end.Last, &state); n < 3 {
		return logEnd{}, nil // as above
	}
	end.Closed = state == logClosed
	end.dir = strings.SplitN(text[:i], " ", 4)[3]
	return end, nil
}

// writeLogEnd durably records the end of the log.
func (s *Store) writeLogEnd(now txnlog.End) error {
	s.dir.endIsCurrent.Store(!now.Closed)
	was, err := s.dir.readLogEnd()
	if err == nil && was == (logEnd{now, s.dir.LogDir}) { // an unreadable file is replaced
		return nil
	}
	state := logOpen
	if now.Closed {
		state = logClosed
	}
	line := checkedLine(fmt.Sprintf("%016x %016x %s %s", now.First, now.Last, state, s.dir.LogDir))
	if err := disk.WriteFileAtomic(s.o.FS, path.Join(s.dir.EpochDir, logEndName), []byte(line)); err != nil {
		return fmt.Errorf("write the endOfLog file: %w", err)
	}
	return nil
}

// writeLogEndForRepair calls writeLogEnd, and removes kept files if it needs their space.
func (s *Store) writeLogEndForRepair(now txnlog.End) error {
	err := s.writeLogEnd(now)
	for errors.Is(err, disk.ErrFull) && s.trimKept(s.dir.SnapshotDir) {
		err = s.writeLogEnd(now)
	}
	return err
}

// tryWriteLogEnd calls writeLogEnd for a log that has preallocated space and must continue on a full disk. In that case, it returns
// txnlog.ErrEndNotRecorded. The previous record is kept, unless the next start would then reject a complete log.
func (s *Store) tryWriteLogEnd(now txnlog.End) error {
	if err := s.writeLogEnd(now); !errors.Is(err, disk.ErrFull) {
		return err
	}
	was, err := s.dir.readLogEnd()
	valid := was.dir == "" || (was.dir == s.dir.LogDir && was.reachedBy(now.First, now.Last))
	unsynced := was == logEnd{now, s.dir.LogDir} // only the directory's fsync has failed, so a crash may restore the previous record
	if err == nil && valid && !unsynced {
		return txnlog.ErrEndNotRecorded
	}
	file := path.Join(s.dir.EpochDir, logEndName)
	if err := errors.Join(disk.RemoveIfExists(s.o.FS, file), disk.SyncNames(s.o.FS, s.dir.EpochDir)); err != nil {
		return fmt.Errorf("remove the outdated endOfLog file: %w", err)
	}
	return txnlog.ErrEndNotRecorded
}

// GiveUpLogEnd must be called by a tool that deliberately truncates the log. The next start then accepts the shorter log, and an
// ensemble member does not vote until it has copied the removed transactions from a leader. GiveUpLogEnd does nothing if dataDir has no
// database.
func GiveUpLogEnd(fsys disk.FS, dataDir string) error {
	d := &DataDir{fs: fsys, EpochDir: path.Join(dataDir, ownFolder)}
	if !exists(fsys, path.Join(d.EpochDir, formatName)) {
		return nil
	}
	if err := d.distrust(); err != nil {
		return err
	}
	return errors.Join(disk.RemoveIfExists(fsys, path.Join(d.EpochDir, logEndName)), disk.SyncNames(fsys, d.EpochDir))
}

// refuseWithoutLog returns an error if the directory has snapshots but the log directory does not exist. A server creates both
// directories before it writes any data. Nothing is created in this case, so a second start fails with the same error.
func (d *DataDir) refuseWithoutLog(o DataDirOptions) error {
	snapshots, err := snapshot.List(d.fs, d.SnapshotDir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // first start
	}
	if err != nil || len(snapshots) == 0 || exists(d.fs, d.LogDir) {
		return err
	}
	end, err := d.readLogEnd()
	if err != nil {
		return err
	}
	if other := d.otherLog(o.DataDir, end); other != "" && exists(d.fs, other) {
		return nil // compareLog reports what is missing
	}
	where := ""
	if end.dir != "" && end.dir != d.LogDir {
		where = fmt.Sprintf(" (it was in %s)", end.dir)
	}
	if o.DistrustEmpty {
		d.notice("%v: %s does not exist%s; this server will not vote until it has copied the missing data from a leader",
			ErrLogMissing, d.LogDir, where)
		d.logLost = true
		return nil
	}
	return fmt.Errorf("%w: %s does not exist%s, but %s has snapshots, so this server has run before; mount the log's disk, or set "+
		"dataLogDir to the log's location. If the log is permanently lost: in an ensemble, %s; on a standalone server, create the log "+
		"directory to continue without the log",
		ErrLogMissing, d.LogDir, where, d.SnapshotDir, txnlog.CopyRemedy)
}

// otherLog returns the directory that held the log before dataLogDir was changed, or "" if it was not changed.
func (d *DataDir) otherLog(dataDir string, end logEnd) string {
	dir := end.dir
	if dir == "" { // the file is missing, as with older releases: assume the default location
		dir = path.Join(dataDir, ownFolder, logFolder)
	}
	if dir == d.LogDir {
		return ""
	}
	return dir
}

// compareLog returns an error if the recovered state ends before a zxid that this server is known to have reached. The argument reached
// is the last zxid in the snapshots and the log.
func (s *Store) compareLog(reached uint64) error {
	d := s.dir
	end, err := d.readLogEnd()
	if err != nil {
		return err
	}
	segments, err := txnlog.ListSegments(s.o.FS, d.LogDir)
	if err != nil {
		return err
	}
	newest := uint64(0)
	if len(segments) > 0 {
		newest = segments[len(segments)-1].First
	}
	other, evidence := d.otherLog(s.o.DataDir, end), path.Join(d.EpochDir, logEndName)
	if end.dir == "" && other != "" {
		if end.Last, err = txnlog.LastZxid(s.o.FS, other, d.DatabaseID); err != nil {
			return err
		}
		evidence = other
	}
	if end.reachedBy(newest, reached) {
		return nil
	}
	err = fmt.Errorf("%w: this server had reached at least %v, but its snapshots and the log in %s end at %v",
		ErrLogMissing, messages.Zxid(end.Last), d.LogDir, messages.Zxid(reached))
	if s.o.DistrustEmpty && other == "" {
		if d.MayVote() || d.logLost { // otherwise an earlier recovery has reported it
			s.noteRepair(Repair{Problem: err.Error(), Action: "this server will not vote until it has copied the missing data from a leader"})
		}
		return d.distrust()
	}
	remedy := "restore the missing log files or mount their disk"
	if other != "" {
		remedy = fmt.Sprintf("the log was in %s: move the log.* files to %s, or restore the previous dataLogDir setting", other, d.LogDir)
	}
	err = fmt.Errorf("%w; %s. If the files are permanently lost: in an ensemble, %s; on a standalone server, move %s away to continue "+
		"without them", err, remedy, txnlog.CopyRemedy, evidence)
	if !s.o.DistrustEmpty && other != "" { // the setting is wrong, not the files
		return err
	}
	if !s.o.DistrustEmpty {
		return s.repairable(err)
	}
	s.o.Notice(err.Error() + ". This server will not vote until it has copied the missing data from a leader")
	return d.distrust()
}
