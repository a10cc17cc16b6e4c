//go:build full

package terminal

import (
	"strings"
	"testing"
)

// TestEventsStandBetweenLines lets an event in at the worst moment: half a line has been printed and a buffer ran full.
func TestEventsStandBetweenLines(t *testing.T) {
	var out strings.Builder
	s := NewScreen(&out, false)
	long := strings.Repeat("x", screenBuffer)
	write := func(text string) {
		if _, err := s.Write([]byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	interrupt := func() {
		if err := s.Interrupt("EVENT\n"); err != nil {
			t.Fatal(err)
		}
	}
	write("first\n" + long) // full: what is a whole line goes out
	if out.String() != "first\n" {
		t.Fatalf("written: %d bytes", out.Len())
	}
	write(" end\nsecond\n")
	interrupt()
	write("third\n")
	s.Flush()
	if want := "first\n" + long + " end\nsecond\nEVENT\nthird\n"; out.String() != want {
		t.Fatalf("written: %q", out.String()[:200])
	}
	s.Draw("[prompt]")
	out.Reset()
	interrupt()
	s.Leave("")
	if out.String() != "\r\x1b[KEVENT\n[prompt]\n" {
		t.Fatalf("at the prompt: %q", out.String())
	}
}
