package history

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature/restore"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

const undeleteLong = `Restores a deleted node and the descendants that were deleted with it, including data, ACLs and timestamps.
Versions and sequence numbers continue above their last values. Ephemeral nodes belong to client sessions and are not restored. Nodes
that already exist keep their data, so you can resume an interrupted undelete by running it again.
The log does not mark commands, so nodes that the same session deleted just before may be included. The preview notes a pause.

"troupe history PATH --all" lists deleted nodes. By default the state just before the deletion is restored. --at selects the state right
after an earlier transaction instead, and can also restore missing descendants of a node that still exists.`

const undeleteExample = `  troupe undelete /app --dry-run
  troupe undelete /app
  troupe undelete /app --as /app-before
  troupe undelete /app --at 0x100000005 --yes`

// NewUndelete returns the undelete command.
func NewUndelete() *cobra.Command {
	var as, at string
	var dryRun, force bool
	cmd := &cobra.Command{
		Use: "undelete PATH", Short: "Restore a deleted node and its descendants", Long: undeleteLong, Example: undeleteExample,
		Args: cobra.ExactArgs(1),
	}
	f := operate.Add(cmd, true)
	set := cmd.Flags()
	set.BoolVar(&dryRun, "dry-run", false, "only show what would be restored")
	set.BoolVarP(&force, "force", "f", false, "accept ACLs that admit other users to a private subtree")
	set.StringVar(&as, "as", "", "restore to this path instead of the original one")
	set.StringVar(&at, "at", "", "restore the state right after the transaction with this zxid, for example 0x100000005")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := checkPath(args[0]); err != nil {
			return err
		}
		if as != "" && operate.ShellOf(cmd.Context()) != nil { // a relative path must not be appended to a chroot
			if err := checkPath(as); err != nil {
				return err
			}
		}
		ctx, cancel := operate.Context(cmd)
		defer cancel()
		port, err := f.Port(ctx, cmd)
		if err != nil {
			return err
		}
		shell := operate.ShellOf(ctx)
		request := func(dryRun bool) (restore.Undeletion, error) {
			q := restore.UndeleteRequest{Path: shell.ServerPath(args[0]), As: shell.ServerPath(as), At: at, DryRun: dryRun}
			return undelete(ctx, port, q, cmd.ErrOrStderr())
		}
		plan, err := request(true)
		if err != nil {
			return err
		}
		if err := operate.RequireForce(cmd, operate.OtherUsersRisk(plan.OtherUsers), force || dryRun); err != nil {
			return err
		}
		if dryRun || !f.Yes {
			if dryRun || plan.Missing+plan.Behind == 0 {
				return f.Print(cmd, &plan, func(w io.Writer) { printPlan(w, &plan) })
			}
			printPlan(cmd.ErrOrStderr(), &plan)
			question := fmt.Sprintf("Restore %s at %s?", text.Plural(plan.Missing, "node"), text.Printable(plan.As))
			if plan.Missing == 0 {
				question = "Advance the sequence numbers?"
			}
			if err := f.Confirm(cmd, question); err != nil {
				return err
			}
		}
		done, err := request(false)
		if err != nil {
			return err
		}
		return f.Print(cmd, &done, func(w io.Writer) {
			if done.Missing == 0 {
				printPlan(w, &done)
				return
			}
			fmt.Fprintf(w, "Restored at %s: %s with %s of data.\n", text.Printable(done.As), text.Plural(done.Put, "node"),
				text.Plural(done.PutBytes, "byte"))
		})
	}
	return cmd
}

// undelete sends one request, prints its progress, and returns the result with the paths that the user sees.
func undelete(ctx context.Context, port *adminport.Port, q restore.UndeleteRequest, progress io.Writer) (restore.Undeletion, error) {
	post := func() (*adminport.Lines[restore.Undeletion], error) { return port.Stream(ctx, restore.PutBack, q, nil) }
	lines, err := operate.Await(ctx, progress, searching, post)
	if err != nil {
		return restore.Undeletion{}, err
	}
	defer lines.Close()
	for {
		last, err := lines.Next()
		switch {
		case err != nil:
			return last, fmt.Errorf("%s: the response ended early, so only some nodes may have been restored; run the same command to resume: %w",
				port, err)
		case last.Error != "":
			return last, errors.New(last.Error)
		case last.Finished:
			shell := operate.ShellOf(ctx)
			last.Path, last.As = shell.ClientPath(last.Path), shell.ClientPath(last.As)
			for i, path := range last.Examples {
				last.Examples[i] = shell.ClientPath(path)
			}
			return last, nil
		}
		fmt.Fprintf(progress, "%d of %s\n", last.Put, text.Plural(last.Missing, "node"))
	}
}

func printPlan(w io.Writer, u *restore.Undeletion) {
	if u.DeletedMs != 0 {
		by := "the server itself"
		if u.User != "" {
			by = text.Printable(u.User)
		} else if u.Session != "" {
			by = "session " + u.Session
		}
		fmt.Fprintf(w, "%s was deleted at %s by %s: %s in total.\n", text.Printable(u.Path), formatTime(u.DeletedMs), by,
			text.Plural(u.Nodes, "node"))
	} else {
		fmt.Fprintf(w, "%s had %s in total at %s.\n", text.Printable(u.Path), text.Plural(u.Nodes, "node"), u.AtZxid)
	}
	for _, note := range u.Notes {
		fmt.Fprintln(w, text.Printable(note))
	}
	if u.Existing > 0 {
		fmt.Fprintf(w, "Already present at %s and left unchanged: %s.\n", text.Printable(u.As),
			text.Plural(u.Existing, "node"))
	}
	if u.Behind > 0 {
		fmt.Fprintf(w, "Sequence counters will be advanced on %s, so that the numbers of deleted nodes are not "+
			"reused.\n", text.Plural(u.Behind, "node"))
	}
	if u.Missing == 0 {
		fmt.Fprintln(w, "Nothing is missing.")
		return
	}
	fmt.Fprintf(w, "Missing: %s with %s of data:\n", text.Plural(u.Missing, "node"), text.Plural(u.Bytes, "byte"))
	for _, path := range u.Examples {
		fmt.Fprintln(w, " ", text.Printable(path))
	}
	if more := u.Missing - len(u.Examples); more > 0 {
		fmt.Fprintf(w, "  and %d more\n", more)
	}
}
