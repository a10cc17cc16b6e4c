//go:build full

package shell

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/troupekeeper/troupe/cmd/internal/shell/commands"
)

// TestGolden runs the scripts of testdata/golden: lines cut into words, and the help.
func TestGolden(t *testing.T) {
	datadriven.Walk(t, "testdata/golden", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			switch d.Cmd {
			case "split":
				return goldenSplit(d)
			case "help":
				return goldenHelp(t.Context(), d)
			}
			t.Fatalf("%s: unknown step %s", d.Pos, d.Cmd)
			return ""
		})
	})
}

func goldenSplit(d *datadriven.TestData) string {
	var b strings.Builder
	var c collector
	for line := range strings.Lines(d.Input) {
		line = strings.TrimSuffix(line, "\n")
		cmd, complete := c.add(line)
		if !complete {
			fmt.Fprintf(&b, "%s ...\n", line)
			continue
		}
		words := make([]string, len(cmd.words))
		for i, w := range cmd.words {
			if words[i] = fmt.Sprintf("%q", w.Text); w.Quoted {
				words[i] += "'"
			}
		}
		fmt.Fprintf(&b, "%s => %s\n", line, strings.Join(words, " "))
	}
	if err := c.err(); err != nil {
		fmt.Fprintf(&b, "error: %v\n", err)
	}
	return b.String()
}

func goldenHelp(ctx context.Context, d *datadriven.TestData) string {
	var out strings.Builder
	s := New(Options{Out: &out, Version: "1.2.3"})
	for line := range strings.Lines(d.Input) {
		if err := s.RunLine(ctx, strings.TrimSpace(line)); err != nil {
			fmt.Fprintln(&out, "error:", commands.Explain(err))
		}
	}
	return out.String()
}
