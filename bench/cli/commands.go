//go:build unix

package cli

import (
	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/bench/scenario"
)

// New returns the command `bench` with its scenarios below it.
func New() *cobra.Command {
	root := &cobra.Command{
		Use:   "bench",
		Short: "Benchmark a ZooKeeper-compatible server and verify its replies",
		Long: `Benchmark any server that speaks ZooKeeper's protocol and verify its replies.
Every reply is checked for order, error code, length and content. A wrong reply
fails the run with a non-zero exit code. Ctrl-C stops a run early and prints the
results so far. Pass --pid to also measure the server's CPU and memory usage.
On a narrow terminal the table omits some columns; --json has all results.
The manual page is "troupe help benchmarking".`,
		Example: `  troupe bench read -c 8 -w 32
  troupe bench lone --server 127.0.0.1
  troupe bench fill --keys 1000000 --pid $(pidof troupe)
  troupe bench compare --troupe ./troupe`,
	}
	root.AddCommand(
		steadyCommand("read", "Get random keys", scenario.Read()),
		steadyCommand("write", "Set random keys", scenario.Write()),
		mixedCommand(), bigCommand(), runCommand(),
		prodMixCommand(),
		createCommand(), multiCommand(),
		steadyCommand("list", "List the children of random nodes", scenario.List()),
		recipeCommand("lock", "Pass a lock from session to session", 50, scenario.Lock()),
		recipeCommand("queue", "Add items to a queue and consume them", 8, scenario.Queue()),
		recipeCommand("barrier", "Enter and leave a double barrier", 50, scenario.Barrier()),
		steadyCommand("churn", "Open sessions and close each one immediately", scenario.Churn()),
		idleCommand(), stormCommand(), failoverCommand(), fillCommand(), loneCommand(),
		latencyCommand(), echoCommand(), startCommand(), cleanCommand(), compareCommand(), growCommand(),
		recordCommand(), replayCommand(),
		diffCommand(), mergeCommand(),
	)
	return root
}
