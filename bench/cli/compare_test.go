//go:build unix

package cli

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestQuietSuppressesStatusLines(t *testing.T) {
	for quiet, want := range map[bool]string{false: "round 1\n", true: ""} {
		var stderr strings.Builder
		c := &cobra.Command{}
		c.SetErr(&stderr)
		c.SetContext(t.Context())
		f := &compareFlags{quiet: quiet}
		_, _, stop := f.prepare(c)
		f.cfg.Say("round 1")
		stop()
		if stderr.String() != want {
			t.Errorf("quiet %v: printed %q, want %q", quiet, stderr.String(), want)
		}
	}
}
