package disk

import (
	"errors"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

const (
	filesPause = 20 * time.Millisecond
	filesTries = 100 // two seconds in total; connections and snapshots release descriptors frequently
)

// openDir opens a directory to sync or list it. If the process or the machine is out of file descriptors, openDir retries for a while,
// because the log cannot continue without the sync. Callers that open regular files do their own retries.
func openFolder(name string) (*os.File, error) {
	return openPatiently(func() (*os.File, error) { return os.Open(name) }, func() { time.Sleep(filesPause) })
}

func openPatiently(open func() (*os.File, error), pause func()) (f *os.File, err error) {
	for range filesTries {
		if f, err = open(); !noMoreFiles(err) {
			break
		}
		pause()
	}
	return f, openError(err)
}

func noMoreFiles(err error) bool { return errors.Is(err, unix.EMFILE) || errors.Is(err, unix.ENFILE) }

// openError wraps a system error with the matching error of this package.
func openError(err error) error {
	if noMoreFiles(err) {
		return fmt.Errorf("%w: %w", ErrFiles, err)
	}
	return diskFull(err)
}
