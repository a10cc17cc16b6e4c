package cli

import "github.com/troupekeeper/troupe/server/tool/cmdline"

// wrongUse wraps err in a cmdline.UsageError. It returns nil if err is nil.
func wrongUse(err error) error {
	if err == nil {
		return nil
	}
	return cmdline.UsageError{Err: err}
}
