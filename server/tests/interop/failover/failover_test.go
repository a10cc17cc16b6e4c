// Package failover tests that locks on a follower see no state change when the leader fails. The script suite provides the binary and the
// clients; without them the tests are skipped.
package failover

import (
	"fmt"
	"net"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tool/freeport"
)

// patientTimeout is a session timeout that keeps a loaded machine from causing a disconnect.
const patientTimeout = 30 * time.Second

func TestLocksOutlastAKilledLeader(t *testing.T) {
	testLocks(t, 10, patientTimeout, false, func(leader *servertest.Member) (reboot func()) {
		leader.Kill()
		return leader.Restart
	})
}

func TestLocksOutlastAFrozenLeader(t *testing.T) {
	failures, timeout := silences()
	testLocks(t, failures, timeout, false, (*servertest.Member).Freeze)
}

func TestLocksOutlastALeaderThatIsCutOff(t *testing.T) {
	failures, timeout := silences()
	testLocks(t, failures, timeout, true, (*servertest.Member).CutOff)
}

// silences returns the number of silent failures and the session timeout. Only the full form depends on the machine's speed.
func silences() (int, time.Duration) {
	if os.Getenv("INTEROP_BOUNDED") == "1" {
		return 1, patientTimeout
	}
	return 5, 10 * time.Second
}

// A scene is an ensemble whose clients know only the first member, which never fails.
type scene struct {
	*testing.T
	e         *servertest.Ensemble
	member    *servertest.Member
	plaintext string // the member's address for clients without TLS
	timeout   time.Duration
}

func newScene(t *testing.T, timeout time.Duration, networkFaults bool) *scene {
	if os.Getenv("INTEROP_CLASSPATH") == "" {
		t.Skip("run these tests with server/tests/interop/run --suite failover")
	}
	s := &scene{T: t, timeout: timeout}
	ports, release, err := freeport.Reserve(1)
	s.must(err)
	t.Cleanup(release)
	port := strconv.Itoa(ports[0])
	s.e = servertest.New(t, servertest.Options{
		Voters: 3, Profile: servertest.Production, Program: servertest.TroupeAt(os.Getenv("INTEROP_BINARY")), Faults: networkFaults,
		InitFlags: []string{"--plaintext-clients", "--plaintext-port", port, "--anonymous-clients", "--open-root"},
	})
	if err := s.e.SeparateHosts(); networkFaults && err != nil {
		t.Skipf("this test needs a separate host for each server: %v", err)
	}
	s.member = s.e.StartAll().Members[0]
	s.plaintext = net.JoinHostPort(s.member.IP(), port)
	return s
}

func (s *scene) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// otherLeader returns the leader, after a transfer of leadership if the clients' member leads.
func (s *scene) otherLeader() *servertest.Member {
	s.e.AwaitServing()
	s.e.AwaitLinks()
	if s.e.Leader() == s.member {
		_, err := s.e.Run("cli", "--server", s.member.Address(), "move-leader", "3")
		s.must(err)
		s.member.AwaitMode("follower")
		s.e.AwaitServing()
	}
	return s.e.Leader()
}

func testLocks(t *testing.T, failures int, timeout time.Duration, networkFaults bool, fail func(*servertest.Member) (reboot func())) {
	s := newScene(t, timeout, networkFaults)
	holders := []holder{s.curatorLatch(), s.kazooLock(), s.cClient(), s.troupeLock(), s.goElection()}
	for i := 1; i <= failures; i++ {
		reboot := fail(s.otherLeader())
		s.e.AwaitServing()
		reboot()
		for _, h := range holders {
			h.check(fmt.Sprint("after failure ", i))
		}
		if t.Failed() {
			return
		}
	}
	for _, h := range holders { // the waiting clients have set their watches before the first failure
		h.release()
	}
}
