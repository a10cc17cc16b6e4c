package testinput

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
)

// The go command runs with the directory and the environment from before any test has changed them.
var (
	startDir, _ = os.Getwd()
	startEnv    = os.Environ()
)

// Build builds a main package, declares its sources as inputs of the test binary, and returns the path of the executable. That file is
// in Go's build cache, so the test must not change it. The package's TestMain should call [Run]; otherwise its result is not cached.
func Build(importPath string) (string, error) {
	if err := declareSources(importPath); err != nil {
		return "", fmt.Errorf("list the sources of %s: %w", importPath, err)
	}
	// go run keeps executables in the build cache, so the tests of all packages share one link. The run that links the executable may
	// still print a temporary path.
	for range 2 {
		path, err := runGo("run", "-exec", "echo", importPath)
		if err != nil {
			return "", fmt.Errorf("build %s: %w", importPath, err)
		}
		if _, err := os.Stat(path); err == nil {
			return path, nil
		}
	}
	return "", fmt.Errorf("build %s: go run did not keep it in the build cache", importPath)
}

// runGo returns the output of a go command.
func runGo(verb string, args ...string) (string, error) {
	// VCS stamping fails in a repository that belongs to another user.
	cmd := exec.Command("go", append([]string{verb, "-buildvcs=false"}, args...)...)
	var stderr strings.Builder
	cmd.Dir = startDir
	cmd.Env = startEnv
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%w\n%s", err, &stderr)
	}
	return strings.TrimSpace(string(out)), nil
}
