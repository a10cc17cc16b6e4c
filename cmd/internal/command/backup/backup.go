package backup

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// New returns the backup command.
func New() *cobra.Command {
	c := &cobra.Command{
		Use:   "backup",
		Short: "Save, list, inspect and restore backups of an ensemble's data",
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	c.AddCommand(newSave(), newList(), newInspect(), newRestore())
	return c
}

// document describes a backup. Its JSON form is read by scripts.
type document struct {
	File       string   `json:"file"`
	Zxid       string   `json:"zxid"` // hexadecimal: 0x100000002
	Time       string   `json:"time"` // RFC 3339, in UTC
	Release    string   `json:"release"`
	Members    []string `json:"members"` // server lines in zoo.cfg syntax
	Nodes      uint64   `json:"nodes"`
	Ephemerals uint64   `json:"ephemerals"`
	Sessions   uint64   `json:"sessions"`
	DataBytes  uint64   `json:"data_bytes"` // total size of all paths and data
	FileBytes  int64    `json:"file_bytes"`

	Ensemble   string   `json:"ensemble"` // "" if the ensemble had no id yet
	Timeline   timeline `json:"timeline"`
	Incomplete bool     `json:"possibly_incomplete"`
}

// timeline is a backup.Timeline with hexadecimal zxids.
type timeline struct {
	ID        string `json:"id"`         // the timeline's first zxid; 0x0 for the initial timeline
	StartedBy string `json:"started_by"` // bootstrap, recover or restore
	Parent    string `json:"parent,omitempty"`
	Fork      string `json:"fork,omitempty"` // the last transaction on the parent before the fork, if known
}

func timelineOf(t backup.Timeline) timeline {
	if t.Start == 0 {
		return timeline{ID: t.Start.String(), StartedBy: "bootstrap"}
	}
	d := timeline{ID: t.Start.String(), StartedBy: "recover", Parent: t.Parent.String()}
	if persistence.IsRestore(t.Start) {
		d.StartedBy = "restore"
	}
	if t.Fork != 0 {
		d.Fork = t.Fork.String()
	}
	return d
}

// String describes the timeline in one line.
func (t timeline) String() string {
	text := t.ID + ", started by " + t.StartedBy
	if t.Fork != "" {
		text += fmt.Sprintf("; forked from timeline %s after transaction %s", t.Parent, t.Fork)
	}
	return text
}

// incompleteText describes a backup for which backup.Info.Incomplete is set.
const incompleteText = "possibly incomplete: it was saved without a quorum, so it may lack acknowledged writes and contain " +
	"unacknowledged writes"

func documentOf(file string, i backup.Info) document {
	d := document{
		File: file, Zxid: i.Zxid.String(), Time: i.Time.UTC().Format(time.RFC3339Nano), Release: i.Release, Members: []string{},
		Nodes: i.Nodes, Ephemerals: i.Ephemerals, Sessions: i.Sessions, DataBytes: i.DataSize, FileBytes: i.FileBytes,
		Timeline: timelineOf(i.Timeline), Incomplete: i.Incomplete,
	}
	if i.Ensemble != 0 {
		d.Ensemble = i.Ensemble.String()
	}
	for _, line := range strings.Split(i.Members, "\n") {
		if strings.HasPrefix(line, "server.") {
			d.Members = append(d.Members, line)
		}
	}
	return d
}

// write prints the document in human-readable form.
func (d *document) write(w io.Writer) {
	at, _ := time.Parse(time.RFC3339Nano, d.Time)
	row := func(name, format string, args ...any) {
		fmt.Fprintf(w, "  %-9s %s\n", name, text.Printable(fmt.Sprintf(format, args...)))
	}
	row("state", "after transaction %s, %s", d.Zxid, localTime(at))
	if d.Incomplete {
		row("warning", "%s", incompleteText)
	}
	if d.Ensemble == "" {
		row("ensemble", "unknown (saved before the ensemble had an id)")
	} else {
		row("ensemble", "%s", d.Ensemble)
		row("timeline", "%v", d.Timeline)
	}
	row("nodes", "%d (%d ephemeral); %s of paths and data", d.Nodes, d.Ephemerals, text.FormatSize(int64(d.DataBytes)))
	row("sessions", "%d", d.Sessions)
	row("file", "%s, written by Troupe %s", text.FormatSize(d.FileBytes), d.Release)
	for i, m := range d.Members {
		row(map[bool]string{true: "members"}[i == 0], "%s", m)
	}
}

// saveRefusal explains why a server did not send a backup. A server that has no quorum cannot check the ACL of /, so it may demand
// credentials although the missing quorum is the real problem.
func saveRefusal(err error, allowIncomplete bool) error {
	var refusal *adminport.Error
	if !allowIncomplete && errors.As(err, &refusal) && refusal.Code == errcode.NoLeader {
		return fmt.Errorf("nothing was saved: %s has no leader or has just lost it, so no quorum can confirm that a backup is complete; "+
			"troupe status shows why. To save this member's own data, which may lack acknowledged writes, add --allow-incomplete", refusal.Port)
	}
	return fmt.Errorf("nothing was saved: %w", err)
}

// shellQuote returns the name of a file or an object as a word of a shell command.
func shellQuote(file string) string {
	if !bucket.IsURL(file) {
		file = filepath.Clean(file)
	}
	if strings.HasPrefix(file, "@") { // it would select a context
		file = "./" + file
	}
	return text.ShellWord(file)
}
