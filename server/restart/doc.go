// Package restart re-executes the current process from the binary that is now at its original path. The process keeps its id,
// arguments, environment and working directory, so a supervisor does not see it exit. The caller must close its resources first.
package restart
