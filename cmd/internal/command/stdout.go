package command

import (
	"errors"
	"fmt"
	"os"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/server/tool/screen"
)

// executeWithOutput runs a command line with standard output and standard error behind the output layer, screen.Writer. A command that
// succeeds but cannot write its output fails. A closed pipe is not a failure, because readers such as head(1) stop early.
func executeWithOutput(root *cobra.Command, args []string) error {
	stdout := screen.NewWriter(os.Stdout, screen.IsTerminal(os.Stdout))
	stderr := screen.NewWriter(os.Stderr, screen.IsTerminal(os.Stderr))
	root.SetOut(stdout)
	root.SetErr(stderr)
	err := Execute(root, args)
	_ = stderr.Flush() // there is no other stream on which to report this error
	if failed := stdout.Flush(); err == nil && failed != nil && !errors.Is(failed, syscall.EPIPE) {
		return fmt.Errorf("failed to write the output: %w", failed)
	}
	return err
}
