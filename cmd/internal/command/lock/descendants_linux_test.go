//go:build full

package lock_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/testinput"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/servertest"
)

// need skips the test unless a script succeeds.
func (f *fixture) need(script string) {
	if out, err := exec.Command("sh", "-c", script).CombinedOutput(); err != nil {
		testinput.Uncached() // Go would repeat the skip after the program has been installed
		f.Skipf("%s: %v: %s", script, err, out)
	}
}

// scatter starts a command whose descendants leave its process group in different ways, and run the prelude. It returns their IDs.
func (f *fixture) scatter(args, prelude string) (p process, watchdog int, pids []int) {
	f.need("timeout 60 setsid bash -c true")
	steps := []string{
		`timeout 600 sh -c "$step" &`,
		`setsid sh -c "$step" &`,
		`(setsid sh -c "$step" &)`,
		`bash -c 'set -m; sh -c "$0" & wait' "$step" &`,
		`(setsid sh -c "$step" &) | { read pid; kill -STOP $pid; echo $pid; }`,
	}
	p = f.script(args, fmt.Sprintf("exec 2>&-; echo $PPID; step='%s echo $$; exec sleep 600'\n%s\nwait", prelude, strings.Join(steps, "\n")))
	watchdog = p.number()
	for range steps {
		pids = append(pids, p.number())
	}
	return p, watchdog, pids
}

