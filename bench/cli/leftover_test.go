//go:build full && unix

package cli

import (
	"bytes"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/troupekeeper/troupe/server/servertest"
)

const argumentsVariable = "TROUPE_TEST_BENCH_ARGUMENTS"

// TestEveryEndingCleansUpOrPrintsTheCommand runs the generator in a copy of the test process, because signals affect a whole process.
func TestEveryEndingCleansUpOrPrintsTheCommand(t *testing.T) {
	if arguments := os.Getenv(argumentsVariable); arguments != "" {
		c := New()
		c.SetArgs(strings.Split(arguments, "\n"))
		_ = c.Execute()
		syscall.Exit(0)
	}
	t.Parallel()
	const workload = "tree: {a: {children: [2, 2], size: 0}, b: }\nclients: {c: {count: 1}}\n" +
		"phases: [{name: p, duration: 1h, run: [{clients: c, rate: 10, steps: [{op: create, tree: b}]}]}]"
	const scenario = "read --keys 5 -c 1 --rate 10 -d 1h"
	for name, c := range map[string]struct {
		command              string
		signals              []syscall.Signal
		closed, hint, killed bool
	}{
		"hangup":          {command: scenario, signals: []syscall.Signal{syscall.SIGHUP, syscall.SIGHUP}, hint: true},
		"closed output":   {command: scenario, signals: []syscall.Signal{syscall.SIGTERM}, closed: true},
		"second signal":   {command: scenario, signals: []syscall.Signal{syscall.SIGINT, syscall.SIGTERM}, hint: true, killed: true},
		"workload hangup": {command: "run -", signals: []syscall.Signal{syscall.SIGHUP}, closed: true},
		"workload killed": {command: "run -", signals: []syscall.Signal{syscall.SIGKILL}, killed: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if c.signals[0] == syscall.SIGHUP && signal.Ignored(syscall.SIGHUP) {
				t.Skip("SIGHUP is ignored")
			}
			m, results := servertest.Standalone(t), filepath.Join(t.TempDir(), "results.json")
			arguments := append(strings.Fields(c.command), "-q", "-s", m.Address()+"/a", "--root", "/b c", "--json", results, "--auth", "digest:u:p")
			var out bytes.Buffer
			generator := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestEveryEndingCleansUpOrPrintsTheCommand$")
			generator.Env = append(os.Environ(), argumentsVariable+"="+strings.Join(arguments, "\n"))
			generator.Stdin, generator.Stderr = strings.NewReader(workload), &out
			reader, writer, err := os.Pipe()
			if err != nil {
				t.Fatal(err)
			}
			defer writer.Close()
			if c.closed {
				generator.Stdout, generator.Stderr = writer, writer
			}
			if err := generator.Start(); err != nil {
				t.Fatal(err)
			}
			observer := m.Connect()
			children := func(path string) []string {
				names, _, _ := observer.Children(t.Context(), path)
				return names
			}
			servertest.Eventually(t, "the nodes exist", func() bool {
				dirs := children("/a/b c")
				return len(dirs) > 0 && len(children("/a/b c/0000"))+len(children("/a/b c/"+dirs[0]+"/b")) > 0
			})
			_ = reader.Close()
			for _, s := range c.signals {
				_ = generator.Process.Signal(s) // it may have ended after the first
			}
			_ = generator.Wait()
			hint := "troupe bench clean -s " + m.Address() + " --root '/a/b c' --auth digest:u\n"
			if strings.Contains(out.String(), hint) != c.hint {
				t.Errorf("hint wanted: %v, got %q", c.hint, &out)
			}
			if _, err := os.Stat(results); err != nil && !c.killed {
				t.Error(err)
			}
			if c.hint || c.killed {
				out, err := execute("clean", "-s", m.Address(), "--root", "/a/b c", "--html", results+".html")
				if err != nil || !strings.Contains(out, "ignores --html") {
					t.Error(err, out)
				}
			}
			if got := children("/"); len(got) != 1 {
				t.Errorf("the server holds %v; want /zookeeper alone", got)
			}
		})
	}
}
