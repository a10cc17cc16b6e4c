//go:build full && unix

package cli

import (
	"bytes"
	"errors"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/bench/internal/diff"
)

func TestResultFilesSurviveAFailedOutput(t *testing.T) {
	t.Chdir(t.TempDir())
	reader, closed := io.Pipe()
	_ = reader.Close()
	c := New()
	c.SetOut(closed)
	c.SetErr(io.Discard)
	c.SetArgs([]string{"echo", "-n", "20", "--json", "a.json"})
	if err := c.ExecuteContext(t.Context()); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("got %v, want the error of the output", err)
	}
	if _, err := os.Stat("a.json"); err != nil {
		t.Error(err)
	}
	if out, err := execute("echo", "-n", "20", "--html", "-"); err != nil || !strings.HasPrefix(strings.ToLower(out), "<!doctype") {
		t.Errorf("--html - gives %v: %.80s", err, out)
	}
}

func TestResultsFromStandardInputWithByteOrderMarkAndEscapes(t *testing.T) {
	t.Chdir(t.TempDir())
	if out, err := execute("echo", "-n", "20", "--json", "a.json"); err != nil {
		t.Fatal(err, out)
	}
	data, err := os.ReadFile("a.json")
	first := strings.ReplaceAll(string(data), `"scenario": "`, `"scenario": "\u001b[31m`)
	second := "\ufeff" + strings.ReplaceAll(first, `"id": "`, `"id": "other`)
	if err := errors.Join(err, os.WriteFile("a.json", []byte(first), 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, command := range []string{"diff", "merge"} {
		var out bytes.Buffer
		c := New()
		c.SetIn(strings.NewReader(second))
		c.SetOut(&out)
		c.SetArgs([]string{command, "a.json", "-"})
		if err := c.ExecuteContext(t.Context()); err != nil || strings.Contains(out.String(), "\x1b") || !strings.Contains(out.String(), "[31m") {
			t.Errorf("%s gives %v: %q", command, err, out.String())
		}
	}
}

func readSaved(t *testing.T, name string) (diff.File, error) {
	c := New()
	c.SetContext(t.Context())
	return readResults(c, name, diff.ReadFile)
}
