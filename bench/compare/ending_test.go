//go:build full && unix

package compare

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/subject"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestEveryEndingRemovesServersAndSavesResults(t *testing.T) {
	for name, signals := range map[string][]os.Signal{
		"closed pipe": nil, "several signals": {syscall.SIGHUP, syscall.SIGINT, syscall.SIGTERM},
	} {
		t.Run(name, func(t *testing.T) {
			data, out, binary := t.TempDir(), t.TempDir(), servertest.Binary(t)
			wrapper := filepath.Join(out, "wrapper")
			if err := os.WriteFile(wrapper, fmt.Appendf(nil, "#!/bin/sh\necho $$ >\"$0.pid\"\nexec %q \"$@\"\n", binary), 0o700); err != nil {
				t.Fatal(err)
			}
			cmd := exec.CommandContext(t.Context(), binary, "bench", "compare", "--only=troupe", "--troupe", wrapper, "--dir", data, "--out", out,
				"--goals", "--warmup=0s", "--rounds=100", "--workloads-only", "--workload-warmups=0", "--workloads")
			var files []string
			for _, name := range []string{"a.yaml", "b.yaml", "c.yaml"} {
				files = append(files, filepath.Join(out, name))
				text := "clients: {all: {count: 1}}\nphases: [{name: work, run: [{clients: all, repeat: 100, steps: [sync]}]}]\n"
				if err := os.WriteFile(filepath.Join(out, name), []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			cmd.Args = append(cmd.Args, strings.Join(files, ","))
			pipe, err := cmd.StderrPipe()
			cmd.Stdout = cmd.Stderr
			if err := errors.Join(err, cmd.Start()); err != nil {
				t.Fatal(err)
			}
			for lines := bufio.NewScanner(pipe); lines.Scan() && !strings.HasPrefix(lines.Text(), "  Troupe"); {
				t.Log(lines.Text())
			}
			for _, s := range signals {
				_ = cmd.Process.Signal(s)
			}
			if signals != nil {
				_, _ = io.Copy(io.Discard, pipe)
			}
			pipe.Close()
			if cmd.Wait() == nil {
				t.Error("the command succeeded")
			}
			var pid int
			var c Comparison
			for file, into := range map[string]any{"wrapper.pid": &pid, "results.json": &c} {
				text, err := os.ReadFile(filepath.Join(out, file))
				if err := errors.Join(err, json.Unmarshal(text, into)); err != nil {
					t.Fatal(err)
				}
			}
			if left, _ := os.ReadDir(data); len(left) > 0 || syscall.Kill(pid, 0) == nil {
				t.Errorf("the server %d or the files %v remain", pid, left)
			}
			if text := fmt.Sprint(c.Notes); !strings.Contains(text, "of the 100 rounds") {
				t.Errorf("the results do not mention the missing rounds: %s", text)
			}
			if c.Verdict != load.VerdictInterrupted || c.Commits["Troupe"] != "unknown" {
				t.Errorf("outcome %+v, commits %v", c.Outcome, c.Commits)
			}
		})
	}
}

func TestNothingToMeasureIsInvalid(t *testing.T) {
	cfg := DefaultConfig()
	cfg.Subjects, cfg.Rounds, cfg.FillKeys = []subject.Subject{{Name: "A"}}, 0, 0
	if err := cfg.Validate(); err == nil || !strings.Contains(err.Error(), "nothing to measure") {
		t.Errorf("got %v", err)
	}
}

func TestUncheckedGoalsFailTheVerdict(t *testing.T) {
	output, err := exec.CommandContext(t.Context(), servertest.Binary(t), "bench", "compare", "--only=troupe", "--goals", "--rounds=0",
		"--fill=1000", "--warmup=0s", "--load-warmup=0s", "--dir", t.TempDir(), "--out", t.TempDir()).CombinedOutput()
	if err != nil || !strings.Contains(string(output), "verdict: failed\n  no goal was checked") {
		t.Errorf("%v:\n%s", err, output)
	}
}
