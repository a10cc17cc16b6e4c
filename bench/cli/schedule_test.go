//go:build full && unix

package cli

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
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
	"github.com/troupekeeper/troupe/bench/internal/findrate"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

func TestParseStart(t *testing.T) {
	now := time.Date(2030, 1, 31, 14, 0, 0, 0, time.FixedZone("", 3600))
	want := now.Add(30 * time.Minute)
	for _, text := range []string{"14:30", "14:30:00", "13:30:00Z", "2030-01-31T13:30:00Z", "2030-01-31 14:30:00", fmt.Sprint(want.Unix())} {
		if got, err := parseStart(text, now); err != nil || !got.Equal(want) {
			t.Errorf("%q: got %v, %v", text, got, err)
		}
	}
}

func TestInvalidSchedulesAreUsageErrors(t *testing.T) {
	for line, want := range map[string]string{
		"--start-at 2001-01-01T00:00:00Z":      "in the past",
		"--start-at soon":                      "RFC 3339",
		"--find-rate fast":                     "such as p99=5ms",
		"--find-rate p99=5ms -n 10":            "--requests",
		"--find-rate p99=5ms -d 0s":            "positive length",
		"--find-rate p99=5ms --start-at 23:59": "--start-at",
	} {
		_, err := execute(strings.Fields("read -s " + benchtest.Nobody(t) + " " + line)...)
		if _, ok := errors.AsType[cmdline.UsageError](err); !ok || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", line, err, want)
		}
	}
}

func TestMissedRateFailsTheRun(t *testing.T) {
	t.Parallel()
	args := []string{"echo", "--rate", "1e8", "-w", "1", "-d", "1s", "--warmup", "0s", "-q"}
	out, err := execute(args...)
	// If the machine has paused this process, the report correctly blames the generator instead of the window.
	for retries := 5; retries > 0 && err != nil && strings.Contains(out, "The generator did not serve its connections"); retries-- {
		out, err = execute(args...)
	}
	if err == nil || !strings.Contains(err.Error(), "rate was not reached") || !strings.Contains(out, "-w 1") {
		t.Errorf("%v: %s", err, out)
	}
}

func TestUnattainableGoalFailsAndWritesTheReport(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	out, err := execute("create", "-s", benchtest.StartFake(t, nil).Address(), "--keys", "100", "--find-rate", "max=1us", "-d", "20ms",
		"--json", filepath.Join(dir, "a.json"), "--html", filepath.Join(dir, "a.html"), "--png", filepath.Join(dir, "a.png"))
	if err == nil || err.Error() != "no rate met the goal max <= 1µs" || !strings.Contains(out, "missed: ") {
		t.Fatalf("%v: %s", err, out)
	}
	var report findrate.Report
	data, _ := os.ReadFile(filepath.Join(dir, "a.json"))
	if err := json.Unmarshal(data, &report); err != nil || report.Rate != 0 || len(report.Steps) < 2 {
		t.Fatalf("%v: %s", err, data)
	}
	if second := report.Steps[1].Result; second.Refused > 0 || second.Window == 1 {
		t.Errorf("the second step has window %d and errors %v", second.Window, second.Messages)
	}
	if html, _ := os.ReadFile(filepath.Join(dir, "a.html")); !strings.Contains(string(html), "Latency over rate") {
		t.Error("the report has no chart")
	}
}

const generatorVariable = "TROUPE_TEST_GENERATOR"

// startGenerator starts a process that runs TestTwoProcessesStartTogetherAndMerge as a generator, and waits until it is ready for
// its command line.
func startGenerator(t *testing.T) (commandLine io.WriteCloser, wait func()) {
	t.Helper()
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestTwoProcessesStartTogetherAndMerge$")
	child.Env = append(os.Environ(), generatorVariable+"=1")
	commandLine, errIn := child.StdinPipe()
	stdout, errOut := child.StdoutPipe()
	if err := errors.Join(errIn, errOut, child.Start()); err != nil {
		t.Fatal(err)
	}
	output := bufio.NewReader(stdout)
	if _, err := output.ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	return commandLine, func() {
		text, _ := io.ReadAll(output)
		if err := child.Wait(); err != nil {
			t.Errorf("%v: %s", err, text)
		}
	}
}

