package backup

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature/restore"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

// subtree restores only the subtree at path. Sessions and all other nodes are unaffected.
func (r *restoreRun) subtree(ctx context.Context, path string) (err error) {
	if !messages.ValidPath(path) {
		return cmdline.Usagef("invalid --path %q: a path must start with / and must not end with /", path)
	}
	plan, err := r.requestSubtree(ctx, path, true)
	if err != nil {
		return err
	}
	if err := r.requireForce(subtreeRisks(plan)); err != nil {
		return err
	}
	if r.flags.dryRun {
		return r.printDryRun(plan, plan.Details, plan.Added+plan.Changed+plan.Deleted, func(w io.Writer) { writeSubtree(w, plan) })
	}
	if !r.flags.Yes {
		writeSubtree(r.cmd.ErrOrStderr(), plan)
		if err := r.flags.Confirm(r.cmd, "Restore "+text.Printable(path)+" while clients are active?"); err != nil {
			return err
		}
	}
	done, err := r.requestSubtree(ctx, path, false)
	if err != nil {
		return err
	}
	return r.flags.Print(r.cmd, done, func(w io.Writer) { writeSubtree(w, done) })
}

// subtreeRisks returns the reasons not to execute a plan.
func subtreeRisks(plan *restore.SubtreeRestore) []string {
	risks := operate.OtherUsersRisk(plan.OtherUsers)
	if plan.Path == messages.RootPath && plan.Changed+plan.Deleted > 0 {
		risks = append(risks, "--path / rolls back the nodes of all applications")
	}
	for _, path := range plan.ExceededQuotas {
		risks = append(risks, "the backup exceeds the quota of "+text.Printable(path)+"; raise it first, or the restore can stop midway")
	}
	return risks
}

// requestSubtree sends the request and reads progress reports until the final one.
func (r *restoreRun) requestSubtree(ctx context.Context, path string, dryRun bool) (*restore.SubtreeRestore, error) {
	q := restore.SubtreeRequest{Path: path, DryRun: dryRun, Selection: r.query}
	p := screen.ProgressFor(r.cmd.ErrOrStderr(), 0)
	defer p.Done()
	lines, err := r.port.Stream(ctx, restore.ReplaceSubtree, q, r.body(dryRun, p, nil))
	if err != nil {
		return nil, err
	}
	defer lines.Close()
	for {
		next, err := lines.Next()
		switch {
		case err != nil:
			return nil, fmt.Errorf("the response from %s was interrupted, so the subtree may be only partly restored; run the same command to "+
				"resume: %w", r.port, err)
		case next.Error != "":
			return nil, errors.New(next.Error)
		case next.Finished:
			return &next, nil
		}
		p.Show("%d nodes restored", next.Added+next.Changed+next.Deleted)
	}
}

func writeSubtree(w io.Writer, s *restore.SubtreeRestore) {
	verb := "added"
	if s.DryRun {
		verb = "would be added"
	}
	fmt.Fprintf(w, "Under %s, %s %s, %d changed and %d deleted.\n",
		text.Printable(s.Path), text.Plural(s.Added, "node"), verb, s.Changed, s.Deleted)
	writeMetadataOnly(w, s.Changed, s.Details)
	if s.Kept > 0 {
		fmt.Fprintf(w, "Ephemeral nodes, roots of users' subtrees and their ancestors are kept although the backup lacks them: %d.\n", s.Kept)
	}
	for _, part := range s.Subtrees {
		if part.Added+part.Changed+part.Deleted > 0 {
			fmt.Fprintf(w, "  +%-6d ~%-6d -%-6d %s\n", part.Added, part.Changed, part.Deleted, text.Printable(part.Path))
		}
	}
}
