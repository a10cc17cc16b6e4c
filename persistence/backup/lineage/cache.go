package lineage

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// Suffix is the file name extension of backups.
const Suffix = ".backup"

// Backup is a backup file.
type Backup struct {
	Path      string
	Info      backup.Info
	directory messages.DirectoryID // the data directory of the server that took it
}

// Cache keeps what was read from a backup directory, so that repeated scans open only new files. The zero value is empty. Only one
// goroutine may use it.
type Cache struct {
	keys     []string // the ids of the keys with which the files were read
	backups  map[string]cachedBackup
	segments map[string]map[string]*Segment // by directory and path; an archived segment can only grow
}

type cachedBackup struct {
	Backup
	err  error
	stat disk.FileInfo
}

// Backups lists the backups of all ensembles in a directory, sorted by zxid. unreadable holds the errors for files that have the backup
// suffix but cannot be read. A missing directory counts as empty.
func (c *Cache) Backups(fsys disk.FS, keys *encryption.Keys, dir string) (files []Backup, unreadable []error, err error) {
	if ids := keys.IDs(); !slices.Equal(ids, c.keys) {
		*c = Cache{keys: ids}
	}
	names, err := fsys.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		c.backups = nil
		return nil, nil, nil
	}
	if err != nil {
		return nil, nil, cmp.Or(bucket.Failure(fsys), fmt.Errorf("list backups in %s: %w", dir, err))
	}
	known := map[string]cachedBackup{}
	for _, name := range names {
		if !encryption.IsBackup(name) {
			continue
		}
		file := bucket.Join(dir, name)
		stat, err := fsys.Stat(file)
		if errors.Is(err, fs.ErrNotExist) {
			continue // another server has removed it
		}
		e, ok := c.backups[name]
		if !ok || e.stat != stat || err != nil || errors.Is(e.err, fs.ErrPermission) {
			e = cachedBackup{stat: stat}
			e.Backup, e.err = readBackup(keys.FS(fsys), file)
		}
		if err := bucket.Failure(fsys); err != nil {
			return nil, nil, err
		}
		known[name] = e
		if e.err != nil {
			unreadable = append(unreadable, e.err)
		} else {
			files = append(files, e.Backup)
		}
	}
	c.backups = known
	slices.SortFunc(files, func(a, b Backup) int {
		return cmp.Or(cmp.Compare(a.Info.Zxid, b.Info.Zxid), a.Info.Time.Compare(b.Info.Time))
	})
	return files, unreadable, nil
}

func readBackup(fsys disk.FS, file string) (Backup, error) {
	r, err := backup.Open(fsys, file)
	if err != nil {
		return Backup{}, err
	}
	defer r.Close()
	return Backup{file, r.Info(), r.Directory()}, nil
}

// listSegments sets l.Segments to the segments whose headers can be read, and records the others. A Cursor treats those as gaps.
func (c *Cache) listSegments(l *Log) error {
	fsys, dir := l.fs, l.Dir
	files, err := txnlog.ListSegments(fsys, dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	known := map[string]*Segment{}
	for i, f := range files {
		s := c.segments[dir][f.Path]
		if s == nil {
			prev, chain, err := txnlog.ReadLinks(fsys, f)
			if err != nil {
				last := f.First
				if i+1 < len(files) {
					last = files[i+1].First - 1
				}
				l.skipped = append(l.skipped, skippedSegment{f.Path, messages.Zxid(f.First), messages.Zxid(last), i+1 == len(files), err})
				continue
			}
			s = &Segment{Path: f.Path, First: messages.Zxid(f.First), prev: messages.Zxid(prev), chain: messages.Zxid(chain)}
		}
		if s.last != 0 || i == len(files)-1 { // the copy of an unfinished segment grows
			if stat, err := fsys.Stat(f.Path); err == nil && stat.Size != s.size {
				s.size, s.last, s.compared, s.shared = stat.Size, 0, false, false
			}
		}
		l.Segments, known[f.Path] = append(l.Segments, s), s
	}
	if c.segments == nil {
		c.segments = map[string]map[string]*Segment{}
	}
	c.segments[dir] = known
	return nil
}
