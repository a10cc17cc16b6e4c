package process

import (
	"bytes"
	"fmt"
	"testing"
)

func TestRecentKeepsTheLatestLines(t *testing.T) {
	var r Recent
	last := 0
	for ; last < 100_000; last++ {
		fmt.Fprintf(&r, "line %d of a log that is much longer than what is kept\n", last)
	}
	lines := bytes.Split(bytes.TrimSuffix(r.Lines(), []byte("\n")), []byte("\n"))
	if n := len(r.Lines()); n > maxRecent || n < maxRecent-100 {
		t.Errorf("%d bytes are kept, of %d", n, maxRecent)
	}
	for i, line := range lines {
		if want := fmt.Sprintf("line %d of", last-len(lines)+i); !bytes.HasPrefix(line, []byte(want)) {
			t.Fatalf("line %d is %q, want %q", i, line, want)
		}
	}
}
