package command

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/actortest/testinput"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestShellsCompletePaths types a partial path and Tab into each installed shell.
func TestShellsCompletePaths(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	m := servertest.Standalone(t)
	addr, c := m.Address(), m.Connect()
	for _, path := range []string{"/services", "/services/10.0.0.1:25", "/services/$(touch x)1", "/services/$(touch x)2"} {
		if _, err := c.Create(t.Context(), path, nil, client.Persistent); err != nil {
			t.Fatal(err)
		}
	}
	// Node names are untrusted, and completion inserts them into a shell command line.
	var got string
	servertest.Eventually(t, "paths are offered", func() bool { // completion offers nothing if the server responds slowly
		got = cmdtest.Self(t, cobra.ShellCompNoDescRequestCmd, "cli", "--server", addr, "get", "/services/").Run().Output
		return strings.Contains(got, ":25")
	})
	if strings.Contains(got, "touch") {
		t.Errorf("a name that is a command is proposed: %s", got)
	}
	dir := t.TempDir()
	if err := os.Symlink(cmdtest.Executable(t), filepath.Join(dir, "troupe")); err != nil {
		t.Fatal(err)
	}
	for _, shell := range []struct {
		name  string
		args  []string
		setup string
	}{
		{"bash", []string{"--norc", "--noprofile", "-i"}, "source <(troupe completion bash)"},
		{"zsh", []string{"-f", "-i"}, "autoload -U compinit && compinit -D -u; source <(troupe completion zsh)"},
		{"fish", []string{"--no-config", "-i"}, "troupe completion fish | source"},
	} {
		t.Run(shell.name, func(t *testing.T) {
			testinput.Uncached()
			if _, err := exec.LookPath(shell.name); err != nil {
				t.Skip(err)
			}
			p := cmdtest.Command(t, shell.name, shell.args...).Env("TERM=xterm", "PATH="+dir+":"+os.Getenv("PATH")).StartOnTerminal()
			p.Type(shell.setup + "; echo rea''dy\r")
			p.Stdout.Await(t, "ready")
			servertest.Eventually(t, "the shell completes both names", func() bool {
				p.Type("troupe cli --server " + addr + " get /ser\t/10\t; echo rea''dy\r")
				return strings.Contains(p.Stdout.Await(t, "ready"), "0.0.1:25")
			})
		})
	}
}
