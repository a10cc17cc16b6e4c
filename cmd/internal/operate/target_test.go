package operate_test

import (
	"cmp"
	"testing"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
)

func TestTarget(t *testing.T) {
	for want, args := range map[string][]string{
		"":                               {"--json", "--yes"},
		" --context prod":                {"--context=prod"},
		" --server '[::1]:2181'":         {"-s", "[::1]:2181"},
		" --auth digest:ann":             {"--auth", "digest:ann:se cret", "--auth", "token:secret"},
		" --sasl-user ann":               {"--sasl-user=ann", "--auth", "token:secret"},
		" --admin https://zk1:8080":      {"--admin", "https://ann:secret@zk1:8080"},
		" --tls-trust-store 'my ca.pem'": {"--tls-trust-store", "my ca.pem", "--auth", "digest:only-a-password"},
		" --tls --tls-check-host=false":  {"--tls", "--tls-check-host=false"},
	} {
		cmd := &cobra.Command{}
		operate.Add(cmd, true)
		if err := cmd.Flags().Parse(args); err != nil {
			t.Fatal(err)
		}
		if got := operate.Target(cmd); got != want {
			t.Errorf("%q is repeated as %q, want %q", args, got, want)
		}
	}
}

// A current context fills in --server. Repeating that flag would bypass the context, and with it the TLS settings and the login.
func TestSuggestRepeatsOnlyTheCallersFlags(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Setenv("TROUPE_SERVER", "zk1:2181")
	cmd := &cobra.Command{}
	f := operate.Add(cmd, false)
	if err := cmd.Flags().Parse([]string{"--tls"}); err != nil {
		t.Fatal(err)
	}
	if _, err := f.HTTP(cmd); err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		"see troupe status, then run `troupe user list`": "see troupe status --tls, then run `troupe user list --tls`",
		"troupe backup restore a.backup":                 "troupe backup restore --tls a.backup",
		"troupe backup inspect a.backup":                 "",
		"an order stored by troupe recover":              "",
		"see troupe roll --help or troupe help tls":      "",
	} {
		if got := operate.Suggest(cmd, text); got != cmp.Or(want, text) {
			t.Errorf("%q becomes %q, want %q", text, got, cmp.Or(want, text))
		}
	}
}
