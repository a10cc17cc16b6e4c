//go:build unix

package cli

import (
	"slices"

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
	group := func(title string, commands ...*cobra.Command) []*cobra.Command {
		root.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
		for _, c := range commands {
			c.GroupID = title
			c.Flags().VisitAll(acceptUnits)
		}
		root.AddCommand(commands...)
		return commands
	}
	requests := group("Measure requests",
		steadyCommand("read", "Get random keys", scenario.Read()),
		steadyCommand("write", "Set random keys", scenario.Write()),
		steadyCommand("list", "List the children of random nodes", scenario.List()),
		mixedCommand(), prodMixCommand(), bigCommand(), createCommand(), multiCommand(), fillCommand(), loneCommand())
	sessions := group("Measure sessions, watches and recipes",
		steadyCommand("churn", "Open sessions and close each one immediately", scenario.Churn()),
		recipeCommand("lock", "Pass a lock from session to session", 50, scenario.Lock()),
		recipeCommand("queue", "Add items to a queue and consume them", 8, scenario.Queue()),
		recipeCommand("barrier", "Enter and leave a double barrier", 50, scenario.Barrier()),
		idleCommand(), stormCommand())
	diagnoses := []*cobra.Command{failoverCommand(), latencyCommand(), echoCommand()}
	group("Run your own load", runCommand(slices.Concat(requests, sessions, diagnoses)), recordCommand(), replayCommand())
	group("Find outages and bottlenecks", append(diagnoses, startCommand())...)
	group("Compare servers and results", compareCommand(), growCommand(), diffCommand(), mergeCommand())
	group("Clean up", cleanCommand())
	return root
}
