//go:build unix

package command

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/actors/actortest/testinput"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/cmd/internal/help"
)

var updateReference = flag.Bool("update", false, "regenerate the manual's command reference")

const (
	updateCommand = "go test ./cmd/internal/command -run TestReference -update"
	referenceHead = "# Command reference\n\n<!-- Generated from the command definitions: " + updateCommand + " -->\n\n" +
		"`troupe COMMAND --help` and `man troupe-COMMAND` have the same text for one command. The [CLI page](command-line.md) shows how to\n" +
		"work with nodes.\n"
)

// executed returns the command tree after it has run a command line, when it includes cobra's own commands.
func executed(t *testing.T, args ...string) *cobra.Command {
	t.Helper()
	root := plain.newRoot()
	if r := cmdtest.RunWith(t, root, execute, args...); r.Err != nil {
		t.Fatal(r.Err)
	}
	return root
}

func eachCommand(c *cobra.Command, visit func(*cobra.Command)) {
	visit(c)
	for _, below := range c.Commands() {
		if !below.Hidden {
			eachCommand(below, visit)
		}
	}
}

// TestReference checks that the manual's command reference matches the command definitions, whatever the environment is.
func TestReference(t *testing.T) {
	for _, name := range []string{"HOME", "TMPDIR", "TROUPE_SERVER", "TROUPE_ADMIN", "TROUPE_CONFIG"} {
		t.Setenv(name, t.TempDir())
	}
	const file = "../../troupe/manual/commands.md"
	want := referenceHead + help.NewReference(executed(t, "version")).Markdown()
	if *updateReference {
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if text, err := os.ReadFile(file); err != nil || string(text) != want {
		t.Errorf("%s is out of date (%v); run: %s", file, err, updateCommand)
	}
}

func TestHelpGroupsCommandsAndFlags(t *testing.T) {
	const maxPerHeading = 12
	root, flagLine := executed(t, "version"), regexp.MustCompile(`(?m)^  (?:-\w,|   ) --([\w-]+)`)
	eachCommand(root, func(c *cobra.Command) {
		if c.Parent() == root && c.GroupID == "" {
			t.Errorf("%s belongs to no group", c.CommandPath())
		}
		listed := map[string]int{}
		for section := range strings.SplitSeq(c.UsageString(), "\n\n") {
			flags := flagLine.FindAllStringSubmatch(section, -1)
			if len(flags) > maxPerHeading {
				t.Errorf("%s has %d flags under one heading; extend flagGroups:\n%s", c.CommandPath(), len(flags), section)
			}
			for _, f := range flags {
				listed[f[1]]++
			}
		}
		c.Flags().VisitAll(func(f *pflag.Flag) {
			if !f.Hidden && listed[f.Name] != 1 {
				t.Errorf("%s lists --%s %d times", c.CommandPath(), f.Name, listed[f.Name])
			}
		})
	})
}

func TestManPages(t *testing.T) {
	t.Setenv("SOURCE_DATE_EPOCH", "86400")
	dir := filepath.Join(t.TempDir(), "man1")
	var files []string
	eachCommand(executed(t, "help", "--man", dir), func(c *cobra.Command) {
		file := filepath.Join(dir, strings.ReplaceAll(c.CommandPath(), " ", "-")+".1")
		page, err := os.ReadFile(file)
		if err != nil || !strings.Contains(string(page), `1 "1970-01-02"`) {
			t.Fatalf("%s starts with %.80q, %v", file, page, err)
		}
		c.Flags().VisitAll(func(f *pflag.Flag) {
			if !f.Hidden && !strings.Contains(string(page), strings.ReplaceAll("--"+f.Name, "-", `\-`)) {
				t.Errorf("%s lacks --%s", file, f.Name)
			}
		})
		files = append(files, file)
	})
	t.Run("groff", func(t *testing.T) {
		testinput.Uncached()
		if _, err := exec.LookPath("groff"); err != nil {
			t.Skip("groff is not installed")
		}
		out, err := exec.Command("groff", append([]string{"-man", "-Tutf8", "-ww", "-z"}, files...)...).CombinedOutput()
		if err != nil || len(out) > 0 {
			t.Errorf("groff: %v\n%s", err, out)
		}
	})
}
