//go:build unix

package feature

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

// probeDescriptors counts the open descriptors by asking for the flags of each.
func probeDescriptors() (open int64) {
	for fd := range uintptr(1 << 16) {
		if _, err := unix.FcntlInt(fd, unix.F_GETFD, 0); err == nil {
			open++
		}
	}
	return open
}

func TestOpenFilesAreCounted(t *testing.T) {
	for range 100 {
		f, err := os.Open(os.DevNull)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
	}
	// The garbage collector may close any number of files of earlier tests in the meantime, so the probes give only bounds.
	atMost := probeDescriptors()
	count := countDescriptors()
	if atLeast := probeDescriptors(); count < atLeast || count > atMost {
		t.Errorf("the count is %d, want %d to %d", count, atLeast, atMost)
	}
}