// executeSoon runs the command with a start time in the near future. It chooses another time if that one passed before it was parsed.
func executeSoon(t *testing.T, arguments ...string) (at time.Time, out string, err error) {
	t.Helper()
	servertest.RetrySlower(t, 300*time.Millisecond, func(lead time.Duration) error {
		at = time.Now().Add(lead)
		out, err = execute(append(arguments, "--start-at", at.Format(time.RFC3339Nano))...)
		if err != nil && strings.Contains(err.Error(), "in the past") && time.Now().After(at) {
			return fmt.Errorf("%w: %w", servertest.ErrTooSlow, err)
		}
		return nil
	})
	return at, out, err
}

// alignStarts checks that no saved run started early, and gives all of them the same start. On a busy machine a run may start late, and
// the runs would then not overlap.
func alignStarts(t *testing.T, files ...string) {
	t.Helper()
	common := time.Now()
	for _, file := range files {
		saved, err := readSaved(t, file)
		if err != nil {
			t.Fatal(err)
		}
		origin := &saved.Results[0].Origins[0]
		if origin.StartAt.IsZero() || origin.From.Before(origin.StartAt.Add(-time.Millisecond)) {
			t.Errorf("%s: the run started at %v, with a start time of %v", file, origin.From, origin.StartAt)
		}
		origin.From = common
		data, err := json.Marshal(saved.Results)
		if err := errors.Join(err, os.WriteFile(file, data, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
}

func TestTwoProcessesStartTogetherAndMerge(t *testing.T) {
	if os.Getenv(generatorVariable) != "" {
		fmt.Println("ready")
		var arguments []string
		if err := json.NewDecoder(os.Stdin).Decode(&arguments); err != nil {
			t.Fatal(err)
		}
		if _, out, err := executeSoon(t, arguments...); err != nil {
			t.Fatal(err, out)
		}
		return
	}
	t.Parallel()
	for _, scenario := range []string{"mixed", "create"} {
		t.Run(scenario, func(t *testing.T) {
			t.Parallel()
			server, dir := benchtest.StartFake(t, nil), t.TempDir()
			a, b, total := filepath.Join(dir, "a.json"), filepath.Join(dir, "b.json"), filepath.Join(dir, "total.json")
			inA, waitA := startGenerator(t)
			inB, waitB := startGenerator(t)
			for file, in := range map[string]io.Writer{a: inA, b: inB} {
				if err := json.NewEncoder(in).Encode([]string{scenario, "-s", server.Address(), "--keys", "20", "-c", "1", "--warmup", "0s",
					"-d", "500ms", "--json", file}); err != nil {
					t.Fatal(err)
				}
			}
			waitA()
			waitB()
			alignStarts(t, a, b)
			if out, err := execute("merge", a, b, "--json", total, "--html", total+".html", "--png", total+".png"); err != nil {
				t.Fatal(err, out)
			}
			fileA, errA := readSaved(t, a)
			fileB, errB := readSaved(t, b)
			merged, err := readSaved(t, total)
			if err := errors.Join(errA, errB, err); err != nil {
				t.Fatal(err)
			}
			m := merged.Results[0]
			if m.Answers != fileA.Results[0].Answers+fileB.Results[0].Answers || len(m.Origins) != 2 {
				t.Errorf("%d replies from %+v", m.Answers, m.Origins)
			}
			if _, err := execute("merge", total, a); err == nil || !strings.Contains(err.Error(), "same run") {
				t.Errorf("a run was merged twice: %v", err)
			}
		})
	}
}
