//go:build unix

package status

import "golang.org/x/sys/unix"

// inodes returns the total and the free inodes of a directory's file system, or zeros if they are unknown.
func inodes(dir string) (total, free int64) {
	var s unix.Statfs_t
	if unix.Statfs(dir, &s) != nil {
		return 0, 0
	}
	return int64(s.Files), int64(s.Ffree) //nolint:unconvert // the type of Ffree depends on the platform
}
