package chaos

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/servertest"
)

const upgradePage = "../../../cmd/troupe/manual/upgrading.md"

var (
	shellBlock   = regexp.MustCompile("(?ms)^```sh\n(.*?)\n```$")
	absolutePath = regexp.MustCompile(`[\s=<>"']/`)
)

// TestUpgradePage runs the commands of the manual's upgrade page, while clients write. They must upgrade every member, and then roll it
// back. The members share one installed binary, so a command for each machine runs only once.
func TestUpgradePage(t *testing.T) {
	t.Parallel()
	if *releasedFlag == "" {
		t.Skip("needs the binary of the last release: pass -released")
	}
	ctx := testContext(t, 5*time.Minute)
	e := pageEnsemble{newEnsemble(t, servertest.Options{Voters: 3}), t.TempDir()}
	installed := filepath.Join(e.bin, "troupe")
	e.must(exec.CommandContext(ctx, "cp", *releasedFlag, installed).Run())
	for _, m := range e.Members {
		m.Program = servertest.TroupeAt(installed)
	}
	e.StartAll()
	writers, err := startWriters(ctx, e.ensemble)
	e.must(err)
	defer writers.stop()

	var upgraded []int
	for _, command := range upgradeCommands(t) {
		if strings.Contains(command, "troupe status") {
			e.awaitStatus(ctx, command)
		} else {
			e.must(e.shell(ctx, command))
		}
		e.must(writers.awaitAll(ctx, time.Now()))
		upgraded = append(upgraded, e.countUpgraded())
	}
	if upgraded = slices.Compact(upgraded); !slices.Equal(upgraded, []int{0, 3, 0}) {
		t.Errorf("the numbers of upgraded members were %v, want none, all and none", upgraded)
	}
	_, err = writers.check(ctx)
	e.must(err)
}

// upgradeCommands returns the page's commands, with the variables of pageEnsemble.shell in place of its paths.
func upgradeCommands(t *testing.T) (commands []string) {
	page, err := os.ReadFile(upgradePage)
	if err != nil {
		t.Fatal(err)
	}
	local := strings.NewReplacer("/usr/local/bin", "$BIN", "/tmp/troupe-new", "$NEW")
	for _, block := range shellBlock.FindAllStringSubmatch(local.Replace(string(page)), -1) {
		if absolutePath.MatchString(" " + block[1]) {
			t.Fatalf("these commands name a path outside the test's directories:\n%s", block[1])
		}
		commands = append(commands, strings.Split(block[1], "\n")...)
	}
	return commands
}

// pageEnsemble is an ensemble whose members run the binary in the directory bin.
type pageEnsemble struct {
	*ensemble
	bin string
}

// shell runs a command as if on the first member's machine. The error includes the output.
func (e pageEnsemble) shell(ctx context.Context, command string) error {
	cmd := exec.CommandContext(ctx, "sh", "-c", "IFS=; "+command) // the paths may contain spaces
	cmd.Dir, cmd.WaitDelay = e.bin, servertest.Timeout
	cmd.Env = []string{
		"PATH=" + e.bin + ":" + os.Getenv("PATH"), "HOME=" + e.bin, "TROUPE_SERVER=" + e.Members[0].Address(),
		"BIN=" + e.bin, "NEW=" + troupeBinary(e.t),
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", command, err, out)
	}
	return nil
}

// awaitStatus repeats a status command, because a member can lag for a moment. It tolerates a test machine with a slow or nearly full disk.
func (e pageEnsemble) awaitStatus(ctx context.Context, command string) {
	servertest.Await(e.t, "the status is ok", func() error {
		err := e.shell(ctx, command)
		if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 1 && strings.Contains(err.Error(), "the disk of ") {
			e.t.Log(err)
			return nil
		}
		return err
	})
}

func (e pageEnsemble) countUpgraded() (n int) {
	for _, m := range e.Members {
		if e.isUpgraded(m) {
			n++
		}
	}
	return n
}

// isUpgraded compares the executables where it can, because this commit has the last release's version until the next one is prepared.
func (e pageEnsemble) isUpgraded(m *servertest.Member) bool {
	if runtime.GOOS != "linux" {
		return strings.Contains(m.Word("envi"), "-troupe-"+server.Version)
	}
	running, err := os.ReadFile(fmt.Sprintf("/proc/%d/exe", m.PID()))
	e.must(err)
	current, err := os.ReadFile(troupeBinary(e.t))
	e.must(err)
	return bytes.Equal(running, current)
}
