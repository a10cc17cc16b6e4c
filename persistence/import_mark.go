package persistence

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/txnlog"
	"github.com/troupekeeper/troupe/persistence/zookeeper"
)

// importMarkName is the file that says what was imported from a ZooKeeper. Its database stays beside ours. A ZooKeeper that is started on
// it again goes on there, and nobody could tell later which of the two histories counts; so a start looks whether that has happened.
const importMarkName = "imported"

// importMark is what it says; without the file nothing.
type importMark struct {
	last      messages.Zxid // ZooKeeper's last transaction
	begin     messages.Zxid // of the snapshot with which this server has begun
	newestLog uint64        // zxid in the name of ZooKeeper's newest log file; 0: it had none
}

func (d *DataDir) writeImportMark(m importMark) error {
	line := checkedLine(fmt.Sprintf("zookeeper last=%016x begin=%016x log=%016x", uint64(m.last), uint64(m.begin), m.newestLog))
	if err := disk.WriteFileAtomic(d.fs, path.Join(d.EpochDir, importMarkName), []byte(line)); err != nil {
		return fmt.Errorf("note what was imported: %w", err)
	}
	return nil
}

// readImportMark reads it. A damaged one is as good as none: what it protects from is rare.
func (d *DataDir) readImportMark() (m importMark, ok bool, err error) {
	b, err := disk.ReadSmallFile(d.fs, path.Join(d.EpochDir, importMarkName), 256)
	if errors.Is(err, fs.ErrNotExist) {
		return m, false, nil
	}
	if err != nil {
		return m, false, fmt.Errorf("read what was imported: %w", err)
	}
	text, _, _ := strings.Cut(string(b), " crc32c=")
	n, _ := fmt.Sscanf(text, "zookeeper last=%x begin=%x log=%x", &m.last, &m.begin, &m.newestLog)
	return m, n == 3 && string(b) == checkedLine(text), nil
}

// FromZooKeeper tells whether this server's data come from a ZooKeeper: they were imported, or copied while it ran.
func (s *Store) FromZooKeeper() bool {
	return exists(s.o.FS, path.Join(s.dir.EpochDir, importMarkName)) || exists(s.o.FS, path.Join(s.dir.EpochDir, FollowingFile))
}

// zookeeperPlace is where a ZooKeeper with this server's configuration has its database.
type zookeeperPlace struct{ dataDir, logDir string }

// zookeeperFolder is the folder within dataDir and dataLogDir.
const zookeeperFolder = "version-2"

// zookeeperFiles are the files of a database with their sizes and times.
type zookeeperFiles map[string]disk.FileInfo

func (z zookeeperPlace) files(fsys disk.FS) (zookeeperFiles, error) {
	found := zookeeperFiles{}
	for _, dir := range []string{z.dataDir, z.logDir} {
		folder := path.Join(dir, zookeeperFolder)
		names, err := fsys.ReadDir(folder)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("look for a ZooKeeper database: %w", err)
		}
		for _, name := range names {
			file := path.Join(folder, name)
			if info, err := fsys.Stat(file); err == nil && !info.IsDir {
				found[file] = info
			}
		}
	}
	return found, nil
}

// changed names a file that somebody has made, removed or written to since; "" if there is none.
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

// newestLog is the zxid in the name of the newest log file, 0 if there is none.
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

// findImport tells whether a ZooKeeper's database is to be imported: one is there, and this server has no transaction of its own. It is an
// error if both have gone on since an import.
func (d *DataDir) findImport(snapshots []snapshot.File, segments []txnlog.Segment) (bool, error) {
	if len(snapshots) == 0 && d.state == stateReady {
		return false, nil // it has lost them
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
	wentOn := marked && newest > mark.newestLog
	switch {
	case logged || len(snapshots) > 0 && snapshots[0].Zxid != 0 && (!marked || snapshots[0].Zxid != uint64(mark.begin)):
		if wentOn {
			return false, d.twoHistories(mark, newest)
		}
		return false, nil
	case len(snapshots) > 0 && (snapshots[0].Zxid != 0 || marked && mark.begin == 0):
		return wentOn, nil
	}
	return true, nil
}

// hasLogged reports whether this server has logged a transaction, also in a directory that is no longer its dataLogDir.
func (d *DataDir) hasLogged(segments []txnlog.Segment) (bool, error) {
	end, err := d.readLogEnd()
	if err != nil || len(segments) > 0 || end.First != 0 || end.Last != 0 {
		return err == nil, err
	}
	other := d.otherLog(d.zookeeper.dataDir, end)
	if other == "" || !exists(d.fs, other) {
		return false, nil
	}
	segments, err = txnlog.ListSegments(d.fs, other)
	return len(segments) > 0, err
}

func (d *DataDir) twoHistories(mark importMark, newest uint64) error {
	own := d.EpochDir
	if logs := path.Dir(d.LogDir); logs != own {
		own += " and " + logs
	}
	folder := path.Join(d.zookeeper.logDir, zookeeperFolder)
	return fmt.Errorf("%s: %w that has gone on since its data were imported at %v, and this server has gone on, too. Decide whose data "+
		"count: move %s away to go on with this server's, or move %s away to import ZooKeeper's anew",
		path.Join(folder, "log."+strconv.FormatUint(newest, 16)), ErrForeignData, mark.last, folder, own)
}
