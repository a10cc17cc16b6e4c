package main

import (
	"context"
	"errors"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

var dist = flag.String("dist", "", "absolute path of a directory with the artifacts for this machine's platform only")

func needTools(t *testing.T, names ...string) {
	t.Helper()
	for _, name := range names {
		if _, err := exec.LookPath(name); err != nil {
			t.Skipf("%s is not installed", name)
		}
	}
}

// needArtifacts skips a test without the real artifacts, and otherwise runs it in parallel.
func needArtifacts(t *testing.T) {
	t.Helper()
	if *dist == "" {
		t.Skip("the flag -dist is not set; .ci/run packages sets it")
	}
	t.Parallel()
}

// artifacts returns a new directory with a copy of the real artifacts.
func artifacts(t *testing.T) string {
	t.Helper()
	needArtifacts(t)
	dir := filepath.Join(t.TempDir(), "input")
	if err := os.CopyFS(dir, os.DirFS(*dist)); err != nil {
		t.Fatal(err)
	}
	return dir
}

// runScenario runs a script from testdata in a throwaway root file system, in which the directory input is /tmp/input.
func runScenario(t *testing.T, input string, scenario ...string) {
	t.Helper()
	needTools(t, "unshare", "ip", "dpkg")
	namespaces := []string{"--mount", "--net", "--pid", "--kill-child"}
	if output, err := exec.Command("unshare", append(namespaces, "true")...).CombinedOutput(); err != nil {
		t.Skipf("creating namespaces requires root: %s", output)
	}
	arguments := append(append(namespaces, "bash", "testdata/sandbox.sh", t.TempDir(), input), scenario...)
	runScript(t, "cannot mount a throwaway root file system", os.Kill, "unshare", arguments...)
}

// runScript runs a command that exits with code 77 if it meets the obstacle. After a timeout the command receives the signal stop.
func runScript(t *testing.T, obstacle string, stop os.Signal, name string, arguments ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, name, arguments...)
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(stop) }, time.Minute
	output, err := cmd.CombinedOutput()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 77 {
		t.Skipf("%s: %s", obstacle, output)
	}
	if err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
}

func TestDebianLifecycle(t *testing.T) {
	needTools(t, "systemctl", "adduser")
	runScenario(t, artifacts(t), "lifecycle.sh", "deb")
}

func TestRPMLifecycle(t *testing.T) {
	needTools(t, "systemctl", "rpm")
	runScenario(t, artifacts(t), "lifecycle.sh", "rpm")
}

func TestServiceRunsWithTheUnitsUserAndPaths(t *testing.T) {
	needTools(t, "systemd-analyze", "adduser", "setpriv", "curl")
	runScenario(t, artifacts(t), "service.sh")
}

func TestImageEqualsTheDockerfileAndServes(t *testing.T) {
	needTools(t, "skopeo", "umoci", "jq", "curl")
	input := artifacts(t)
	build := exec.CommandContext(t.Context(), "go", "build", "-C", repositoryRoot, "-buildvcs=false", "-o", input, "./cmd/tools/cabundle")
	if output, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	runScenario(t, input, "image.sh")
}

func TestImageRunsInRunc(t *testing.T) {
	needTools(t, "runc", "skopeo", "umoci", "jq", "curl", "nsenter")
	runScript(t, "this machine cannot run a container with a memory limit", syscall.SIGTERM,
		"bash", "testdata/runc.sh", t.TempDir(), artifact(t, "troupe-*-image-*.tar"))
}
