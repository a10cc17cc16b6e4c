package cli

import "github.com/troupekeeper/troupe/server/connect"

// UsageError reports an invalid command line. No request was sent.
type UsageError = connect.UsageError

// wrongUse wraps err in a UsageError. It returns nil if err is nil.
func wrongUse(err error) error {
	if err == nil {
		return nil
	}
	return UsageError{Err: err}
}
