package election

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// A leader elected by a majority of the lost members learns of the recovered ensemble exactly once. An ordinary reconfiguration in a
// later epoch is not mistaken for a recovery.
func TestLostMajorityHearsOfRecovery(t *testing.T) {
	e := looker(t)
	e.Settled(messages.Leading, 1, 4, 0)
	n := notification(2, messages.Leading, 9, 2, 5, 0)
	n.Config = messages.MakeZxid(5, 1)
	if out := e.Notified(n, 1); out.Elsewhere != nil {
		t.Errorf("a usual change of members: %+v", *out.Elsewhere)
	}
	for i, told := range []bool{true, false} {
		recovered := *n
		recovered.Config = messages.MakeZxid(messages.RecoveryEpoch(4), 1)
		if out := e.Notified(&recovered, 2); (out.Elsewhere != nil) != told {
			t.Errorf("notification %d: %+v", i, out.Elsewhere)
		}
	}
}
