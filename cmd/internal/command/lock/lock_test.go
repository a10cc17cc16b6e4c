//go:build full && unix

package lock_test

import (
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestExitCodeIsPassedOnSilently(t *testing.T) {
	f := setUp(t, 1)
	for _, args := range []string{"lock /l", "register /l/node data"} {
		for script, code := range map[string]int{"true": 0, "exit 7": 7, "kill -KILL $$": 137} {
			f.script(args, script).exits(code, "")
			f.expectParticipants(0)
		}
	}
}

func TestInvalidCommandLinesFailWithoutWaitingForTheLock(t *testing.T) {
	f := setUp(t, 1)
	f.lock()
	f.check(os.WriteFile(filepath.Join(f.dir, "plain"), nil, 0o600))
	cmdtest.WriteExecutable(t, filepath.Join(f.dir, "garbage"), []byte("echo no shell runs this"))
	for _, c := range []struct {
		args    string
		code    int
		message string
	}{
		{"lock /l -- no-such-command", 127, "not found"},
		{"lock /l -- ./missing", 127, "no such file"},
		{"lock /l -- ./plain", 126, "permission denied"},
		{"lock /l -- /", 126, "is a directory"},
		{"lock /free -- ./garbage", 126, "#!/bin/sh"},
		{"lock /l true", 2, "PATH -- COMMAND"},
		{"lock /l --", 2, "PATH -- COMMAND"},
		{"register /r -- true", 2, "PATH DATA -- COMMAND"},
		{"lock l -- true", 2, "invalid path"},
		{"lock --try --wait 1s /l -- true", 2, "mutually exclusive"},
		{"lock --shared -x /l -- true", 2, "mutually exclusive"},
		{"lock -s /l -- true", 2, "use --shared"},
		{"lock -s -n /l -- true", 2, "use --shared"},
		{"lock -w 30 /l -- true", 2, "use --wait"},
		{"register --drain -1s /r data -- true", 2, "negative"},
		{"lock -E 256 /l -- true", 2, "0 to 255"},
		{"lock --grace 1h /l -- true", 2, "needs a session timeout of at least 6h"},
		{"lock --context missing /l -- true", 2, "missing"},
	} {
		f.troupe(strings.Fields(c.args)...).exits(c.code, c.message)
	}
}

func TestCommandGetsArgumentsAndFilesUnchanged(t *testing.T) {
	f := setUp(t, 1)
	const argument = "$HOME; * \xff --try"
	p := f.command(cmdtest.Executable(t), "lock", "--auth", "digest:ann:hunter2", "/l", "--", "sh", "-c",
		`printf '%s\n' "$0"; cat; cat <&3; env | grep -c hunter2; echo problem >&2`, argument)
	extra, end, err := os.Pipe()
	f.check(err)
	defer extra.Close()
	p.Cmd.ExtraFiles = []*os.File{extra}
	p.Start()
	p.expect(argument)
	for _, file := range []io.WriteCloser{p.Stdin, end} {
		fmt.Fprintln(file, "input")
		f.check(file.Close())
		p.expect("input")
	}
	p.expect("0")
	p.exits(0, "problem")
}

func TestFencingTokenLiesBetweenThoseOfOtherHolders(t *testing.T) {
	f := setUp(t, 1)
	before := f.lock()
	p := f.command(cmdtest.Executable(t), "lock", "/l", "--", "printenv", "TROUPE_FENCING_TOKEN")
	p.Env("TROUPE_FENCING_TOKEN=0").Start() // as under another lock
	servertest.Eventually(t, "troupe waits", func() bool { return len(f.participants()) == 2 })
	f.check(before.Release(f.ctx))
	if token, after := int64(p.number()), f.lock(); token <= before.Token() || token >= after.Token() {
		t.Errorf("the tokens are %d, %d and %d", before.Token(), token, after.Token())
	}
}

func TestGivingUpLeavesNoNode(t *testing.T) {
	f := setUp(t, 1)
	f.script("lock --waitforconnection --wait 1ms /l", "exit 3").exits(3, "") // a free lock is taken however short the wait
	f.lock()
	for flags, code := range map[string]int{"-xn": 75, "--shared --nonblock": 75, "--wait 0": 75, "--wait 500ms": 75, "--try -E 0": 0} {
		f.script("lock --waitforconnection /l "+flags, "exit 3").exits(code, "")
		f.expectParticipants(1)
	}
	p := f.script("lock /l", "exit 3")
	servertest.Eventually(t, "troupe waits", func() bool { return len(f.participants()) == 2 })
	p.Signal(syscall.SIGINT)
	p.exits(130, "")
	f.expectParticipants(1)
}

func TestSharedHoldersExcludeOnlyExclusiveOnes(t *testing.T) {
	f := setUp(t, 1)
	reader := f.script("lock --shared /l", "echo started; cat")
	reader.expect("started")
	f.script("lock --shared -n /l", "exit 3").exits(3, "")
	f.script("lock -n /l", "exit 3").exits(75, "")
	writer := f.script("lock /l", "exit 4")
	servertest.Eventually(t, "the writer waits", func() bool { return len(f.participants()) == 2 })
	f.check(reader.Stdin.Close())
	writer.exits(4, "")
}

func TestTinyTimeoutDoesNotLimitTheFirstConnection(t *testing.T) {
	f := setUp(t, 1)
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	f.check(err)
	defer silent.Close()
	flags := " --timeout 30 --server " + silent.Addr().String()
	for _, p := range []process{f.script("lock -n /l"+flags, "true"), f.script("register /r data"+flags, "true")} {
		p.exits(125, "no response within 3s")
	}
}

func TestOutageIsNotReportedAsConflict(t *testing.T) {
	f := setUp(t, 1)
	f.ensemble.StopAll()
	f.script("lock --try -E 0 --timeout 200ms /l", "true").exits(125, "no server")
}

func TestWaiterQueuesAgainAfterItsSessionExpired(t *testing.T) {
	f := setUp(t, 1)
	hold, p := f.lock(), f.script("lock /l "+shortSession, "exit 3")
	servertest.Eventually(t, "troupe waits", func() bool { return len(f.participants()) == 2 })
	p.Signal(syscall.SIGSTOP)
	servertest.Eventually(t, "its session expires", func() bool { return len(f.participants()) == 1 })
	p.Signal(syscall.SIGCONT)
	f.check(hold.Release(f.ctx))
	p.exits(3, "")
}

func TestIDAndKazooLayout(t *testing.T) {
	f := setUp(t, 1)
	f.script("lock --kazoo --id ann /l", "echo started; cat").expect("started")
	name := f.participants()[0]
	if data, _, err := f.conn.Get(f.ctx, "/l/"+name); err != nil || string(data) != "ann" || !strings.Contains(name, "__lock__") {
		t.Errorf("the node %s has the data %q, %v", name, data, err)
	}
}

func TestMinHoldKeepsTheLockAfterAFailure(t *testing.T) {
	f := setUp(t, 1)
	f.script("lock --min-hold 50ms /l", "exit 3").exits(3, "")
	p := f.script("lock --min-hold 1h /l", "echo $PPID; exit 3")
	watchdog := p.number()
	servertest.Eventually(t, "the job ends", func() bool { return !runs(watchdog) })
	f.script("lock --waitforconnection --try /l", "true").exits(75, "")
	p.Signal(syscall.SIGTERM)
	p.exits(3, "")
	f.expectParticipants(0)
}

func TestSignalsAreForwardedWhileTheLockIsKept(t *testing.T) {
	f := setUp(t, 1)
	p := f.script("lock --min-hold 1h /l", `for s in HUP USR1 INT; do trap "echo $s" $s; done; trap 'exit 9' TERM
		echo started; while :; do sleep 0.02; done 2>/dev/null`)
	p.expect("started")
	for name, s := range map[string]syscall.Signal{"HUP": syscall.SIGHUP, "USR1": syscall.SIGUSR1, "INT": syscall.SIGINT} {
		p.Signal(s)
		p.expect(name)
		f.expectParticipants(1)
	}
	p.Signal(syscall.SIGTERM)
	p.exits(9, "")
}

func TestLockIsKeptForBackgroundProcesses(t *testing.T) {
	f := setUp(t, 1)
	for _, finish := range []func(process){
		func(p process) { f.check(p.Stdin.Close()) },
		func(p process) { p.Signal(syscall.SIGINT) }, // which background processes of a script ignore
	} {
		p := f.script("lock /l", "exec 3<&0; cat <&3 & echo $$; exit 4")
		pid := p.number()
		servertest.Eventually(t, "the command exits", func() bool { return !runs(pid) })
		f.script("lock --waitforconnection --try /l", "true").exits(75, "")
		finish(p)
		p.exits(4, "")
		f.expectParticipants(0)
	}
}

func TestCompletionOffersPaths(t *testing.T) {
	f := setUp(t, 1)
	f.lock()
	for _, name := range []string{"lock", "register"} {
		servertest.Eventually(t, name+" offers /zookeeper", func() bool { // completion offers nothing if the server responds slowly
			return strings.HasPrefix(f.troupe("__completeNoDesc", name, "/z").Wait().Stdout, "/zookeeper\n")
		})
	}
}
