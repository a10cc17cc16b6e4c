package cli

import (
	"fmt"
	"io"
	"strings"

	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/connect"
)

// listProfiles prints the names that --context accepts, one per line.
func listProfiles(out io.Writer, access *connect.Flags) error {
	file, err := access.File()
	if err != nil {
		return cmdline.UsageError{Err: fmt.Errorf("cli: %w", err)}
	}
	for _, name := range file.Names() {
		fmt.Fprintln(out, name)
	}
	return nil
}

// otherContext returns a function that resolves the connection settings of a named context. The shell uses it to reach contexts other
// than the one selected on the command line.
func otherContext(access *connect.Flags) func(name string, ask bool) (*connect.Connection, error) {
	return func(name string, ask bool) (*connect.Connection, error) {
		f := *access
		if !ask {
			f.Ask = nil
		}
		return f.Other(name)
	}
}

// ContextNames returns a function that lists the context names. It returns nil if the contexts file cannot be read.
func ContextNames(access *connect.Flags) func() []string {
	return func() []string {
		file, err := access.File()
		if err != nil {
			return nil
		}
		return file.Names()
	}
}

// shownCredential returns a warning if the command line is an addauth command that contains a password.
func shownCredential(words []string) []string {
	if len(words) == 3 && strings.EqualFold(words[0], "addauth") && connect.HoldsPassword(words[1], words[2]) {
		return []string{connect.CommandLineNote(words[0])}
	}
	return nil
}
