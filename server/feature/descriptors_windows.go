package feature

// OpenFiles returns -1 for both values, because Windows does not report them.
func OpenFiles() (open, limit int64) { return -1, -1 }
