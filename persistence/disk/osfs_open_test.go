package disk

import (
	"errors"
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

// TestOpenWaitsForFiles checks that opening is retried while descriptors are exhausted, and that a lasting shortage is not reported as
// a full disk.
func TestOpenWaitsForFiles(t *testing.T) {
	for _, c := range []struct {
		failures int
		err      error
		want     error
	}{
		{3, unix.EMFILE, nil}, {3, unix.ENFILE, nil}, {1, unix.ENOSPC, ErrFull}, {1, unix.EACCES, os.ErrPermission},
		{1 << 30, unix.EMFILE, ErrFiles},
	} {
		failed, paused := 0, 0
		f, err := openWithRetry(func() (*os.File, error) {
			if failed < c.failures {
				failed++
				return nil, &os.PathError{Op: "open", Path: "log", Err: c.err}
			}
			return os.Open(os.DevNull)
		}, func() { paused++ })
		if !errors.Is(err, c.want) || (f != nil) != (c.want == nil) || (c.want != ErrFull && errors.Is(err, ErrFull)) {
			t.Errorf("%d times %v: %v", c.failures, c.err, err)
		}
		if f != nil {
			_ = f.Close()
		}
		if c.want == nil && paused != c.failures {
			t.Errorf("%d times %v: %d pauses", c.failures, c.err, paused)
		}
	}
}
