//go:build full && unix

package cli

import (
	"encoding/json"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

func TestRunPassesFlagsAndUnitsToAScenario(t *testing.T) {
	t.Parallel()
	file := t.TempDir() + "/result.json"
	out, err := execute("run", "-c", "3", "mixed", "--server", servertest.Standalone(t).Address(), "--reads", "100", "--keys", "1_0",
		"--size", "2KiB", "-n", "20", "--reply-timeout", "2 m", "--auth", "digest:a:b c", "--auth", "digest:d:e", "--json", file)
	saved, readErr := os.ReadFile(file)
	var results []load.Result
	if err := errors.Join(err, readErr, json.Unmarshal(saved, &results)); err != nil {
		t.Fatal(err, out)
	}
	if r := results[0]; r.Scenario != "mixed" || r.Sessions != 3 || r.Keys != 10 || r.ValueBytes != 2048 || r.Main().Count != 20 {
		t.Errorf("got %+v", r)
	}
}

func TestRunRejectsFlagsThatDoNotApply(t *testing.T) {
	t.Parallel()
	for command, want := range map[string]string{
		"run echo --scale 2":         "--scale does not apply to the scenario echo",
		"run echo -c many":           "--sessions",
		"run multi --check --sets 3": "troupe bench multi",
		"run multi --check --rate 0": "above 0",
		"run multi --print -d 1s":    "--duration",
	} {
		if _, err := execute(strings.Fields(command)...); !errors.As(err, new(cmdline.UsageError)) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want a usage error with %q", command, err, want)
		}
	}
}

func TestRunPrefersAFileToAScenario(t *testing.T) { //nolint:paralleltest // changes the directory
	t.Chdir(t.TempDir())
	text, err := execute("run", "--print", "multi")
	if err := errors.Join(err, os.WriteFile("queue", []byte(text), 0o600)); err != nil {
		t.Fatal(err)
	}
	if out, err := execute("run", "--check", "queue"); err != nil || !strings.Contains(out, "is valid") {
		t.Errorf("got %v: %s", err, out)
	}
}
