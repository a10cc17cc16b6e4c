//go:build full && unix

package lock_test

import (
	"syscall"
	"testing"
)

// stubborn is a script that prints its process group, reports SIGTERM, and has a background process. Only SIGKILL stops the two.
const stubborn = `trap '' TERM; sleep 600 & trap 'echo TERM' TERM; echo $$; while :; do wait; done`

func TestGroupIsGoneBeforeTheNextHolder(t *testing.T) {
	for name, s := range map[string]syscall.Signal{"troupe is killed": syscall.SIGKILL, "troupe is stopped": syscall.SIGSTOP} {
		t.Run(name, func(t *testing.T) {
			f := setUp(t, 1)
			p := f.script("lock /l "+shortSession, stubborn)
			group := p.number()
			p.Signal(s)
			f.lock()
			if runs(-group) {
				t.Error("the command runs while another client holds the lock")
			}
			if s == syscall.SIGSTOP {
				p.Signal(syscall.SIGCONT)
				p.exits(76, "lock lost")
			}
		})
	}
}

func TestOutageStopsTheCommandEvenIfItExitsWithZero(t *testing.T) {
	f := setUp(t, 1)
	p := f.script("lock --grace 500ms /l "+shortSession, "trap 'echo TERM; exit 0' TERM; sleep 600 & echo started; wait")
	p.expect("started")
	f.ensemble.StopAll()
	p.expect("TERM")
	p.exits(76, "lock lost")
}

func TestDeletedNodeStopsTheGroup(t *testing.T) {
	f := setUp(t, 1)
	p := f.script("lock --grace 1s /l", stubborn)
	group := p.number()
	f.check(f.conn.Delete(f.ctx, "/l/"+f.participants()[0], -1))
	p.expect("TERM")
	p.exits(76, "deleted")
	if runs(-group) {
		t.Error("troupe has exited before the command")
	}
}

func TestLeaderElectionDoesNotStopTheCommand(t *testing.T) {
	f := setUp(t, 3)
	p := f.script("lock /l", "echo started; cat")
	p.expect("started")
	f.ensemble.Leader().Kill() // Stop would transfer the leadership without an election
	f.ensemble.AwaitServing()
	f.expectParticipants(1)
	f.check(p.Stdin.Close())
	p.exits(0, "")
}

func TestKilledWatchdogTakesTheGroupWithIt(t *testing.T) {
	f := setUp(t, 1)
	p := f.script("lock /l", "trap '' HUP; sleep 600 & trap 'echo HUP' HUP; echo $PPID; while :; do wait; done")
	watchdog := p.number()
	p.Signal(syscall.SIGHUP) // once the watchdog has forwarded a signal, it has also reported the start
	p.expect("HUP")
	f.check(syscall.Kill(watchdog, syscall.SIGKILL))
	p.exits(125, "watchdog") // also waits until all processes have closed standard error
	f.expectParticipants(0)
}
