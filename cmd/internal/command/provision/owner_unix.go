//go:build unix

package provision

import (
	"os"
	"syscall"
)

// copyOwner gives a new file the owner of the file at path, if that is another user.
func copyOwner(path string, to *os.File) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if stat, ok := info.Sys().(*syscall.Stat_t); ok && int(stat.Uid) != os.Geteuid() {
		return to.Chown(int(stat.Uid), int(stat.Gid))
	}
	return nil
}
