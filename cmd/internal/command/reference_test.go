//go:build unix

package command

import (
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
)

// executed returns the command tree after it has run a command line, when it includes cobra's own commands.
func executed(t *testing.T, args ...string) *cobra.Command {
	t.Helper()
	root := plain.NewRoot()
	if r := cmdtest.RunWith(t, root, Execute, args...); r.Err != nil {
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