func (f *fixture) expectGone(pids ...int) {
	f.Helper()
	for _, pid := range pids {
		if runs(pid) {
			f.Errorf("process %d is still running", pid)
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
	}
}

func (f *fixture) deleteHolder() { f.check(f.conn.Delete(f.ctx, "/l/"+f.participants()[0], -1)) }

const ignoreTerm = `trap "" TERM;`

func TestLostLockStopsAllDescendants(t *testing.T) {
	f := setUp(t, 1)
	for _, toWatchdog := range []syscall.Signal{0, syscall.SIGSTOP} {
		p, watchdog, pids := f.scatter("lock --leave-daemons --grace 50ms /l", ignoreTerm)
		f.check(syscall.Kill(watchdog, toWatchdog))
		f.deleteHolder()
		p.exits(76, "was stopped")
		f.expectGone(pids...)
	}
}

func TestSignalStopsAllDescendantsBeforeTheRelease(t *testing.T) {
	f := setUp(t, 1)
	p, _, pids := f.scatter("lock /l", "")
	p.Signal(syscall.SIGTERM)
	f.lock()
	f.expectGone(pids...)
	p.exits(143, "")
}

func TestKilledWatchdogTakesAllDescendantsWithIt(t *testing.T) {
	f := setUp(t, 1)
	p, watchdog, pids := f.scatter("lock /l", ignoreTerm)
	f.check(syscall.Kill(watchdog, syscall.SIGKILL))
	f.lock()
	f.expectGone(pids...)
	p.exits(125, "watchdog")
}

func TestKilledTroupeTakesAllDescendantsWithIt(t *testing.T) {
	f := setUp(t, 1)
	for args, prelude := range map[string]string{"lock --grace 50ms /l": ignoreTerm, "register /r data": ""} {
		p, _, pids := f.scatter(args, prelude)
		p.Signal(syscall.SIGKILL)
		for _, pid := range pids {
			servertest.Eventually(t, "the descendant exits", func() bool { return !runs(pid) })
		}
	}
}

func TestDescendantThatKeepsForkingIsStopped(t *testing.T) {
	f := setUp(t, 1)
	f.need("setsid true")
	// Each process starts its successor in a new session and exits. The chain also ends with the test's directory.
	p := f.script("lock --grace 50ms /l",
		ignoreTerm+`: >on; export hop='test -e on && setsid sh -c "$hop" &'; sh -c "$hop"; echo started; cat`)
	p.expect("started")
	f.deleteHolder()
	p.exits(76, "was stopped") // also waits until all processes have closed standard error
}

func TestLockIsKeptForADaemonUnlessItIsLeft(t *testing.T) {
	f := setUp(t, 1)
	f.need("setsid true")
	const script = `echo $$; setsid sh -c 'echo $$; exec sleep 600 >&- 2>&-' & exit 4`
	p := f.script("lock -v /l", script)
	command, daemon := p.number(), p.number()
	servertest.Eventually(t, "the command exits", func() bool { return !runs(command) })
	f.script("lock -n /l", "true").exits(75, "")
	p.Signal(syscall.SIGTERM)
	p.exits(4, fmt.Sprintf("(pid %d)", daemon))
	f.expectGone(daemon)

	p = f.script("lock --leave-daemons /l", script)
	_, daemon = p.number(), p.number()
	f.lock()
	f.check(syscall.Kill(daemon, syscall.SIGKILL)) // fails unless it still exists
	p.exits(4, "")
}

func TestInheritedChildIsNotPartOfTheJob(t *testing.T) {
	f := setUp(t, 1)
	p := f.command("sh", "-c", `exec 3<&0; cat <&3 & exec "$TROUPE" lock /l -- sh -c 'echo $PPID; exec sleep 600'`)
	p.Start()
	f.check(syscall.Kill(p.number(), syscall.SIGKILL))
	f.lock()
	p.Type("alive\n")
	p.expect("alive")
	f.check(p.Stdin.Close())
	p.exits(125, "watchdog")
}

func TestProcessOfAnotherUserIsReportedAsRunning(t *testing.T) {
	f := setUp(t, 1)
	f.need("setpriv --bounding-set -kill --inh-caps -kill setpriv --reuid 65534 true")
	p := f.command("setpriv", "--bounding-set", "-kill", "--inh-caps", "-kill", cmdtest.Executable(t), "lock", "--grace", "50ms", "/l", "--",
		"setpriv", "--reuid", "65534", "sh", "-c", "echo $$; exec sleep 600 >&- 2>&-")
	p.Start()
	pid := p.number()
	defer syscall.Kill(pid, syscall.SIGKILL) //nolint:errcheck // only cleans up
	f.deleteHolder()
	if r := p.Wait(); r.Code != 76 || strings.Contains(r.Stderr, "stopped") || !strings.Contains(r.Stderr, fmt.Sprintf("(pid %d)", pid)) {
		t.Errorf("want exit code 76 and a message about process %d, got %v", pid, r)
	}
}

func TestCommandKilledWhileTheWatchdogIsSuspendedCountsAsLost(t *testing.T) {
	f := setUp(t, 1)
	p := f.script("lock --grace 50ms /l", "echo $PPID; exec sleep 600")
	f.check(syscall.Kill(p.number(), syscall.SIGSTOP))
	p.Signal(syscall.SIGWINCH, syscall.SIGCONT) // the watchdog finds these orders first, and then the command's exit
	f.deleteHolder()
	p.exits(76, "lock lost")
}

func TestDaemonThatKeepsTheLockIsReportedWithoutATerminal(t *testing.T) {
	f := setUp(t, 1)
	f.need("setsid true")
	p := f.script("lock /l", "exec 3<&0; setsid cat <&3 & echo $!")
	p.Stderr.Await(f, fmt.Sprintf("(pid %d)", p.number()))
	f.check(p.Stdin.Close())
	p.exits(0, "--leave-daemons")
}

func TestDaemonThatIsLeftIsNeitherListedNorSignaled(t *testing.T) {
	f := setUp(t, 1)
	f.need("setsid true")
	p := f.script("lock -v --leave-daemons /l", startDaemon+"sleep 600 & echo $!")
	p.Stderr.Await(f, fmt.Sprintf("(pid %d)", p.number()))
	p.Signal(syscall.SIGUSR1)
	f.lock()
	f.expectDaemon()
}

func TestRunningDescendantShutsDownItsOwnGroups(t *testing.T) {
	f := setUp(t, 1)
	p := f.script("lock /l", `"$TROUPE" register -v --drain 1h /r data -- sh -c 'echo started; cat; echo finished'; true`)
	p.expect("started")
	p.Signal(syscall.SIGTERM)
	p.Stderr.Await(f, "deleting the node")
	f.script("lock --waitforconnection -n /l", "true").exits(75, "")
	f.check(p.Stdin.Close())
	p.expect("finished")
	p.exits(143, "deleting the node")
}

func TestStoppedRegisterStopsStepsButNotDaemons(t *testing.T) {
	f := setUp(t, 1)
	f.need("timeout 60 setsid true")
	p := f.script("register /l/one data", startDaemon+
		`timeout 600 sh -c 'trap "echo stopped; exit" TERM; echo started; while :; do sleep 0.02; done'; true`)
	p.expect("started")
	p.Signal(syscall.SIGTERM)
	p.expect("stopped")
	servertest.Eventually(t, "the node is deleted", func() bool { return len(f.participants()) == 0 })
	f.expectDaemon()
}

// startDaemon is the start of a script. Its daemon runs until expectDaemon is called or the test's directory is deleted.
const startDaemon = `: >on; (setsid sh -c 'echo; while test -e on; do sleep 0.02; done; : >off' 2>&- &) | read ready; `

func (f *fixture) expectDaemon() {
	f.Helper()
	f.check(os.Remove(filepath.Join(f.dir, "on")))
	servertest.Eventually(f.T, "the daemon responds", func() bool { return os.Remove(filepath.Join(f.dir, "off")) == nil })
}
