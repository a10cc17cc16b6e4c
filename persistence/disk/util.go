package disk

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"path"
	"strconv"
	"strings"
)

// TempSuffix ends the name of every file that is not yet what it will become. A
// file with it may be removed whenever no one is writing it.
const TempSuffix = ".tmp"

// ReadSmallFile reads a whole file of at most limit bytes. The limit is checked
// before memory is taken, so a damaged or foreign file cannot exhaust it.
func ReadSmallFile(fsys FS, name string, limit int64) ([]byte, error) {
	f, err := fsys.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	size, err := f.Size()
	if err != nil {
		return nil, err
	}
	if size > limit {
		return nil, fmt.Errorf("%s has %d bytes, but the maximum is %d", name, size, limit)
	}
	b := make([]byte, size)
	if _, err := f.ReadAt(b, 0); err != nil && !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("read %s: %w", name, err)
	}
	return b, nil
}

// WriteFileAtomic replaces a file so that after a crash either the old or the new
// contents are there, whole. It returns when the new ones are durable.
func WriteFileAtomic(fsys FS, name string, data []byte) error {
	temp := name + TempSuffix
	f, err := CreateFresh(fsys, temp)
	if err != nil {
		return err
	}
	if _, err := f.Write(data); err != nil {
		Discard(fsys, f, temp)
		return fmt.Errorf("write %s: %w", temp, err)
	}
	if err := f.Sync(); err != nil {
		Discard(fsys, f, temp)
		return fmt.Errorf("sync %s: %w", temp, err)
	}
	if err := f.Close(); err != nil {
		Discard(fsys, nil, temp)
		return fmt.Errorf("close %s: %w", temp, err)
	}
	return Publish(fsys, temp, name)
}

// Publish renames a finished, synced temporary file and makes the name durable.
func Publish(fsys FS, temp, name string) error {
	if err := fsys.Rename(temp, name); err != nil {
		return fmt.Errorf("rename %s: %w", temp, err)
	}
	if err := fsys.SyncDir(path.Dir(name)); err != nil {
		return fmt.Errorf("sync directory of %s: %w", name, err)
	}
	return nil
}

// SyncNames makes the names in a folder durable, also those on which an earlier SyncDir has failed: the system may take them for
// written since then, and writes only what changes anew. So it changes the folder first.
func SyncNames(fsys FS, dir string) error {
	name := path.Join(dir, "names"+TempSuffix)
	f, err := CreateFresh(fsys, name)
	switch {
	case errors.Is(err, ErrFull): // a server must start on a full disk
	case err != nil:
		return err
	default:
		_ = f.Close()
		if err := fsys.Remove(name); err != nil {
			return fmt.Errorf("remove %s: %w", name, err)
		}
	}
	if err := fsys.SyncDir(dir); err != nil {
		return fmt.Errorf("sync directory %s: %w", dir, err)
	}
	return nil
}

// CreateFresh creates a file in the place of one that an interrupted writer left.
func CreateFresh(fsys FS, name string) (File, error) {
	if err := RemoveIfExists(fsys, name); err != nil {
		return nil, err
	}
	f, err := fsys.Create(name)
	if err != nil {
		return nil, fmt.Errorf("create %s: %w", name, err)
	}
	return f, nil
}

// RemoveIfExists removes a file whose absence is as good.
func RemoveIfExists(fsys FS, name string) error {
	if err := fsys.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove %s: %w", name, err)
	}
	return nil
}

// Discard drops a temporary file on the way out of a failure. Its own errors are
// not reported: the first failure is the news, and a left-over temporary file is
// harmless.
func Discard(fsys FS, f File, name string) {
	if f != nil {
		_ = f.Close()
	}
	_ = fsys.Remove(name)
}

// MkdirDurable makes a folder and those above it, each one's name durable.
func MkdirDurable(fsys FS, dir string) error {
	if info, err := fsys.Stat(dir); err == nil {
		if !info.IsDir {
			return fmt.Errorf("%s: %w and is not a directory", dir, fs.ErrExist)
		}
	} else {
		if !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if parent := path.Dir(dir); parent != dir {
			if err := MkdirDurable(fsys, parent); err != nil {
				return err
			}
		}
		if err := fsys.MkdirAll(dir); err != nil {
			return err
		}
	}
	// Also when it exists: an earlier start may have lost power before this point.
	return syncParent(fsys, dir)
}

// syncParent syncs the folder above. One that this user may not open was not made
// by it either.
func syncParent(fsys FS, dir string) error {
	err := fsys.SyncDir(path.Dir(dir))
	if errors.Is(err, fs.ErrPermission) {
		return nil
	}
	return err
}

// Castagnoli is the table of CRC32C, which is every checksum on disk.
var Castagnoli = crc32.MakeTable(crc32.Castagnoli)

// NumberedName names a file after a zxid: log.00000000000000a1.
func NumberedName(prefix string, zxid uint64) string { return fmt.Sprintf("%s%016x", prefix, zxid) }

// ParseNumberedName returns the zxid in a name. Only the exact form that NumberedName writes counts, so that a copy such as
// log.a1.bak is never taken for ours.
func ParseNumberedName(prefix, name string) (zxid uint64, ok bool) {
	digits, ok := strings.CutPrefix(name, prefix)
	if !ok || len(digits) != 16 || strings.ToLower(digits) != digits {
		return 0, false
	}
	zxid, err := strconv.ParseUint(digits, 16, 64)
	return zxid, err == nil
}
