package persistence

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/internal/logend"
	"github.com/troupekeeper/troupe/persistence/internal/smallfile"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/txnlog"
	"github.com/troupekeeper/troupe/persistence/zookeeper"
)

// The import mark records what was imported from ZooKeeper. The ZooKeeper database stays next to Troupe's.
// If ZooKeeper is restarted on that database, the two histories diverge and neither is clearly the right one, so the server uses the
// mark to check for divergence at startup.

// importMark is the content of the import mark file. It is the zero value if the file does not exist.
type importMark struct {
	last      messages.Zxid // ZooKeeper's last transaction
	begin     messages.Zxid // zxid of the snapshot that this server started from
	newestLog uint64        // zxid in the name of ZooKeeper's newest log file; 0 if it had none
}

const importMarkFormat = "zookeeper last=%016x begin=%016x log=%016x"

func (d *DataDir) writeImportMark(m importMark) error {
	return d.small.Write(smallfile.ImportMark, fmt.Sprintf(importMarkFormat, uint64(m.last), uint64(m.begin), m.newestLog))
}

// readImportMark reads the import mark. A damaged mark is treated as missing, because the mark only guards against a rare mistake.
func (d *DataDir) readImportMark() (m importMark, ok bool, err error) {
	ok, err = d.small.Read(smallfile.ImportMark, func(text string) error {
		_, err := fmt.Sscanf(text, importMarkFormat, &m.last, &m.begin, &m.newestLog)
		return err
	})
	if errors.Is(err, disk.ErrDamaged) {
		return importMark{}, false, nil
	}
	return m, ok, err
}

// FromZooKeeper reports whether this server's data was imported from ZooKeeper or replicated from a running ZooKeeper.
func (s *Store) FromZooKeeper() bool {
	return s.dir.small.Has(smallfile.ImportMark) || s.dir.small.Has(FollowingFile)
}

// zookeeperPlace holds the directories where a ZooKeeper with this server's configuration keeps its database.
type zookeeperPlace struct{ dataDir, logDir string }

// zookeeperSubdir is ZooKeeper's subdirectory of dataDir and dataLogDir.
const zookeeperSubdir = "version-2"

// zookeeperFiles maps the files of a ZooKeeper database to their sizes and modification times.
type zookeeperFiles map[string]disk.FileInfo

func (z zookeeperPlace) files(fsys disk.FS) (zookeeperFiles, error) {
	found := zookeeperFiles{}
	for _, dir := range []string{z.dataDir, z.logDir} {
		zkDir := path.Join(dir, zookeeperSubdir)
		names, err := fsys.ReadDir(zkDir)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("check for a ZooKeeper database: %w", err)
		}
		for _, name := range names {
			file := path.Join(zkDir, name)
			if info, err := fsys.Stat(file); err == nil && !info.IsDir {
				found[file] = info
			}
		}
	}
	return found, nil
}

// changed returns a file that was created, removed or modified between f and now, or "" if there is none.
func (f zookeeperFiles) changed(now zookeeperFiles) string {
	for file, info := range now {
		if was, ok := f[file]; !ok || was.Size != info.Size || !was.ModTime.Equal(info.ModTime) {
			return file
		}
	}
	for file := range f {
		if _, ok := now[file]; !ok {
			return file
		}
	}
	return ""
}

// newestLog returns the zxid in the name of the newest log file, or 0 if there is none.
func (z zookeeperPlace) newestLog(fsys disk.FS) (newest uint64, err error) {
	files, err := z.files(fsys)
	for file := range files {
		digits, isLog := strings.CutPrefix(path.Base(file), "log.")
		if zxid, err := strconv.ParseUint(digits, 16, 64); isLog && err == nil {
			newest = max(newest, zxid)
		}
	}
	return newest, err
}

