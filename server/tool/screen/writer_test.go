package screen

import (
	"encoding/json"
	"errors"
	"io"
	"strings"
	"syscall"
	"testing"

	"pgregory.net/rapid"

	"github.com/troupekeeper/troupe/messages/text"
)

// TestWriterIgnoresWriteBoundaries checks that the output is the same however the text is split into writes.
func TestWriterIgnoresWriteBoundaries(t *testing.T) {
	pieces := rapid.SampledFrom([]string{
		"a", "\n", "\t", "\r", "\x1b", "\x7f", "\u009b", "\u202e", "é", "😀", "\xc2", "\x9b", "\xe2\x80", "\xf0",
	})
	rapid.Check(t, func(t *rapid.T) {
		s := strings.Join(rapid.SliceOf(pieces).Draw(t, "text"), "")
		terminal := rapid.Bool().Draw(t, "terminal")
		var out strings.Builder
		w := NewWriter(&out, terminal)
		for rest := s; rest != ""; {
			size := rapid.IntRange(1, len(rest)).Draw(t, "size")
			if n, err := io.WriteString(w, rest[:size]); n != size || err != nil {
				t.Fatalf("wrote %d of %d bytes: %v", n, size, err)
			}
			rest = rest[size:]
		}
		want := s
		if terminal {
			want = text.PrintableLines(s)
		}
		if err := w.Flush(); err != nil || out.String() != want {
			t.Fatalf("got %q, want %q: %v", out.String(), want, err)
		}
	})
}

func TestWriterKeepsJSONValid(t *testing.T) {
	const text = "\x00\x1b\r\x7f\u009b\\\u202e\u2028\U000e0001"
	var out strings.Builder
	if err := json.NewEncoder(NewWriter(&out, true)).Encode(text); err != nil {
		t.Fatal(err)
	}
	var got string
	if err := json.Unmarshal([]byte(out.String()), &got); err != nil || got != text || strings.ContainsAny(out.String(), "\x7f\u009b\u202e") {
		t.Errorf("%q reads as %q: %v", out.String(), got, err)
	}
}

// TestProgressThroughWriter checks that only the program's own control sequences reach the terminal, and in order.
func TestProgressThroughWriter(t *testing.T) {
	var out strings.Builder
	w := NewWriter(NewWriter(&out, true), true)
	if _, err := io.WriteString(w, "\xc2"); err != nil {
		t.Fatal(err)
	}
	p := NewProgress(w)
	p.ShowNow("/a\x1b[2J\n")
	p.Done()
	if want := `\xc2` + "\r" + `/a\x1b[2J\n` + "\x1b[K\r\x1b[K"; out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}

type fullDisk struct{}

func (fullDisk) Write([]byte) (int, error) { return 0, syscall.ENOSPC }

func TestWriterRemembersErrors(t *testing.T) {
	for _, terminal := range []bool{false, true} {
		w := NewWriter(fullDisk{}, terminal)
		if _, err := io.WriteString(w, "a"); !errors.Is(err, syscall.ENOSPC) || !errors.Is(w.Flush(), syscall.ENOSPC) {
			t.Errorf("terminal %v: write returned %v, flush %v", terminal, err, w.Flush())
		}
	}
}
