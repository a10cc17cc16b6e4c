package moving

import (
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/cmd/troupe/operate"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/tree"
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
	r.advise(p, c, r.count(p.Tree))
	if configured {
		r.compareLimits(p, c)
	}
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

// count visits every node to fill in the report, and returns the number of ephemeral nodes that have no session.
func (r *importReport) count(t *tree.Tree) (lost int) {
	for path, n := range t.Walk {
		if size := n.DataLength(); size > r.Largest.Bytes {
			r.Largest = subject{string(path), size}
		}
		switch owner := n.Owner(); {
		case owner.IsContainer():
			r.Containers++
		case owner.TTL() > 0:
			r.TTLNodes++
		case owner.IsEphemeral():
			if _, ok := t.Session(owner.Session()); !ok {
				lost++
			}
		}
	}
	return lost
}

// knownSchemes lists the ACL schemes that need no custom authentication provider.
var knownSchemes = []string{"world", "auth", "digest", "ip", "sasl", "x509", "super"}

func (r *importReport) add(format string, args ...any) {
	r.Advice = append(r.Advice, fmt.Sprintf(format, args...))
}

// compareLimits adds advice about data that conflicts with the configuration.
func (r *importReport) compareLimits(p *persistence.Import, c *config.Config) {
	if r.TTLNodes > 0 && !c.Nodes.ExtendedTypes {
		r.add("found %s with a TTL, but extendedTypesEnabled=false: existing TTL nodes still expire, but new ones cannot be created",
			operate.Count(r.TTLNodes, "node"))
	}
	outside := 0
	for _, s := range p.Tree.Sessions() {
		if at := time.Duration(s.Timeout) * time.Millisecond; at < c.Session.MinTimeout || at > c.Session.MaxTimeout {
			outside++
		}
	}
	if outside > 0 {
		r.add("found %s with a timeout outside the range %v to %v: reconnecting clients get a timeout in that range; see minSessionTimeout and "+
			"maxSessionTimeout",
			operate.Count(outside, "session"), c.Session.MinTimeout, c.Session.MaxTimeout)
	}
}

// advise adds advice about behavior that will differ and settings that are needed. The lost argument is the number of ephemeral nodes
// without a session.
func (r *importReport) advise(p *persistence.Import, c *config.Config, lost int) {
	if int64(r.Largest.Bytes) > c.Limits.FrameMax {
		// Print exact sizes, because the node size and the limit could look equal after rounding.
		r.add("%s holds %d bytes, but requests are limited to %d bytes: to write nodes this large, set jute.maxbuffer to the value that "+
			"ZooKeeper used", r.Largest.Path, r.Largest.Bytes, c.Limits.FrameMax)
	}
	if lost > 0 {
		r.add("found %s without a session: such nodes are deleted at startup, as in ZooKeeper", operate.Count(lost, "ephemeral node"))
	}
	var foreign []string
	for _, list := range p.Tree.ACLs {
		for _, a := range list {
			if s := a.ID.Scheme; !slices.Contains(knownSchemes, s) && !slices.Contains(foreign, s) {
				foreign = append(foreign, s)
			}
		}
	}
	for _, s := range foreign {
		r.add("ACLs use the authentication scheme %q, which this server does not support: those entries grant no permissions", s)
	}
}

// write prints the report in human-readable form.
func (r *importReport) write(w io.Writer, i *importRun) {
	result := "can be imported"
	switch {
	case r.Imported:
		result = "was imported"
	case len(r.Missing) > 0:
		result = "looks incomplete"
	}
	fmt.Fprintf(w, "%s %s, up to transaction %s\n", messages.Printable(r.DataDir), result, r.Zxid)
	row := func(name, format string, args ...any) {
		fmt.Fprintf(w, "  %-9s %s\n", name, messages.Printable(fmt.Sprintf(format, args...)))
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
		operate.Count(r.Containers, "container"), r.TTLNodes, messages.FormatSize(r.DataBytes))
	if r.Largest.Bytes > 0 {
		row("largest", "%s, %s", r.Largest.Path, messages.FormatSize(int64(r.Largest.Bytes)))
	}
	row("sessions", "%d", r.Sessions)
	if r.Snapshot != "" {
		row("snapshot", "%s", r.Snapshot)
	}
	row("log", "%s, %s; %s verified", operate.Count(r.Logs, "file"), operate.Count(r.Replayed, "transaction"),
		operate.Count(r.Checked, "digest"))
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
			fmt.Fprintf(w, "  - %s\n", messages.Printable(line))
		}
	}
	if r.Imported {
		fmt.Fprintf(w, "\nZooKeeper's files are unchanged. Next, run: %s\n", messages.Printable(i.serve()))
		return
	}
	if len(r.Missing) > 0 {
		fmt.Fprintln(w, "\nNothing was changed.")
		return
	}
	fmt.Fprintf(w, "\nNothing was changed. After you stop ZooKeeper, run: %s\n", messages.Printable(i.serve()))
}
