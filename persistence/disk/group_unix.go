//go:build unix

package disk

import (
	"path/filepath"

	"golang.org/x/sys/unix"
)

// inheritGroupWrite implements InheritGroupWrite. It follows no symbolic link, because the group could point one at any directory.
func (OSFS) inheritGroupWrite(dir string) {
	fd, err := unix.Open(dir, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return
	}
	defer func() { _ = unix.Close(fd) }()
	var own, parent unix.Stat_t
	if unix.Fstat(fd, &own) != nil || unix.Stat(filepath.Dir(filepath.Clean(dir)), &parent) != nil {
		return
	}
	readOnly := own.Mode&unix.S_IRWXG == unix.S_IRGRP|unix.S_IXGRP
	replaceable := parent.Gid == own.Gid && parent.Mode&(unix.S_IWGRP|unix.S_ISVTX) == unix.S_IWGRP
	if readOnly && replaceable {
		_ = unix.Fchmod(fd, uint32(own.Mode&^unix.S_IFMT|unix.S_IWGRP)) //nolint:unconvert // the type of Mode depends on the platform
	}
}
