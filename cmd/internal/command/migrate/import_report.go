package migrate

import (
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/config"
)

// importReport describes the ZooKeeper data that was found. Its JSON form is read by scripts.
type importReport struct {
	Imported      bool     `json:"imported"` // false with --dry-run
	DataDir       string   `json:"data_dir"`
	LogDir        string   `json:"data_log_dir"`
	Release       string   `json:"release"` // ZooKeeper's release as inferred from its files; "" if unknown
	Member        bool     `json:"member"`  // the server is an ensemble member
	Zxid          string   `json:"zxid"`    // ZooKeeper's last transaction
	Begins        string   `json:"begins"`  // the zxid at which Troupe continues
	AcceptedEpoch uint32   `json:"accepted_epoch"`
	CurrentEpoch  uint32   `json:"current_epoch"`
	Nodes         int      `json:"nodes"`
	Ephemerals    int      `json:"ephemerals"`
	Containers    int      `json:"containers"`
	TTLNodes      int      `json:"ttl_nodes"`
	Sessions      int      `json:"sessions"`
	DataBytes     int64    `json:"data_bytes"` // total size of all paths and data
	Largest       subject  `json:"largest_node"`
	Snapshot      string   `json:"snapshot"` // "" if there was no snapshot
	Logs          int      `json:"logs"`     // number of log files
	Replayed      int64    `json:"replayed"` // number of transactions
	Checked       int64    `json:"digests_checked"`
	Digest        string   `json:"digest"` // equal on members that have the same tree
	Notices       []string `json:"notices"`
	Missing       []string `json:"missing"` // signs that transactions are missing
	Advice        []string `json:"advice"`  // behavior that will differ, and settings that are needed
	Seconds       float64  `json:"seconds"`

	aboveQuota bool // the data is refused for that reason
}

type subject struct {
	Path  string `json:"path"`
	Bytes int    `json:"bytes"`
}

// reportOf builds the report. The configured argument is true if c is the server's own configuration rather than the defaults.
func reportOf(p *persistence.Import, c *config.Config, configured bool, warnings []config.Warning) *importReport {
	sum := p.Tree.Summary()
	r := &importReport{
		DataDir: absolute(c.Data.Dir), LogDir: absolute(c.Data.LogDir), Release: p.Release, Member: p.Member,
		Zxid: p.Last.String(), Begins: p.Zxid.String(), AcceptedEpoch: p.Accepted, CurrentEpoch: p.Current,
		Nodes: sum.Nodes, Ephemerals: sum.Ephemerals, Sessions: sum.Sessions, DataBytes: sum.DataSize,
		Logs: p.Logs, Replayed: p.Replayed, Checked: p.Checked, Digest: fmt.Sprintf("%016x", p.Digest),
		Notices: append([]string{}, p.Notices...), Missing: append([]string{}, p.Missing...), Advice: []string{}, Seconds: p.Took.Seconds(),
	}
	if p.Snapshot != "" {
		r.Snapshot = absolute(p.Snapshot)
	}
	if p.Changed != "" { // notices about the tail of a file that is still being written are irrelevant
		r.Notices = slices.DeleteFunc(r.Notices, func(text string) bool { return strings.HasPrefix(text, p.Changed) })
		r.Notices = append(r.Notices, "ZooKeeper is running and has written more data since the read started: "+p.Changed)
	}
	review := server.ReviewImport(p, c, configured)
	r.Containers, r.TTLNodes, r.Largest = review.Containers, review.TTLNodes, subject{review.LargestPath, review.LargestBytes}
	r.Advice = append(r.Advice, review.Advice...)
	for _, w := range warnings {
		r.Advice = append(r.Advice, w.String())
	}
	return r
}

func absolute(dir string) string {
	if abs, err := filepath.Abs(dir); err == nil {
		return abs
	}
	return dir
}

// write prints the report in human-readable form.
func (r *importReport) write(w io.Writer, i *importRun) {
	result := "can be imported"
	switch {
	case r.Imported:
		result = "was imported"
	case len(r.Missing) > 0:
		result = "looks incomplete"
	case r.aboveQuota:
		result = "exceeds a hard quota"
	}
	fmt.Fprintf(w, "%s %s, up to transaction %s\n", text.Printable(r.DataDir), result, r.Zxid)
	row := func(name, format string, args ...any) {
		fmt.Fprintf(w, "  %-9s %s\n", name, text.Printable(fmt.Sprintf(format, args...)))
	}
	by := "ZooKeeper " + r.Release
	if r.Release == "" {
		by = "ZooKeeper"
	}
	if r.Member {
		by += fmt.Sprintf(", ensemble member; accepted epoch %d, current epoch %d", r.AcceptedEpoch, r.CurrentEpoch)
	}
	row("from", "%s", by)
	row("nodes", "%d: %d ephemeral, %s, %d with a TTL; %s of paths and data", r.Nodes, r.Ephemerals,
		text.Plural(r.Containers, "container"), r.TTLNodes, text.FormatSize(r.DataBytes))
	if r.Largest.Bytes > 0 {
		row("largest", "%s, %s", r.Largest.Path, text.FormatSize(int64(r.Largest.Bytes)))
	}
	row("sessions", "%d", r.Sessions)
	if r.Snapshot != "" {
		row("snapshot", "%s", r.Snapshot)
	}
	row("log", "%s, %s; %s verified", text.Plural(r.Logs, "file"), text.Plural(r.Replayed, "transaction"),
		text.Plural(r.Checked, "digest"))
	row("digest", "%s (equal on members with the same data)", r.Digest)
	row("time", "%.1f s", r.Seconds)
	for _, part := range []struct {
		title string
		lines []string
	}{{"possibly missing", r.Missing}, {"notices", r.Notices}, {"advice", r.Advice}} {
		if len(part.lines) > 0 {
			fmt.Fprintf(w, "\n%s:\n", part.title)
		}
		for _, line := range part.lines {
			fmt.Fprintf(w, "  - %s\n", text.Printable(line))
		}
	}
	_, _ = fmt.Fprintln(w, "\nTroupe never writes to version-2, so backups of that directory go stale: replace them with troupe backup.")
	if r.Imported {
		fmt.Fprintf(w, "\nZooKeeper's files are unchanged. Next, run: %s\n", text.Printable(i.serve()))
		return
	}
	if len(r.Missing) > 0 || r.aboveQuota {
		fmt.Fprintln(w, "\nNothing was changed.")
		return
	}
	fmt.Fprintf(w, "\nNothing was changed. After you stop ZooKeeper, run: %s\n", text.Printable(i.serve()))
}
