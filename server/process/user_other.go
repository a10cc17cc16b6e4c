//go:build !unix

package process

import (
	"io"
	"os"
)

func checkAccess(path string, _ uint32) error {
	_, err := os.Stat(path)
	return err
}

// BecomeOwner does nothing on this system.
func BecomeOwner(string, io.Writer) error { return nil }
