package migrate

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/zookeeper"
	"github.com/troupekeeper/troupe/server/tool/sleep"
)

// exported describes a finished export. Its JSON form is read by scripts.
type exported struct {
	Folder     string   `json:"folder"`
	Snapshot   string   `json:"snapshot"` // path of the snapshot file
	Bytes      int64    `json:"bytes"`    // size of the snapshot file
	From       string   `json:"from"`     // the source server or data directory
	Zxid       string   `json:"zxid"`     // the last transaction included, such as 0x100000002
	Time       string   `json:"time"`     // when the state was captured; "" for a stopped server
	Release    string   `json:"release"`
	Nodes      int      `json:"nodes"`
	Ephemerals int      `json:"ephemerals"`
	Containers int      `json:"containers"`
	TTLNodes   int      `json:"ttl_nodes"`
	Sessions   int      `json:"sessions"`
	Lost       int      `json:"sessions_lost"` // sessions whose passwords ZooKeeper will reject
	Settings   []string `json:"settings"`      // settings that ZooKeeper needs to load all nodes
	Warnings   []string `json:"warnings"`

	report zookeeper.Report
}

func (d *exported) fill(e *exportRun, s state) {
	r := &d.report
	d.Zxid, d.Release = r.Zxid.String(), e.release.String()
	if !s.at.IsZero() {
		d.Time = s.at.UTC().Format(time.RFC3339Nano)
	}
	d.Nodes, d.Ephemerals, d.Containers, d.TTLNodes = r.Nodes, r.Ephemerals, r.Containers.Count, r.TTL.Count
	d.Sessions, d.Lost = r.Sessions, r.Strangers
	d.Settings, d.Warnings = []string{}, []string{}
	if own := filepath.Join(e.dir, "troupe"); exists(own) {
		d.warn("a Troupe server that starts in %s continues with its own data in %s, and ignores this export", e.dir, own)
	}
	d.Warnings = append(d.Warnings, losses(s, r, e.release)...)
	d.owners(e.release)
	d.sizes(e.release)
	if r.Strangers > 0 {
		d.warn("%d of %s will expire and lose their ephemeral nodes because ZooKeeper will not accept their passwords. Sessions opened after "+
			"you set session.passwords=zookeeper survive an export", r.Strangers, text.Plural(r.Sessions, "session"))
	}
}

func (d *exported) warn(format string, args ...any) {
	d.Warnings = append(d.Warnings, fmt.Sprintf(format, args...))
}

// owners reports the release and the setting that container and TTL nodes need.
func (d *exported) owners(release zookeeper.Release) {
	ttl, containers := &d.report.TTL, &d.report.Containers
	switch {
	case release == zookeeper.Release34 && containers.Count > 0:
		d.warn("ZooKeeper 3.4 does not support containers, so these nodes remain until a client deletes them: %s", listPaths(containers))
	case release == zookeeper.Release34:
	case ttl.Count > 0:
		d.Settings = append(d.Settings, "extendedTypesEnabled=true")
	}
	if release == 0 && ttl.Count+containers.Count > 0 {
		d.warn("do not use this export with ZooKeeper 3.4, which would delete container and TTL nodes: export with --release 3.4 instead")
	}
}

// sizes warns about nodes that are too large for ZooKeeper's default jute.maxbuffer and would prevent it from starting.
func (d *exported) sizes(release zookeeper.Release) {
	if size := release.MaxBuffer(d.report.Largest); size > 0 {
		setting := fmt.Sprintf("-Djute.maxbuffer=%d", size)
		d.Settings = append(d.Settings, setting)
		d.warn("ZooKeeper starts only with %s in its JVM flags (SERVER_JVMFLAGS), because of these large nodes: %s",
			setting, listPaths(&d.report.Large))
	}
}

// listPaths lists the first few paths, followed by the number of remaining ones.
func listPaths(p *zookeeper.Paths) string {
	text := strings.Join(p.First, ", ")
	if p.Count > len(p.First) {
		text += fmt.Sprintf(" and %d more", p.Count-len(p.First))
	}
	return text
}

// write prints a human-readable summary and the next steps.
func (d *exported) write(w io.Writer) {
	row := func(name, format string, args ...any) {
		fmt.Fprintf(w, "  %-9s %s\n", name, text.Printable(fmt.Sprintf(format, args...)))
	}
	fmt.Fprintf(w, "exported to %s for ZooKeeper %s\n", text.Printable(d.Folder), d.Release)
	state := "after transaction " + d.Zxid
	if at, err := time.Parse(time.RFC3339Nano, d.Time); err == nil {
		state += ", " + at.Local().Format("2006-01-02 15:04:05 MST")
	}
	row("state", "%s", state)
	row("nodes", "%d (%d ephemeral)", d.Nodes, d.Ephemerals)
	row("sessions", "%d", d.Sessions)
	row("file", "%s, %s", d.Snapshot, text.FormatSize(d.Bytes))
	for _, s := range d.Warnings {
		fmt.Fprintf(w, "\nwarning: %s\n", text.Printable(s))
	}
	d.next(w)
}

func (d *exported) next(w io.Writer) {
	files := text.Printable(filepath.Join(d.Folder, "version-2"))
	if d.Time != "" {
		fmt.Fprintf(w, "\nLater writes are not included. To migrate back to ZooKeeper, stop all servers and export their final state:\n  "+
			"troupe export --zookeeper %s --data DATADIR\n", text.Printable(d.Folder))
	}
	fmt.Fprintf(w, "\nFor a standalone ZooKeeper: dataDir=%s\nFor an ensemble: copy %s into the empty dataDir of every member, next to its "+
		"own myid, before you start any member.\n",
		text.Printable(d.Folder), files)
}

// writeLine prints a one-line summary for a repeated export.
func (d *exported) writeLine(w io.Writer) {
	fmt.Fprintf(w, "%s exported up to transaction %s: %s, %s\n", now(), d.Zxid, text.Plural(d.Nodes, "node"), text.FormatSize(d.Bytes))
}

// pace limits a periodic export to a 50% duty cycle, because the same machine may be serving clients.
type pace struct {
	on   bool
	last time.Time // when the last pause ended
}

func (p *pace) begin(on bool) { p.on, p.last = on, time.Now() }

// rest sleeps for as long as the work since the previous pause took.
func (p *pace) rest(ctx context.Context) {
	if !p.on {
		return
	}
	_ = sleep.For(ctx, time.Since(p.last))
	p.last = time.Now()
}
