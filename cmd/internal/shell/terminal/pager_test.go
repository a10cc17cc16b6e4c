//go:build full

package terminal

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestPager checks that long text goes to $PAGER, which gets exclusive use of the terminal, and that short text is printed directly.
func TestPager(t *testing.T) {
	file := filepath.Join(t.TempDir(), "paged")
	script := filepath.Join(t.TempDir(), "my pager")
	if err := os.WriteFile(script, []byte("#!/bin/sh\ncat >'"+file+"'\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		pager, text string
		typing      bool
		screen      string // expected direct output
		paged       string
	}{
		{"cat >'" + file + "'", "a\nb\n", true, "a\nb\n", ""},
		{"cat >'" + file + "'", "a\nb\nc\n", true, "", "a\nb\nc\n"},
		{"cat >'" + file + "'", "a\nb\nc\n", false, "a\nb\nc\n", ""},
		{"cat", "a\nb\nc\n", true, "a\nb\nc\n", ""},
		{"'" + script + "' -R", "a\nb\nc\n", true, "", "a\nb\nc\n"},
		{"no-such-pager -R", "a\nb\nc\nd\n", true, "a\nb\nc\nd\n", ""},
		{"'" + script + ".missing'", "a\nb\nc\n", true, "a\nb\nc\n", ""},
	} {
		t.Setenv("PAGER", c.pager)
		t.Setenv("TERM", "xterm")
		_ = os.Remove(file)
		var results strings.Builder
		taken, given := 0, 0
		p := NewPager(NewScreen(&results, true), c.typing, func() { taken++ }, func() { given++ })
		p.rows, p.columns = 3, 10
		for line := range strings.Lines(c.text) {
			if _, err := p.Write([]byte(line)); err != nil {
				t.Fatal(err)
			}
		}
		if err := p.Close(); err != nil {
			t.Fatal(err)
		}
		paged, _ := os.ReadFile(file)
		if results.String() != c.screen || string(paged) != c.paged || taken != given || (taken == 1) != (c.paged != "") {
			t.Errorf("%+v: screen %q, pager %q, taken %d times, given back %d times", c, results.String(), paged, taken, given)
		}
	}
	t.Setenv("PAGER", "true")
	p := NewPager(NewScreen(&strings.Builder{}, true), true, func() {}, func() {})
	var err error
	for err == nil { // the pipe buffers some of the text
		_, err = p.Write([]byte(strings.Repeat("x", 1000) + "\n"))
	}
	if p.Close(); !errors.Is(err, ErrPagerLeft) {
		t.Errorf("the pager has left, and the error is %v", err)
	}
}

// TestPagerWithoutSize checks that short text is printed directly if the terminal reports no size.
func TestPagerWithoutSize(t *testing.T) {
	if Rows() != 0 {
		t.Skip("standard output is a terminal with a size")
	}
	t.Setenv("PAGER", "true")
	t.Setenv("TERM", "xterm")
	var out strings.Builder
	p := NewPager(NewScreen(&out, true), true, func() { t.Error("the pager was started") }, func() {})
	text := strings.Repeat("x", 60) + "\n"
	_, err := p.Write([]byte(text))
	if err = errors.Join(err, p.Close()); err != nil || out.String() != text {
		t.Errorf("printed %q, %v", out.String(), err)
	}
}
