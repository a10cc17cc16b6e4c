package backup

import (
	"fmt"
	"io"
	"text/tabwriter"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/restore"
)

// writePlan prints the changes that a restore makes.
func writePlan(w io.Writer, plan *restore.Report) {
	if b := plan.Backup; b != nil {
		fmt.Fprintf(w, "state after transaction %s", b.Zxid)
		if !b.Time.IsZero() {
			fmt.Fprintf(w, ", %s", b.Time.Local().Format("2006-01-02 15:04:05 MST"))
		}
		fmt.Fprintf(w, ": %d nodes; %d ephemeral nodes are omitted\n", b.Nodes, b.Ephemerals)
	}
	c := plan.Changes
	if c == nil {
		return
	}
	if len(c.Subtrees) == 0 {
		fmt.Fprintf(w, "nothing to add, change or delete: the data already matches; %d sessions would expire\n", c.Sessions)
		return
	}
	fmt.Fprintf(w, "nodes: %d added, %d changed, %d deleted; %d sessions expire\n", c.Added, c.Changed, c.Deleted, c.Sessions)
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(t, "  added\tchanged\tdeleted\t")
	for _, s := range c.Subtrees {
		fmt.Fprintf(t, "  %d\t%d\t%d\t  %s\n", s.Added, s.Changed, s.Deleted, messages.Printable(s.Path))
	}
	_ = t.Flush()
}

func writeOutcome(w io.Writer, o *restore.Outcome) {
	fmt.Fprintf(w, "restored the state after transaction %s; new transactions start above %s\n", o.BackupZxid, o.Zxid)
	if o.Saved.File == "" {
		return
	}
	where := ""
	if o.Saved.Server != 0 {
		where = fmt.Sprintf(" on server %d", o.Saved.Server)
	}
	fmt.Fprintf(w, "the previous data is saved in %s%s; to undo the restore: troupe backup restore "+
		"%s\n", o.Saved.File, where, shellQuote(o.Saved.File))
}
