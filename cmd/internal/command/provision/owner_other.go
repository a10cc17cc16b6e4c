//go:build !unix

package provision

import "os"

// copyOwner does nothing, because a new file inherits its permissions from the directory.
func copyOwner(string, *os.File) error { return nil }
