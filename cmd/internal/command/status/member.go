package status

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

// find returns the member with the given id or host.
func find(r *status.Report, name string) (*status.Member, error) {
	var all []string
	for i := range r.Members {
		m := &r.Members[i]
		all = append(all, strconv.Itoa(int(m.ID)))
		hosts := append([]string{m.ClientAddress}, m.Addresses...)
		if m.Facts != nil {
			hosts = append(hosts, m.Facts.Host)
		}
		if name == all[i] {
			return m, nil
		}
		for _, address := range hosts {
			if host, _, _ := strings.Cut(address, ":"); name == address || name == host {
				return m, nil
			}
		}
	}
	return nil, cmdline.Usagef("status: unknown member %q: the members are %s", name, strings.Join(all, ", "))
}

// showMember prints the details of the member given on the command line.
func (c *command) showMember(r *status.Report) error {
	if len(r.Members) == 0 { // the server has no ensemble yet
		return c.Print(c.cmd, r, func(w io.Writer) { c.write(w, r) })
	}
	m, err := find(r, c.member)
	if err != nil {
		return err
	}
	var one any = m
	if r.Reduced {
		one = (&status.Report{Members: []status.Member{*m}}).Overview().Members[0]
	}
	return c.Print(c.cmd, one, func(w io.Writer) {
		fmt.Fprintln(w, c.sentence(r, fmt.Sprintf("server %s: %s", idOf(*m), m.State)))
		for _, f := range r.Findings {
			if f.Member == m.ID {
				fmt.Fprintf(w, "%s: %s\n", f.Severity, c.sentence(r, f.Text))
				if next := c.next(f.Next); f.Next != fmt.Sprintf("troupe status %d", m.ID) {
					fmt.Fprintf(w, "  next: %s\n", printable(next))
				}
			}
		}
		if !m.Answered {
			c.writeUnreachableHelp(w, r, m)
		}
		t := tabwriter.NewWriter(w, 0, 0, 3, ' ', 0)
		fmt.Fprintln(t)
		for _, row := range details(r, m) {
			fmt.Fprintf(t, "%s\t%s\n", row[0], printable(row[1]))
		}
		_ = t.Flush() // write errors are detected when the command ends
		if r.Reduced {
			writeLoginHint(w)
		}
	})
}

// writeUnreachableHelp prints commands for diagnosing a member that does not respond.
func (c *command) writeUnreachableHelp(w io.Writer, r *status.Report, m *status.Member) {
	fmt.Fprintf(w, "  on %s:\n", printable(cmp.Or(hostOf(*m), "its machine")))
	fmt.Fprintln(w, "    systemctl status troupe        # is it running? Or: docker ps, kubectl get pods")
	fmt.Fprintln(w, "    journalctl -u troupe -n 50     # the last lines show why it exited")
	fmt.Fprintln(w, "    systemctl restart troupe       # or: troupe serve zoo.cfg")
	if r.Writable && slices.ContainsFunc(r.Members, func(m status.Member) bool { return m.Facts != nil && m.Facts.ReconfigDisabled }) {
		fmt.Fprintln(w, "  if it is permanently lost: troupe help disaster-recovery   # members cannot be removed while reconfigEnabled=false")
		return
	}
	without := ""
	if r.Writable { // a reconfiguration requires a quorum
		without = fmt.Sprintf("troupe leave %d", m.ID)
	}
	for _, f := range r.Findings {
		if strings.HasPrefix(f.Next, "troupe recover") { // the server decides when recovery is appropriate
			without = f.Next
		}
	}
	if without != "" {
		fmt.Fprintf(w, "  if it is permanently lost: %s\n", printable(c.next(without)))
	}
}

