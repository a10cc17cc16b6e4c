//go:build unix

package wrap_test

import (
	"fmt"
	"syscall"
	"testing"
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
	p.signal(syscall.SIGSTOP)
	f.await("the session expires", func() bool { return len(f.participants()) == 0 })
	p.signal(syscall.SIGCONT)
	f.await("the node returns", func() bool { return len(f.participants()) == 1 })
	fmt.Fprintln(p.stdin, "undisturbed")
	p.expect("undisturbed")
	p.signal(syscall.SIGTERM)
	p.exits(143, "")
	f.expectParticipants(0)
}

func TestKilledRegisterStopsItsCommand(t *testing.T) {
	f := setUp(t, 1)
	p := f.script("register /l/one data", "echo $$; cat")
	group := p.number()
	p.signal(syscall.SIGKILL)
	f.await("the command exits", func() bool { return !runs(-group) })
}
