//go:build unix

package help_test

import (
	"flag"
	"os"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/cmd/internal/command"
	"github.com/troupekeeper/troupe/cmd/internal/help"
)

var updateReference = flag.Bool("update", false, "regenerate the manual's command reference")

const (
	updateCommand = "go test ./cmd/internal/help -run TestReference -update"
	referenceHead = "# Command reference\n\n<!-- Generated from the command definitions: " + updateCommand + " -->\n\n" +
		"`troupe COMMAND --help` and `man troupe-COMMAND` have the same text for one command. The [CLI page](command-line.md) shows how to\n" +
		"work with nodes.\n"
)

// TestReference checks that the manual's command reference matches the command definitions, whatever the environment is.
func TestReference(t *testing.T) {
	for _, name := range []string{"HOME", "TMPDIR", "TROUPE_SERVER", "TROUPE_ADMIN", "TROUPE_CONFIG"} {
		t.Setenv(name, t.TempDir())
	}
	const file = "../../troupe/manual/commands.md"
	root := command.Program{Manual: os.DirFS("../../troupe/manual")}.NewRoot()
	if r := cmdtest.RunWith(t, root, command.Execute, "version"); r.Err != nil { // adds cobra's own commands
		t.Fatal(r.Err)
	}
	want := referenceHead + help.NewReference(root).Markdown()
	if *updateReference {
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if text, err := os.ReadFile(file); err != nil || string(text) != want {
		t.Errorf("%s is out of date (%v); run: %s", file, err, updateCommand)
	}
}
