package recovery

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature/recovery"
)

// show prints the recovery report. If the next argument is true, no confirmation prompt follows, so the report also explains how to
// proceed.
func show(w io.Writer, r *recovery.Report, next bool) {
	var stay, rejoin, lost []messages.ServerID
	for _, s := range r.Servers {
		switch {
		case s.Stays:
			stay = append(stay, s.ID)
		case s.Rejoins:
			rejoin = append(rejoin, s.ID)
		default:
			lost = append(lost, s.ID)
		}
	}
	if r.Possible {
		are := english.PluralWord(len(stay), "is", "are")
		fmt.Fprintf(w, "The majority is lost: %d of %d servers %s left. Server %d has the newest "+
			"data.\n", len(stay), len(r.Servers), are, r.DataOf)
	} else {
		fmt.Fprintf(w, "%s.\n", r.Obstacle)
	}
	t := tabwriter.NewWriter(w, 0, 0, 3, ' ', 0)
	fmt.Fprintln(t, "\nserver\trole\tstate\tepoch\tlast zxid\twritten at")
	for i := range r.Servers {
		fmt.Fprintln(t, strings.Join(row(&r.Servers[i]), "\t"))
	}
	_ = t.Flush() // write errors are detected when the command ends
	for _, second := range r.SecondLeaders {
		fmt.Fprintf(w, "\nServer %d at %s serves clients under a second leader: stop it.\n", second.Server, text.Printable(second.Address))
	}
	if r.Leader != 0 {
		fmt.Fprintln(w, "\nTo check the ensemble's health, run: troupe status")
	}
	if !r.Possible {
		return
	}
	missing := "no acknowledged writes; each one is on at least one surviving server"
	if r.Missing != "" {
		missing = r.Missing
	}
	fmt.Fprintf(w, "\nPossibly lost: %s.\n", text.Printable(missing))
	if r.Loss != "" {
		fmt.Fprintf(w, "Given up with --accept-loss: the transactions %s.\n", text.Printable(r.Loss))
	}
	fmt.Fprintf(w, "After the recovery, %s will form the ensemble, with the data of server %d.", text.Servers(stay), r.DataOf)
	if slices.ContainsFunc(r.Servers, func(s recovery.Server) bool { return s.ID == r.DataOf && s.Role == messages.Observer.String() }) {
		_, _ = fmt.Fprintf(w, " Server %d is an observer and will become a voter.", r.DataOf)
	}
	if len(rejoin) > 0 {
		fmt.Fprintf(w, " Then %s will copy that data and be added back. Until then, do not restore any files there.", text.Servers(rejoin))
	}
	if len(lost) > 0 {
		fmt.Fprintf(w, " The other servers cannot rejoin with their old data: %s.", text.IDs(lost))
	}
	fmt.Fprintln(w)
	if next {
		fmt.Fprintln(w, "Nothing was changed. To recover, run the command without --dry-run on a terminal, or with --yes.")
	}
}

// row returns the table cells for a server.
func row(s *recovery.Server) []string {
	state, epoch, zxid, of := s.State, "-", "-", "-"
	switch {
	case s.State == recovery.Lost && s.LastHeard != nil:
		state = "lost, last seen " + local(s.LastHeard)
	case s.State == recovery.Foreign:
		state = "has data from another ensemble or history"
	case s.State == recovery.Running:
		state = "running, but its data cannot be compared"
	case s.DataLost && s.Excluded != cluster.ExcludedDamaged:
		state += ", has lost data"
	case s.Excluded != "":
		state += ", excluded from voting (" + string(s.Excluded) + ")"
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
