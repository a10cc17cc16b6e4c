package recovery

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/recovery"
)

// show prints the recovery report. If next is true, no prompt follows, so it also explains how to proceed.
func show(w io.Writer, r *recovery.Report, next bool) {
	var stay, lost []string
	for _, s := range r.Servers {
		if s.Stays {
			stay = append(stay, strconv.Itoa(int(s.ID)))
		} else {
			lost = append(lost, strconv.Itoa(int(s.ID)))
		}
	}
	if r.Possible {
		are := "are"
		if len(stay) == 1 {
			are = "is"
		}
		fmt.Fprintf(w, "The majority is lost: %d of %d servers %s left. Server %d knows most.\n", len(stay), len(r.Servers), are, r.DataOf)
	} else {
		fmt.Fprintf(w, "%s.\n", messages.PrintableLines(r.Obstacle))
	}
	t := tabwriter.NewWriter(w, 0, 0, 3, ' ', 0)
	fmt.Fprintln(t, "\nserver\trole\tstate\tepoch\tlast zxid\tof")
	for i := range r.Servers {
		fmt.Fprintln(t, strings.Join(row(&r.Servers[i]), "\t"))
	}
	_ = t.Flush() // write errors are detected when the command ends
	for _, second := range r.SecondLeaders {
		fmt.Fprintf(w, "\nServer %d at %s serves clients under a second leader: stop it.\n", second.Server, messages.Printable(second.Address))
	}
	if r.Leader != 0 {
		fmt.Fprintln(w, "\nHow the ensemble is: troupe status")
	}
	if !r.Possible {
		return
	}
	missing := "nothing that was acknowledged: each write is on one of the servers that are left"
	if r.Missing != "" {
		missing = r.Missing
	}
	fmt.Fprintf(w, "\nMay be missing: %s.\n", messages.Printable(missing))
	fmt.Fprintf(w, "Afterwards %s will be the ensemble, with the data of server %d. With its old data none of the others can join: %s.\n",
		servers(stay), r.DataOf, strings.Join(lost, ", "))
	if next {
		fmt.Fprintln(w, "Nothing was changed. To recover run the command at a terminal without --dry-run, or with --yes.")
	}
}

func servers(ids []string) string {
	if len(ids) == 1 {
		return "server " + ids[0]
	}
	return "servers " + strings.Join(ids, ", ")
}

// row returns the table cells for a server.
func row(s *recovery.Server) []string {
	state, epoch, zxid, of := s.State, "-", "-", "-"
	switch {
	case s.State == recovery.Lost && s.LastHeard != nil:
		state = "lost, last heard of " + local(s.LastHeard)
	case s.State == recovery.Foreign:
		state = "has data of another ensemble or history"
	case s.State == recovery.Running:
		state = "runs, but its data cannot be compared"
	case s.DataLost:
		state += ", has lost data"
	case s.Excluded != "":
		state += ", has no vote (" + string(s.Excluded) + ")"
	case s.State == recovery.Stopped && s.LastZxid == "":
		state += ", not compared"
	}
	if s.LastZxid != "" && slices.Contains([]string{recovery.Looking, recovery.Stopped}, s.State) {
		epoch, zxid = strconv.FormatUint(uint64(s.CurrentEpoch), 10), s.LastZxid
	}
	if s.LastTime != nil {
		of = local(s.LastTime)
	}
	return []string{strconv.Itoa(int(s.ID)), s.Role, state, epoch, zxid, of}
}

func local(t *time.Time) string { return t.Local().Format(time.DateTime) }
