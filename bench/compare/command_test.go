//go:build full && unix

package compare

import (
	"bufio"
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/machine"
	"github.com/troupekeeper/troupe/server/servertest"
)

// compareCommand returns a command that measures the given rows of Troupe briefly.
func compareCommand(t *testing.T, rows string, more ...string) *exec.Cmd {
	t.Helper()
	arguments := []string{"bench", "compare", "--only=troupe", "--rounds=1", "--warmup=0s", "--load-warmup=0s", "--measure=100ms"}
	return exec.CommandContext(t.Context(), servertest.Binary(t), slices.Concat(arguments, []string{"--rows", rows}, more)...)
}

func TestEnsembleWithTLS(t *testing.T) {
	t.Parallel()
	out, data := t.TempDir(), t.TempDir()
	output, err := compareCommand(t, "^set w32 c8$", "--tls", "--ensemble=3", "--out", out, "--dir", data).CombinedOutput()
	if err != nil {
		t.Fatalf("%v:\n%s", err, output)
	}
	for file, want := range map[string]string{"table.txt": "TLS on all ports", "results.html": "3 servers with TLS"} {
		text, err := os.ReadFile(filepath.Join(out, file))
		if err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s lacks %q: %v", file, want, err)
		}
		for _, unwanted := range []string{"verdict: failed", "Verdict:", "goal", measureMix} {
			if strings.Contains(string(text), unwanted) {
				t.Errorf("%s contains %q", file, unwanted)
			}
		}
	}
	if left, _ := os.ReadDir(data); len(left) > 0 {
		t.Errorf("%v remain", left)
	}
	from := "--from=" + filepath.Join(out, "results.json")
	output, err = exec.CommandContext(t.Context(), servertest.Binary(t), "bench", "compare", "--goals", from).CombinedOutput()
	for _, want := range []string{"TLS on all ports", measureSets, "no goal was checked"} {
		if err != nil || !strings.Contains(string(output), want) {
			t.Errorf("the saved results lack %q: %v\n%s", want, err, output)
		}
	}
	output, err = compareCommand(t, "set", from).CombinedOutput()
	if err == nil || !strings.Contains(string(output), "cannot be combined with --load-warmup, --measure, --only, --rounds, --rows") {
		t.Errorf("--from with the flags of a measurement: %v\n%s", err, output)
	}
}

func TestFromRejectsInvalidInput(t *testing.T) {
	t.Parallel()
	const run = `{"samples": [{}]}`
	for flag, want := range map[string]string{"--from=": "--from is empty", "--from=-": "more data follows the first run"} {
		cmd := exec.CommandContext(t.Context(), servertest.Binary(t), "bench", "compare", flag)
		cmd.Dir, cmd.Stdin = t.TempDir(), strings.NewReader(run+run)
		if output, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(output), want) {
			t.Errorf("%s: %v, want %q:\n%s", flag, err, want, output)
		}
	}
}

func TestFromExitsWithTheSavedVerdict(t *testing.T) {
	t.Parallel()
	for verdict, want := range map[string]int{"": 0, "passed": 0, "failed": 1, "interrupted": 1} {
		cmd := exec.CommandContext(t.Context(), servertest.Binary(t), "bench", "compare", "--from=-")
		cmd.Stdin = strings.NewReader(`{"samples": [{}], "verdict": "` + verdict + `"}`)
		if output, err := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != want {
			t.Errorf("verdict %q: %v, want exit code %d:\n%s", verdict, err, want, output)
		}
	}
}

func TestKilledCommandLeavesNoData(t *testing.T) {
	t.Parallel()
	data := t.TempDir()
	cmd := compareCommand(t, "^set w32 c8$", "--rounds=100", "--out", t.TempDir(), "--dir", data)
	pipe, err := cmd.StderrPipe()
	if err := errors.Join(err, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	for lines := bufio.NewScanner(pipe); lines.Scan() && !strings.HasPrefix(lines.Text(), "  Troupe"); {
		t.Log(lines.Text())
	}
	before, _ := os.ReadDir(data)
	if err := cmd.Process.Kill(); err != nil || cmd.Wait() == nil || len(before) == 0 {
		t.Fatalf("kill: %v, files: %v", err, before)
	}
	deadline := time.After(2 * time.Minute)
	for left := before; len(left) > 0; left, _ = os.ReadDir(data) {
		select {
		case <-deadline:
			t.Fatalf("%v remain", left)
		case <-time.After(50 * time.Millisecond):
		}
	}
}

func TestSelectedRowsIncludeWhatTheyRequire(t *testing.T) {
	for pattern, want := range map[string][]string{
		"^get w32":         {"echo w32 c8", "get w32 c8"},
		"^set.* w32 c8$":   {measureSets},
		"200 kB":           {measureLargeSets},
		"half load":        {measureMix, measureHalf},
		"leader, in fdata": {"echo w1 c1, median", measureLeaderInSyncs, measureLeaderSet, measureLoneSet},
	} {
		s, err := selectRows(pattern, nil, false)
		got := slices.DeleteFunc(slices.Sorted(maps.Keys(s)), func(name string) bool { return name == "" || !s[name] })
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%s selects %q, want %q: %v", pattern, got, want, err)
		}
	}
	for _, pattern := range []string{"(", "no such row", "distant"} {
		if _, err := selectRows(pattern, nil, false); err == nil {
			t.Errorf("%s is accepted", pattern)
		}
	}
}

func TestIdleCPUIsOmittedOnlyWithoutProc(t *testing.T) {
	t.Parallel()
	rows := measureIdleCPU + "|^get w32 c8$"
	output, err := compareCommand(t, rows, "--idle=2", "--idle-hold=100ms", "--out", t.TempDir(), "--dir", t.TempDir()).CombinedOutput()
	_, unreadable := machine.Read(os.Getpid())
	if err != nil || strings.Contains(string(output), "has no /proc") != (unreadable != nil) {
		t.Errorf("%v:\n%s", err, output)
	}
}
