package cli

// UsageError reports an invalid command line. No request was sent. It corresponds to operate.UsageError, which bench may not import.
type UsageError struct{ error }

// Unwrap returns the underlying error.
func (e UsageError) Unwrap() error { return e.error }

// wrongUse wraps err in a UsageError. It returns nil if err is nil.
func wrongUse(err error) error {
	if err == nil {
		return nil
	}
	return UsageError{err}
}