// details returns everything known about a member as rows of label and value.
func details(r *status.Report, m *status.Member) (rows [][2]string) {
	add := func(name, format string, args ...any) {
		rows = append(rows, [2]string{name, fmt.Sprintf(format, args...)})
	}
	add("role", "%s", orDash(m.Role))
	add("client address", "%s", orDash(m.ClientAddress))
	if !r.Reduced {
		add("quorum address", "%s", orDash(strings.Join(m.Addresses, ", ")))
	}
	add("behind", "%s", behind(r, *m))
	if m.RoundTripMs > 0 {
		add("round trip", "%s to the leader", millis(m.RoundTripMs))
	}
	f := m.Facts
	if f == nil {
		return rows
	}
	seconds := func(s int64) string { return status.Span(time.Duration(s) * time.Second) }
	if z := f.Following; z != nil {
		add("follows", "ZooKeeper at %s, epoch %d: %s for %s", orDash(z.Leader), z.Epoch, z.Phase, seconds(z.PhaseSeconds))
		add("writes", "%d waiting for ZooKeeper", z.Waiting)
	}
	rows = append(rows, conditionRows(f)...)
	add("ensemble id", "%s", orDash(f.EnsembleID))
	add("host", "%s", f.Host)
	add("admin address", "%s", orDash(f.AdminAddress))
	add("release", "%s", f.Version)
	if f.Build != "" {
		add("build", "%s", f.Build)
	}
	add("up", "%s, %s for %s", seconds(f.UptimeSeconds), f.State, seconds(f.StateSeconds))
	rows = append(rows, dataRows(f)...)
	watches := "? watches"
	if f.Watches != nil {
		watches = text.Plural(*f.Watches, "watch")
	}
	add("clients", "%s, %s, %s", text.Plural(f.Connections, "connection"), watches,
		text.Plural(f.OutstandingRequests, "outstanding request"))
	writes, reads := f.Load.Writes, f.Load.Reads
	add("load", "%s · %s", rate("writes", writes.PerSecond, writes.P99Millis), rate("reads", reads.PerSecond, reads.P99Millis))
	for _, d := range f.Disks {
		add("disk, "+d.Holds, "%s: %s used, %s free; %s", d.Path, text.FormatSize(d.UsedBytes), text.FormatSize(d.FreeBytes), growth(d))
	}
	add("memory", "%s", text.FormatSize(f.MemoryBytes))
	if f.FilesOpen >= 0 {
		add("files", "%d open, limit %d", f.FilesOpen, f.FilesAllowed)
	}
	if s := f.Security; s != nil {
		add("open to network", "%s", orDash(strings.Join(s.Open, ", ")))
	}
	for _, cert := range f.Certificates {
		add("certificate", "%s for %s expires %s", cert.File, cert.UsedFor, cert.Ends.Format(time.DateOnly))
	}
	return append(rows, stageRows(f)...)
}

// dataRows describes a member's tree. A member that serves none reports zeros, which say nothing about the data on its disk.
func dataRows(f *status.Facts) [][2]string {
	const unknown = "unknown while it does not serve"
	zxid := f.Zxid
	data := unknown
	if f.Znodes > 0 {
		data = fmt.Sprintf("%s, %s; %s, %s", text.Plural(f.Znodes, "znode"), text.FormatSize(f.DataBytes),
			text.Plural(f.Ephemerals, "ephemeral"), text.Plural(f.Sessions, "session"))
	} else if zxid == messages.Zxid(0).String() { // it has not served since its start
		zxid = unknown
	}
	return [][2]string{{"zxid", zxid}, {"data", data}}
}

// conditionRows returns a member's own membership list, and the details that explain why it does not serve.
func conditionRows(f *status.Facts) (rows [][2]string) {
	for line := range strings.FieldsSeq(f.Membership) {
		rows = append(rows, [2]string{"membership", line})
	}
	for _, id := range f.Unlinked {
		rows = append(rows, [2]string{"election link", fmt.Sprintf("none to server %d", id)})
	}
	for _, name := range f.Unresolved {
		rows = append(rows, [2]string{"unresolved name", name.Host})
	}
	if o := f.Outage; o != nil {
		age := status.Span(time.Duration(o.LastSeconds) * time.Second)
		rows = append(rows, [2]string{"last role ended", age + " ago: " + o.Reason})
	}
	return rows
}

func growth(d status.Disk) string {
	switch {
	case d.GrowthBytesPerHour == nil:
		return "sampled for " + status.Span(time.Duration(d.HistorySeconds)*time.Second) + ", too short for an estimate"
	case d.FullInHours == nil:
		return "usage is not growing"
	}
	return fmt.Sprintf("growing by %s per hour, full in %s", text.FormatSize(*d.GrowthBytesPerHour),
		status.Span(time.Duration(min(*d.FullInHours, 24*365*100)*float64(time.Hour))))
}
