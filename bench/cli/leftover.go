//go:build unix

package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/bench/load"
)

// printCleanupHint prints the command that deletes the znodes a run created. A run does not delete them itself, so that the next run
// can reuse them.
func (f *flags) printCleanupHint(c *cobra.Command) {
	if !f.quiet {
		fmt.Fprintf(c.ErrOrStderr(), "%s remains on the server; to remove it: %s\n", f.cfg.Keys.Root, f.cleanupCommand())
	}
}

// cleanupCommand returns the command line that deletes the znodes this run created.
func (f *flags) cleanupCommand() string {
	defaults := load.DefaultConfig()
	line := "troupe bench clean -s " + strings.Join(f.cfg.Servers, ",")
	line += f.access.Repeat()
	if f.cfg.Keys.Root != defaults.Keys.Root {
		line += " --root " + f.cfg.Keys.Root
	}
	if f.cfg.Keys.Count > defaults.Keys.Count {
		line += fmt.Sprintf(" --keys %d", f.cfg.Keys.Count)
	}
	return line
}
