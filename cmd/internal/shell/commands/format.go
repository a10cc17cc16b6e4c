package commands

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
)

// javaDate is the form in which zkCli prints times.
const javaDate = "Mon Jan 02 15:04:05 MST 2006"

// printStat prints a Stat, a field a line.
func printStat(w io.Writer, s messages.Stat) {
	fmt.Fprintf(w, "cZxid = %v\n", s.Czxid)
	fmt.Fprintf(w, "ctime = %s\n", time.UnixMilli(s.Ctime).Format(javaDate))
	fmt.Fprintf(w, "mZxid = %v\n", s.Mzxid)
	fmt.Fprintf(w, "mtime = %s\n", time.UnixMilli(s.Mtime).Format(javaDate))
	fmt.Fprintf(w, "pZxid = %v\n", s.Pzxid)
	fmt.Fprintf(w, "cversion = %d\n", s.Cversion)
	fmt.Fprintf(w, "dataVersion = %d\n", s.Version)
	fmt.Fprintf(w, "aclVersion = %d\n", s.Aversion)
	fmt.Fprintf(w, "ephemeralOwner = 0x%x\n", uint64(s.EphemeralOwner))
	fmt.Fprintf(w, "dataLength = %d\n", s.DataLength)
	fmt.Fprintf(w, "numChildren = %d\n", s.NumChildren)
}

// printACL prints the entries in zkCli's two lines each.
func printACL(w io.Writer, list []messages.ACL) {
	for _, a := range list {
		fmt.Fprintf(w, "'%s,'%s\n: %s\n", a.ID.Scheme, text.OneLine(a.ID.ID), a.Perms)
	}
}

// printList prints names in zkCli's form, or one a line.
func (env *Env) printList(names []string) {
	if !env.Quiet {
		env.printf("%s\n", text.OneLine("["+strings.Join(names, ", ")+"]"))
		return
	}
	for _, name := range names {
		env.printf("%s\n", text.OneLine(name))
	}
}

// showChanged prints the Stat that a change of a node has left: to people only if they want it.
func (env *Env) showChanged(path string, stat messages.Stat, wanted bool) error {
	return env.Show(pathJSON{path, newStatJSON(stat)}, func() {
		if wanted {
			printStat(env.Out, stat)
		}
	})
}

// formatData is a node's data as text; a node without data says null.
func formatData(data []byte) string {
	if data == nil {
		return "null"
	}
	return string(data)
}

const hexRule = "+--------+-------------------------------------------------+----------------+\n"

// formatHex is a table of the bytes, sixteen a line, with their offset in front and their characters behind.
func formatHex(data []byte) string {
	var b strings.Builder
	b.WriteString("         +-------------------------------------------------+\n")
	b.WriteString("         |  0  1  2  3  4  5  6  7  8  9  a  b  c  d  e  f |\n")
	b.WriteString(hexRule)
	for at := 0; at < len(data); at += 16 {
		row := data[at:min(at+16, len(data))]
		text := make([]byte, len(row))
		for i, c := range row {
			if text[i] = c; c <= 0x1f || c >= 0x7f {
				text[i] = '.'
			}
		}
		fmt.Fprintf(&b, "|%08x| %-48s|%-16s|\n", at, fmt.Sprintf("% x", row), text)
	}
	b.WriteString(hexRule)
	return b.String()
}

// Event is a watch event, or a change of the session, in zkCli's words or as a document.
func (f Form) Event(e client.Event) (string, error) {
	if f != JSON && f != YAML {
		return formatEvent(e), nil
	}
	var b strings.Builder
	err := (&Env{Output: f, Out: &b}).Show(newEventJSON(e), nil)
	return b.String(), err
}

func formatEvent(e client.Event) string {
	path := text.OneLine(e.Path)
	zxid := ""
	if e.Type == client.EventSession {
		path = "null"
	}
	if e.Zxid != 0 {
		zxid = fmt.Sprintf(" zxid: %d", uint64(e.Zxid))
	}
	return fmt.Sprintf("\nWATCHER::\n\nWatchedEvent state:%v type:%s path:%s%s\n", e.State, client.EventName(e.Type), path, zxid)
}
