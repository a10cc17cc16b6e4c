//go:build !unix

package terminal

import "io"

// openKeyboard returns nil on this platform, so the terminal's own line editing is used.
func openKeyboard() keyboard { return nil }

// Keys returns a nil reader, because this platform does not support reading single keys.
func Keys() (keys io.Reader, restore func()) { return nil, func() {} }
