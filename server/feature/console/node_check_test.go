package console

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"testing"
)

// TestComparisonsAreBounded checks texts that are small in bytes but large once they are parsed.
func TestComparisonsAreBounded(t *testing.T) {
	for _, c := range []struct {
		name, before, after, format string
		omits                       bool
	}{
		{"blank lines", "", strings.Repeat("\n", 1<<20), formatText, true},
		{"changed lines", strings.Repeat("a 1\n", 20_000), strings.Repeat("a 2\n", 20_000), formatText, true},
		{"long lines", "", strings.Repeat(strings.Repeat("x", 50_000)+"\n", 20), formatText, true},
		{"a YAML list", "a: 1\nb: [" + strings.Repeat("1,", 500_000) + "1]", "", formatText, false},
		{"nested XML", strings.Repeat("<a>", 100_000) + strings.Repeat("</a>", 100_000), "", formatText, false},
		{"YAML aliases", "a: &a [1, 1]\nb: &b [*a, *a]\nc: &c [*b, *c]\n", "a: 1\n", formatYAML, false},
	} {
		got := compare(&Comparison{Before: c.before, After: c.after, Theirs: &c.before})
		lines, err := json.Marshal(got.Lines)
		if err != nil {
			t.Fatal(err)
		}
		if got.Format != c.format || len(got.Lines) > maxDiffLines+1 || len(lines) > 2*maxDiffBytes {
			t.Errorf("%s: format %s, %d lines, %d bytes", c.name, got.Format, len(got.Lines), len(lines))
		}
		if omits := got.Lines[len(got.Lines)-1].Kind == omitted; omits != c.omits {
			t.Errorf("%s: marked as incomplete: %v, want %v", c.name, omits, c.omits)
		}
	}
}

func TestComparisonsWaitOrAreRefused(t *testing.T) {
	c := &comparisons{slots: make(chan struct{}, 1)}
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	err := c.run(t.Context(), func() {
		if err := c.run(canceled, func() { t.Error("two comparisons share one slot") }); !errors.Is(err, errBusy) {
			t.Errorf("waiting for a slot: %v", err)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	receive := func(size int) (*countedBody, error) {
		body := &countedBody{ReadCloser: io.NopCloser(strings.NewReader(strings.Repeat("x", size))), pending: &c.pending}
		_, err := io.Copy(io.Discard, body)
		return body, err
	}
	large, err := receive(maxPendingBytes + 2*freeBytes)
	if err != nil {
		t.Errorf("a single large body: %v", err)
	}
	if _, err := receive(freeBytes); err != nil {
		t.Errorf("a small body next to a large one: %v", err)
	}
	refused, err := receive(2 * freeBytes)
	if !errors.Is(err, errBusy) {
		t.Errorf("a second large body: %v", err)
	}
	large.release()
	refused.release()
	if left := c.pending.Load(); left != 0 {
		t.Errorf("%d bytes are still counted", left)
	}
}
