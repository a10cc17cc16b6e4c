package provision

import (
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/persistence/disk"
)

const lockRetryInterval = 20 * time.Millisecond

// Locked returns a command that runs while no other command changes the ensemble in *dir. The lock is on the admin's directory itself,
// so there is no lock file that could be copied or left behind.
func Locked(dir *string, run func(*cobra.Command, []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		path := filepath.Join(*dir, adminDir)
		if info, err := os.Stat(path); err != nil || !info.IsDir() { // Lock would create a file
			return run(cmd, args)
		}
		lock, err := disk.OSFS{}.Lock(path)
		if errors.Is(err, disk.ErrLocked) {
			cmd.PrintErrf("Waiting for another command that is changing %s.\n", *dir)
		}
		for errors.Is(err, disk.ErrLocked) {
			time.Sleep(lockRetryInterval)
			lock, err = disk.OSFS{}.Lock(path)
		}
		if err != nil { // Windows and some file systems have no such locks
			cmd.PrintErrf("warning: cannot lock %s: run only one troupe init, cert or apply at a time\n", path)
			return run(cmd, args)
		}
		defer func() { _ = lock.Close() }()
		return run(cmd, args)
	}
}
