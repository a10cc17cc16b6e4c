package recovery

import (
	"io"
	"strings"
	"testing"
)

// Hosts are often numbered with leading zeros, which must not make an id octal.
func TestWithTakesDecimalIDs(t *testing.T) {
	for ids, want := range map[string]string{"08,0300": "invalid --with 300", "0": "invalid --with 0", "-1": "invalid --with -1"} {
		cmd := New()
		cmd.SetOut(io.Discard)
		cmd.SetErr(io.Discard)
		cmd.SetArgs([]string{"--data-dir", t.TempDir(), "--with", ids})
		if err := cmd.Execute(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("--with %s: got %v, want %q", ids, err, want)
		}
	}
}
