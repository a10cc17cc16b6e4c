package zab

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// A recovered ensemble of servers 1 and 2 admits servers that are known to have its data or no data, and rejects servers that may have
// different data.
func TestWhoFollowsAfterRecovery(t *testing.T) {
	const epoch = 2 * messages.RecoveryGap
	last := messages.MakeZxid(5, 90)
	mark := &messages.RecoveryMark{Epoch: epoch, Server: 1, LastEpoch: 5, LastZxid: last, Survivors: []int{1, 2}}
	for _, c := range []struct {
		name              string
		server            messages.ServerID
		accepted, current uint32
		last              messages.Zxid
		follows           bool
	}{
		{"survivor", 2, 5, 5, messages.MakeZxid(5, 80), true},
		{"survivor with the end of an older leader's log", 2, 6, 4, messages.MakeZxid(4, 99), true},
		{"uncompared survivor with a longer history", 2, 5, 5, last + 1, false},
		{"survivor that has found the lost majority since", 2, 7, 7, messages.MakeZxid(5, 90), false},
		{"lost server", 3, 5, 5, messages.MakeZxid(5, 10), false},
		{"lost server with an empty directory", 3, 0, 0, 0, true},
		{"the same, which was stopped while it copied", 3, epoch + 1, 5, messages.MakeZxid(5, 50), true},
		{"the same, later", 3, epoch + 1, epoch + 1, messages.MakeZxid(epoch+1, 3), true},
		{"lost server that a leader of an earlier release has let in", 3, epoch + 1, 5, last + 7, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			rules := []quorum.Rule{quorum.NewMajority([]messages.ServerID{1})}
			r := newTermOf(t, LeaderMembers{Rules: rules, Recovery: mark}, epoch+1, epoch+1, messages.MakeZxid(epoch+1, 9))
			r.saved(persistence.AcceptedEpochFile)
			r.saved(persistence.CurrentEpochFile)
			r.l.Flush()
			r.info(c.server, c.accepted)
			r.promise(c.server, c.current, c.last)
			said := r.said()
			if follows := strings.Contains(said, "BeginSync"); follows != c.follows || strings.Contains(said, "DropLearner") == follows {
				t.Errorf("the leader said\n%s", said)
			}
		})
	}
}
