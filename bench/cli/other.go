//go:build !unix

package cli

import (
	"errors"

	"github.com/spf13/cobra"
)

// New returns a command that says what is missing here.
func New() *cobra.Command {
	return &cobra.Command{
		Use:   "bench",
		Short: "Benchmark a ZooKeeper-compatible server (Unix only)",
		RunE: func(*cobra.Command, []string) error {
			return errors.New("the load generator requires a Unix system; measuring the server's CPU and memory requires Linux")
		},
	}
}
