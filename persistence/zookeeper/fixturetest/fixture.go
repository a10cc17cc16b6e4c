package fixturetest

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// Variable is the environment variable that names the fixture directory.
const Variable = "ZOOKEEPER_FIXTURES"

// Path returns the path of a fixture file. It skips the test if the file is not available.
func Path(t testing.TB, name string) string {
	t.Helper()
	dir := os.Getenv(Variable)
	if dir == "" {
		t.Skip(Variable + " is not set to a directory with ZooKeeper fixtures")
	}
	path := filepath.Join(dir, name)
	if _, err := os.Stat(path); err != nil {
		t.Skipf("%s does not contain %s", Variable, name)
	}
	return path
}

// Folder unpacks NAME.tar.xz into a temporary directory and returns the path of NAME in it. The test may modify the files.
func Folder(t testing.TB, name string) string {
	t.Helper()
	archive, dir := Path(t, name+".tar.xz"), t.TempDir()
	if out, err := exec.Command("tar", "-C", dir, "-xJf", archive).CombinedOutput(); err != nil {
		t.Skipf("failed to unpack %s with tar: %v: %s", archive, err, out)
	}
	return filepath.Join(dir, name)
}

// Unpacked returns the decompressed contents of NAME.xz.
func Unpacked(t testing.TB, name string) []byte {
	t.Helper()
	out, err := exec.Command("xz", "-dc", Path(t, name+".xz")).Output()
	if err != nil {
		t.Skipf("failed to unpack %s with xz: %v", name, err)
	}
	return out
}
