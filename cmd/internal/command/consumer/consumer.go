package consumer

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/server/feature/extensions"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

func commits(r extensions.Skipped) string {
	if r.From == r.To {
		return fmt.Sprintf("the commit %s for the consumer %s", r.To, r.ID)
	}
	return fmt.Sprintf("the commits from %s to %s for the consumer %s", r.From, r.To, r.ID)
}

// New returns the consumer command.
func New() *cobra.Command {
	c := &cobra.Command{
		Use: "consumer", Short: "Skip the failing batch of a durable consumer, such as the webhook",
		Long:    "Operates the durable consumers, which `troupe status` lists among the stages. See `troupe help consumers`.",
		Example: "  troupe consumer skip webhook",
	}
	c.AddCommand(newSkip())
	return c
}

func newSkip() *cobra.Command {
	c := &cobra.Command{
		Use: "skip ID", Short: "Skip the batch that a consumer keeps failing on", Args: cobra.ExactArgs(1),
		Long: "Skips the commits that a durable consumer is failing to process. The consumer receives the notice of a gap instead, and\n" +
			"continues with the next commit. Nothing is skipped unless the batch is still failing. Requires the admin role.",
		Example: "  troupe consumer skip webhook --dry-run\n  troupe consumer skip webhook --to 0x100000009 --yes",
	}
	to := c.Flags().String("to", "", "skip up to the commit with this `ZXID`, which must be in the failing batch; by default the whole batch")
	dryRun := c.Flags().Bool("dry-run", false, "show the failing batch, and skip nothing")
	f := operate.Add(c, true)
	c.RunE = func(cmd *cobra.Command, args []string) error {
		o, err := f.HTTP(cmd)
		if err != nil {
			return err
		}
		q := extensions.SkipRequest{ID: args[0], DryRun: true}
		if cmd.Flags().Changed("to") {
			q.To = to
		}
		r, err := post(cmd, o, q)
		if err != nil {
			return err
		}
		if *dryRun {
			return f.Print(cmd, r, func(w io.Writer) { fmt.Fprintln(w, "would skip", commits(r)) })
		}
		if err := f.Confirm(cmd, "Skip "+commits(r)+"?"); err != nil {
			return err
		}
		if r, err = post(cmd, o, extensions.SkipRequest{ID: q.ID, To: new(r.To)}); err != nil {
			return err
		}
		if !r.Stored {
			return errors.Join(f.Print(cmd, r, func(io.Writer) {}), fmt.Errorf("the leader is skipping %s, but the consumer has not accepted "+
				"the notice of the gap yet; the leader retries the notice, and a new leader would retry the commits: see `troupe status`", commits(r)))
		}
		return f.Print(cmd, r, func(w io.Writer) {
			fmt.Fprintf(w, "skipped %s, which has accepted the notice of the gap\n", commits(r))
		})
	}
	return c
}

func post(cmd *cobra.Command, o adminport.Options, q extensions.SkipRequest) (extensions.Skipped, error) {
	ctx, stop := operate.Context(cmd)
	defer stop()
	return operate.Call(ctx, o, "skipping commits", extensions.SkipBatch, q)
}