// findImport reports whether a ZooKeeper database should be imported, which is the case if such a database exists and this server has
// no transaction of its own and never had a leader. It returns an error if both ZooKeeper and Troupe have been used since an import.
func (d *DataDir) findImport(snapshots []snapshot.File, segments []txnlog.Segment) (bool, error) {
	if len(snapshots) == 0 && d.state == stateReady {
		return false, nil // the directory was in use and has lost its snapshots
	}
	if id, _, _ := d.readIdentity(); d.owns(id) && id.Renewal != 0 && d.small.Has(unsyncedName) {
		return false, nil // a repair has moved a later history aside, which a leader must replace
	}
	holds, err := zookeeper.Holds(d.fs, d.zookeeper.dataDir, d.zookeeper.logDir)
	if err != nil || !holds {
		return false, err
	}
	mark, marked, err := d.readImportMark()
	if err != nil {
		return false, err
	}
	newest, err := d.zookeeper.newestLog(d.fs)
	if err != nil {
		return false, err
	}
	logged, err := d.hasLogged(segments)
	if err != nil {
		return false, err
	}
	advanced := marked && newest > mark.newestLog
	switch {
	case logged || len(snapshots) > 0 && snapshots[0].Zxid != 0 && (!marked || snapshots[0].Zxid != uint64(mark.begin)):
		if advanced {
			return false, d.divergedError(mark, newest)
		}
		return false, nil
	case len(snapshots) == 0:
		return true, d.zookeeper.refuseFormerDataDir(d.fs)
	}
	// A member that has had a leader may have logged nothing, while other members have acknowledged writes. With imported data it could
	// win an election against them.
	epoch, _, err := ReadEpoch(d.fs, d.EpochDir, CurrentEpochFile)
	switch led := epoch > mark.begin.Epoch(); {
	case err != nil:
		return false, err
	case led && advanced:
		return false, d.divergedError(mark, newest)
	case led && !marked && !d.small.Has(FollowingFile):
		return false, fmt.Errorf("%s: %w, but this server's ensemble was started without it. %s", d.zookeeper.dataDir, ErrForeignData,
			d.chooseHistory())
	case led:
		return false, nil
	case snapshots[0].Zxid != 0 || marked && mark.begin == 0:
		return advanced, nil
	}
	return true, nil
}

// hasLogged reports whether this server has logged a transaction, including in a directory that is no longer its dataLogDir.
func (d *DataDir) hasLogged(segments []txnlog.Segment) (bool, error) {
	end, err := logend.Read(d.small)
	if err != nil || len(segments) > 0 || end.First != 0 || end.Last != 0 {
		return err == nil, err
	}
	other := d.otherLog(end)
	if other == "" || !exists(d.fs, other) {
		return false, nil
	}
	segments, err = txnlog.ListSegments(d.fs, other)
	return len(segments) > 0, err
}

// ownDirs names the directories that hold this server's data, for use in a message.
func (d *DataDir) ownDirs() string {
	if logs := path.Dir(d.LogDir); logs != d.EpochDir && exists(d.fs, logs) {
		return d.EpochDir + " and " + logs
	}
	return d.EpochDir
}

// chooseHistory returns the remedy if ZooKeeper and Troupe both have transactions that the other lacks.
func (d *DataDir) chooseHistory() string {
	zkDirs := slices.Compact([]string{path.Join(d.zookeeper.dataDir, zookeeperSubdir), path.Join(d.zookeeper.logDir, zookeeperSubdir)})
	return fmt.Sprintf("Decide which data to keep, and do the same on all members. To keep Troupe's data, undo any change of dataDir and "+
		"dataLogDir, or move %s away. To import ZooKeeper's data and discard Troupe's, move %s away", strings.Join(zkDirs, " and "), d.ownDirs())
}

func (d *DataDir) divergedError(mark importMark, newest uint64) error {
	return fmt.Errorf("%s: %w with transactions that were not part of the import at %v, and Troupe has been in use since that import. %s",
		path.Join(d.zookeeper.logDir, zookeeperSubdir, "log."+strconv.FormatUint(newest, 16)), ErrForeignData, mark.last, d.chooseHistory())
}
