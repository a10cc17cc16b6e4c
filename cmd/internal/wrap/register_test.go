//go:build unix

package wrap_test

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
