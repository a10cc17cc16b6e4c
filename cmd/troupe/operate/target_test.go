package operate

import (
	"testing"

	"github.com/spf13/cobra"
)

func TestTarget(t *testing.T) {
	for want, args := range map[string][]string{
		"":                              {"--json", "--yes"},
		" --context prod":               {"--context=prod"},
		" --server '[::1]:2181'":        {"-s", "[::1]:2181"},
		" --auth digest:ann":            {"--auth", "digest:ann:se cret", "--auth", "token:secret"},
		" --sasl-user ann":              {"--sasl-user=ann", "--auth", "token:secret"},
		" --tls --tls-check-host=false": {"--tls", "--tls-check-host=false"},
	} {
		cmd := &cobra.Command{}
		Add(cmd, true)
		if err := cmd.Flags().Parse(args); err != nil {
			t.Fatal(err)
		}
		if got := Target(cmd); got != want {
			t.Errorf("%q is repeated as %q, want %q", args, got, want)
		}
	}
}
