//go:build full && unix

package lock_test

import (
	"syscall"
	"testing"

	"github.com/troupekeeper/troupe/server/servertest"
)

func TestRegisteredNodeExistsWhenTheCommandStarts(t *testing.T) {
	f := setUp(t, 1)
	p := f.script("register /l/web/one host:80", `"$TROUPE" cli get /l/web/one`)
	p.expect("host:80")
	p.exits(0, "")
}

func TestRegistrationReturnsAfterSessionExpiry(t *testing.T) {
	f := setUp(t, 1)
	p := f.script("register /l/one data "+shortSession, "echo started; cat")
	p.expect("started")
	p.Signal(syscall.SIGSTOP)
	servertest.Eventually(t, "the session expires", func() bool { return len(f.participants()) == 0 })
	p.Signal(syscall.SIGCONT)
	servertest.Eventually(t, "the node returns", func() bool { return len(f.participants()) == 1 })
	p.Type("undisturbed\n")
	p.expect("undisturbed")
	p.Signal(syscall.SIGTERM)
	p.exits(143, "")
	f.expectParticipants(0)
}

func TestKilledRegisterStopsItsCommand(t *testing.T) {
	f := setUp(t, 1)
	p := f.script("register /l/one data", "echo $$; cat")
	group := p.number()
	p.Signal(syscall.SIGKILL)
	servertest.Eventually(t, "the command exits", func() bool { return !runs(-group) })
}

func TestDrainDeletesTheNodeBeforeTheSignal(t *testing.T) {
	f := setUp(t, 1)
	for _, period := range []string{"0", "10ms"} {
		p := f.script("register /l/one data --drain "+period,
			"exec 2>/dev/null; trap 'echo TERM; exec cat' TERM; echo started; while :; do sleep 0.02; done")
		p.expect("started")
		p.Signal(syscall.SIGTERM)
		p.expect("TERM")
		f.expectParticipants(0)
		f.check(p.Stdin.Close())
		p.exits(0, "")
	}
}

func TestDrainEndsWithASecondSignalOrWithTheCommand(t *testing.T) {
	f := setUp(t, 1)
	for code, finish := range map[int]func(process){
		0:   func(p process) { f.check(p.Stdin.Close()) },
		129: func(p process) { p.Signal(syscall.SIGHUP) }, // is forwarded as usual
		143: func(p process) { p.Signal(syscall.SIGTERM) },
	} {
		p := f.script("register --drain 1h /l/one data", "echo started; exec cat")
		p.expect("started")
		p.Signal(syscall.SIGINT)
		servertest.Eventually(t, "the node is deleted", func() bool { return len(f.participants()) == 0 })
		p.Type("still serving\n")
		p.expect("still serving")
		finish(p)
		p.exits(code, "")
	}
}
