package migrate

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages/text"
)

// findingJSON is one line of --json output.
type findingJSON struct {
	Path    string  `json:"path"`
	Verdict Verdict `json:"verdict"`
	What    string  `json:"what,omitempty"`
	A       any     `json:"a"` // for an unreadable node: this side's error, or null if this side was readable
	B       any     `json:"b"`
}

// found prints a finding.
func (c *compareRun) found(f Finding) {
	c.terminal.Done()
	path := text.Printable(f.Path)
	switch {
	case f.Verdict == Different:
		for _, d := range f.Differences {
			if c.json {
				c.document(findingJSON{f.Path, f.Verdict, d.What.String(), d.A, d.B})
			} else {
				c.print("%s: %v: %s ≠ %s\n", path, d.What, shown(d.A), shown(d.B))
			}
		}
	case c.json:
		c.document(findingJSON{f.Path, f.Verdict, "", reason(f.A), reason(f.B)})
	case f.Verdict == Changing:
		c.print("%s: still changing: it differed on every read and was modified between reads\n", path)
	default:
		var why []string
		for i, err := range []error{f.A, f.B} {
			if err != nil {
				why = append(why, fmt.Sprintf("%s returned %q", strings.ToUpper(prefixes[i][:1]), err))
			}
		}
		c.print("%s: unreadable: %s\n", path, strings.Join(why, ", "))
	}
}

func shown(value any) string { return text.Printable(fmt.Sprint(value)) }

// reason returns the JSON value for an error: its text, or nil.
func reason(err error) any {
	if err == nil {
		return nil
	}
	return err.Error()
}

// document prints one line of JSON, escaped so that it is safe for a terminal.
func (c *compareRun) document(v any) {
	e := json.NewEncoder(c.cmd.OutOrStdout())
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		c.fail(err)
	}
}

func (c *compareRun) print(format string, args ...any) {
	if _, err := fmt.Fprintf(c.cmd.OutOrStdout(), format, args...); err != nil {
		c.fail(err)
	}
}

// fail stops the comparison because its output can no longer be written.
func (c *compareRun) fail(err error) {
	if c.outputErr == nil {
		c.outputErr = err
	}
	c.stop()
}

// progress redraws the progress line on a terminal and keeps the --resume file up to date.
func (c *compareRun) progress(p Progress) {
	if c.resume != "" && time.Now().After(c.nextCheckpoint) {
		if err := c.saveCheckpoint(); err != nil {
			c.notify("--resume: %v", err)
			c.nextCheckpoint = time.Now().Add(time.Minute)
		}
	}
	left := ""
	if now := p.Done - c.doneBefore; now > 0.01 && p.Took > 3*time.Second {
		rest := time.Duration(float64(p.Took) * (1 - p.Done) / now)
		left = fmt.Sprintf(", about %v left", rest.Round(time.Second))
	}
	c.terminal.Show("%s compared, about %.0f%%%s; %s", text.Plural(p.Nodes, "node"), 100*p.Done, left,
		text.Plural(p.Differences, "difference"))
}

// summaryJSON is the last line of --json output.
type summaryJSON struct {
	Same     bool `json:"same"`     // everything was compared and nothing differs
	Complete bool `json:"complete"` // false if the comparison stopped early
	Counts
	Seconds float64 `json:"seconds"`
}

// summary prints the overall result.
func (c *compareRun) summary(p *Progress, complete bool) {
	if c.json {
		same := complete && p.Different+p.Changing+p.Unreadable == 0
		c.document(map[string]any{"summary": summaryJSON{same, complete, p.Counts, p.Took.Seconds()}})
		return
	}
	var b strings.Builder
	writeSummary(&b, p, complete)
	c.print("%s", b.String())
}

func writeSummary(w io.Writer, p *Progress, complete bool) {
	took := p.Took.Round(time.Second / 10)
	so := ""
	if !complete {
		so = " so far"
	}
	switch {
	case p.Different > 0:
		fmt.Fprintf(w, "Different: %d of %s%s, in %v: %s\n", p.Different, text.Plural(p.Nodes, "node"), so, took, countsByField(p))
	case p.Changing+p.Unreadable > 0:
		fmt.Fprintf(w, "Identical where comparable%s: %s, in %v\n", so, text.Plural(p.Nodes, "node"), took)
	default:
		fmt.Fprintf(w, "Identical%s: %s, in %v\n", so, text.Plural(p.Nodes, "node"), took)
	}
	if p.Changing > 0 {
		fmt.Fprintf(w, "Still changing: %s; compare again when there is less traffic\n", text.Plural(p.Changing, "node"))
	}
	if p.Unreadable > 0 {
		fmt.Fprintf(w, "Unreadable: %s; their data and descendants were not compared. Use --auth-file to authenticate\n",
			text.Plural(p.Unreadable, "node"))
	}
	if p.HiddenACLs > 0 {
		fmt.Fprintf(w, "ACL password hashes hidden from you: %s; only users and permissions were compared in those ACLs\n",
			text.Plural(p.HiddenACLs, "node"))
	}
	if isClientCopy(p) {
		fmt.Fprintln(w, "If a client made this copy, use --only data,acl to skip the fields that a client cannot copy")
	}
}

// countsByField lists, for each field, how many nodes differ in it.
func countsByField(p *Progress) string {
	var parts []string
	for _, side := range []struct {
		n    int64
		name string
	}{{p.OnlyA, "A"}, {p.OnlyB, "B"}} {
		if side.n > 0 {
			parts = append(parts, fmt.Sprintf("%d only in %s", side.n, side.name))
		}
	}
	for _, name := range WhatNames() {
		if what, _ := ParseWhat(name); p.Differ[what] > 0 {
			parts = append(parts, fmt.Sprintf("%s %d", name, p.Differ[what]))
		}
	}
	return strings.Join(parts, ", ")
}

// isClientCopy reports whether nearly all nodes differ, but only in fields that a client cannot copy.
func isClientCopy(p *Progress) bool {
	return p.Nodes > 10 && p.Differ[Czxid] > p.Nodes*9/10 && p.Differ[Data]+p.Differ[ACL] < p.Nodes/10
}
