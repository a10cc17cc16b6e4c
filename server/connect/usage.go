package connect

// UsageError reports an invalid command line. All of Troupe's command-line tools use this type, and troupe exits with code 2 for it.
type UsageError struct{ Err error }

// Error implements error.
func (e UsageError) Error() string { return e.Err.Error() }

// Unwrap returns the underlying error.
func (e UsageError) Unwrap() error { return e.Err }
