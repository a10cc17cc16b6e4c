package disk

import (
	"errors"
	"io/fs"
	"math"
	"path"
	"syscall"
)

// A Probe reports whether a name still refers to the same file or directory as when the probe was created, and returns its size in
// bytes. For a directory on Unix or in memory, size is instead a non-negative stamp that changes with its entries, as precisely as the
// modification time does. If the file system returns an inconclusive error, the file counts as present and size is math.MaxInt64. A
// Probe is not safe for concurrent use.
type Probe func() (size int64, present bool)

// Prober is an optional interface of an FS that can distinguish a file from another one with the same name.
type Prober interface {
	// Probe creates a probe for the file or directory that has this name now.
	Probe(name string) Probe
}

// NewProbe creates a probe for the file or directory that has this name now. Unless fsys is a Prober, a replaced file goes unnoticed.
func NewProbe(fsys FS, name string) Probe {
	if p, ok := fsys.(Prober); ok {
		return p.Probe(name)
	}
	return func() (int64, bool) {
		info, err := fsys.Stat(name)
		if err != nil {
			return math.MaxInt64, !absent(err)
		}
		if info.IsDir {
			return directoryStamp(info.ModTime.UnixNano()), true
		}
		return info.Size, true
	}
}

func directoryStamp(modifiedNs int64) int64 { return modifiedNs & math.MaxInt64 }

func absent(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) || errors.Is(err, syscall.ESTALE)
}

// fileID identifies a file on this machine.
type fileID struct{ device, inode uint64 }

// Probe implements Prober. It looks up the file by name each time, because the link count of an open file reveals neither a rename nor,
// on NFS, a deletion.
func (OSFS) Probe(name string) Probe {
	identify := identifier(name)
	was, _, unknown := identify()
	return func() (int64, bool) {
		id, size, err := identify()
		if err != nil {
			return math.MaxInt64, !absent(err)
		}
		return size, id == was || unknown != nil && !absent(unknown)
	}
}

// Probe implements Prober.
func (m *MemFS) Probe(name string) Probe {
	identify := func() (node *memNode, size int64, present bool) {
		m.mu.Lock()
		defer m.mu.Unlock()
		_, _, node, err := m.find("probe", name)
		if node != nil {
			size = node.size
		} else if d := m.dirs[path.Clean(name)]; d != nil {
			size = d.changes
		}
		return node, size, err == nil
	}
	was, _, _ := identify()
	return func() (int64, bool) {
		node, size, present := identify()
		return size, present && node == was
	}
}

// MountPoint reports whether a directory is known to be on another device than its parent.
func MountPoint(fsys FS, dir string) bool {
	if _, ok := fsys.(OSFS); !ok {
		return false
	}
	own, _, err := identifier(dir)()
	parent, _, parentErr := identifier(dir + "/..")()
	return err == nil && parentErr == nil && own.device != parent.device
}
