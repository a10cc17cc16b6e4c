package status

import (
	"fmt"
	"io"

	"github.com/troupekeeper/troupe/server/feature/status"
)

// writeOverview prints the members of a reduced report.
func writeOverview(w io.Writer, r *status.Report) {
	rows := [][]string{{"member", "state", "address", "behind"}}
	for _, m := range r.Members {
		rows = append(rows, []string{idOf(m), string(m.State), orDash(m.ClientAddress), behind(r, m)})
	}
	writeRows(w, rows)
	writeLoginHint(w)
}

// writeLoginHint explains why a report is reduced and how to see all of it.
func writeLoginHint(w io.Writer) {
	_, _ = fmt.Fprint(w, "\nLoad, disks, stages and backups are shown only to users with a role. Log in as such a user with --sasl-user,\n"+
		"--auth or a client certificate, or run the command as root on a server. See: troupe help security\n")
}
