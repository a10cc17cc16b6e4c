//go:build unix

package process

import (
	"fmt"
	"io"
	"os"
	"os/user"
	"strconv"
	"syscall"
)

func checkAccess(path string, mode uint32) error { return syscall.Access(path, mode) }

// BecomeOwner makes a process of root continue as the owner of dataDir, and reports that on w. Root can read every file, so its check
// would show nothing about the server's user. BecomeOwner does nothing if the directory does not exist.
func BecomeOwner(dataDir string, w io.Writer) error {
	var dir syscall.Stat_t
	if other := os.Getuid() == 0 && syscall.Stat(dataDir, &dir) == nil && dir.Uid != 0; !other {
		return nil
	}
	name, gid, groups := strconv.Itoa(int(dir.Uid)), int(dir.Gid), []int{}
	if u, err := user.LookupId(name); err == nil {
		ids, _ := u.GroupIds() // without them the check is only stricter
		for _, id := range append(ids, u.Gid) {
			if gid, err = strconv.Atoi(id); err == nil {
				groups = append(groups, gid)
			}
		}
		name = u.Username
	}
	err := syscall.Setgroups(groups)
	if err == nil {
		err = syscall.Setgid(gid)
	}
	if err == nil {
		err = syscall.Setuid(int(dir.Uid))
	}
	if err != nil {
		return fmt.Errorf("check as the user %s, which owns %s: %w", name, dataDir, err)
	}
	_, err = fmt.Fprintf(w, "checking as the user %s, which owns %s\n", name, dataDir)
	return err
}
