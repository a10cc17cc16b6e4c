package backup

import (
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"text/tabwriter"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature/restore"
)

// writePlan prints the changes that a restore makes.
func writePlan(w io.Writer, plan *restore.Report) {
	if b := plan.Backup; b != nil {
		fmt.Fprintf(w, "state after transaction %s", b.Zxid)
		if !b.Time.IsZero() {
			fmt.Fprintf(w, ", %s", localTime(b.Time))
		}
		fmt.Fprintf(w, ": %s, without %s\n", text.Plural(b.Nodes, "node"), text.Plural(b.Ephemerals, "ephemeral node"))
	}
	c := plan.Changes
	if c == nil {
		return
	}
	if text, ok := userOrigins[c.Users]; ok {
		fmt.Fprintln(w, text)
	}
	if len(c.Subtrees) == 0 {
		fmt.Fprintf(w, "nothing to add, change or delete: the data already matches; %s would expire\n", text.Plural(c.Sessions, "session"))
		return
	}
	fmt.Fprintf(w, "nodes: %d added, %d changed, %d deleted; sessions that expire: %d\n", c.Added, c.Changed, c.Deleted, c.Sessions)
	writeMetadataOnly(w, int64(c.Changed), c.Details)
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(t, "  added\tchanged\tdeleted\t")
	for _, s := range c.Subtrees {
		fmt.Fprintf(t, "  %d\t%d\t%d\t  %s\n", s.Added, s.Changed, s.Deleted, text.Printable(s.Path))
	}
	_ = t.Flush()
}

// userOrigins has the line of a plan for each origin of the users.
var userOrigins = map[restore.UserOrigin]string{
	restore.UsersKept: "users: the current users, passwords, roles, limits, quotas, private subtrees and ACL of / are kept",
	restore.UsersRestored: "users: the backup's users, passwords, roles, limits, quotas, private subtrees and ACL of / replace the current\n" +
		"ones. Make sure that you know an admin's password from that time",
	restore.UsersRebuilt: "users: this is a rebuild, so the users, passwords, roles, limits, quotas, private subtrees and ACL of /\n" +
		"come from the backup. A first admin of this ensemble is kept",
}

// writeMetadataOnly prints how many of the changed nodes have the same content after the restore, if any have.
func writeMetadataOnly(w io.Writer, changed int64, d *restore.Details) {
	if d != nil && d.MetadataOnly > 0 {
		fmt.Fprintf(w, "changed nodes: %d with a different value, ACL or type; %d with only different timestamps or counters\n",
			changed-d.MetadataOnly, d.MetadataOnly)
	}
}

// printDryRun prints the result of a dry run, which contains the details d and counts total nodes. Values may be secrets, so the lists
// of nodes are printed only with --diff, even in JSON.
func (r *restoreRun) printDryRun(result any, d *restore.Details, total int64, summary func(io.Writer)) error {
	if d != nil && !r.flags.diff {
		*d = restore.Details{MetadataOnly: d.MetadataOnly}
	}
	return r.flags.Print(r.cmd, result, func(w io.Writer) {
		summary(w)
		switch {
		case d == nil || total == d.MetadataOnly:
		case r.flags.diff:
			writeDiff(w, d, total)
		default:
			fmt.Fprintln(w, "add --diff to see the nodes and values that differ")
		}
	})
}

func writeDiff(w io.Writer, d *restore.Details, total int64) {
	fmt.Fprintln(w, "\n- current, + restored")
	unlisted := total - d.MetadataOnly
	for _, group := range []struct {
		verb  string
		nodes []restore.Node
	}{{"change", d.Changed}, {"add", d.Added}, {"delete", d.Deleted}} {
		for _, n := range group.nodes {
			fmt.Fprintf(w, "%s %s\n", group.verb, text.Printable(n.Path))
			writeSide(w, "-", n.Current)
			writeSide(w, "+", n.Restored)
			unlisted--
		}
	}
	if unlisted > 0 {
		fmt.Fprintf(w, "and %s; --path limits the comparison to a subtree\n", text.Plural(unlisted, "more node"))
	}
}

func writeSide(w io.Writer, sign string, s *restore.Side) {
	if s == nil {
		return
	}
	if s.Value != nil {
		fmt.Fprintf(w, "  %s value %s\n", sign, excerptText(s.Value))
	}
	if s.ACL != "" {
		fmt.Fprintf(w, "  %s ACL   %s\n", sign, text.Printable(s.ACL))
	}
	if s.Type != "" {
		fmt.Fprintf(w, "  %s type  %s\n", sign, text.Printable(s.Type))
	}
}

// excerptText quotes a value, so that control characters and trailing spaces are visible.
func excerptText(e *restore.Excerpt) string {
	if e.Data == nil {
		return "null"
	}
	s := string(e.Data)
	if strconv.CanBackquote(s) && text.Printable(s) == s && !strings.Contains(s, "\t") {
		s = "`" + s + "`"
	} else {
		s = strconv.Quote(s)
	}
	if len(e.Data) < e.Size {
		s += fmt.Sprintf(" (bytes %d to %d of %d)", e.Offset, e.Offset+len(e.Data), e.Size)
	}
	return s
}

func writeOutcome(w io.Writer, o *restore.Outcome, undoFlags string) {
	fmt.Fprintf(w, "restored the state after transaction %s; new transactions start above %s\n", o.BackupZxid, o.Zxid)
	if o.Saved.File == "" {
		return
	}
	where := ""
	if o.Saved.Server != 0 {
		where = fmt.Sprintf(" on server %d", o.Saved.Server)
	}
	if _, err := os.Stat(o.Saved.File); err != nil {
		where += ", so run the next command on that machine or with a copy of the file"
	}
	fmt.Fprintf(w, "the previous data is saved in %s%s; to undo the restore: troupe backup restore "+
		"%s%s\n", o.Saved.File, where, shellQuote(o.Saved.File), undoFlags)
}
