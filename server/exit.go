package server

import (
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/process"
)

// sayLast prints why the process ends. It waits only briefly for a reader that has stalled.
func sayLast(err error) {
	fmt.Fprintln(process.Stderr(), text.PrintableLines(err.Error()))
	process.Stderr().Flush(logPatience)
}

// exitWrong is the exit code for arguments and configurations that would still be invalid at the next start.
const exitWrong = 2

// ExitCode returns the exit code of a server process, as in ZooKeeper: 0 after a signal, 2 for an invalid configuration, and otherwise 1.
func ExitCode(err error) int {
	var wrong *config.Error
	switch {
	case err == nil:
		return 0
	case errors.As(err, &wrong) && !config.Transient(err):
		return exitWrong
	}
	return 1
}
