package peer

import (
	"testing"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/persistence"
)

func TestChoose(t *testing.T) {
	const (
		one       = foundingList
		three     = one + " server.2=b:1:2 server.3=c:1:2"
		five      = three + " server.4=d:1:2 server.5=e:1:2"
		moved     = "server.1=x:1:2 server.2=y:1:2 server.3=z:1:2"
		first     = " version=100000001"
		restated  = " version=500000001"
		changed   = " version=100000009"
		recovered = " version=40000100000001"
	)
	stored := func(configured, current string, listed ...string) *persistence.Memberships {
		return &persistence.Memberships{Configured: membershipOfLines(t, configured), Current: membershipOfLines(t, current), Listed: listed}
	}
	onlyEdited := stored(five, five+restated, "1 2 3", "1 2 3 4 5")
	onlyEdited.Unchanged = onlyEdited.Current.Version
	proposed := stored(three, three+first, "1 2 3")
	proposed.Proposed = membershipOfLines(t, five+changed)

	for _, c := range []struct {
		name       string
		stored     *persistence.Memberships
		configured string
		// the outcomes with and without reconfigEnabled
		enabled, disabled choice
	}{
		{"new directory", nil, three, nothingStored, nothingStored},
		{"same list", stored(three, three+first, "1 2 3"), three, unchangedList, staticList},
		{"more members", stored(three, three+first, "1 2 3"), five, editedList, staticList},
		{"fewer members", stored(three, three+first, "1 2 3"), one, editedList, staticList},
		{"back to a list that only edits have replaced", onlyEdited, three, outdatedList, staticList},
		{"the original list after a reconfiguration", stored(three, five+changed, "1 2 3"), three, outdatedList, outdatedList},
		{"the original list during a reconfiguration", proposed, three, outdatedList, outdatedList},
		{"an old list instead of the dynamic file", stored(three+changed, three+changed, "1", "1 2 3"), one, outdatedList, outdatedList},
		{"an old dynamic file", stored(three+changed, three+changed, "1", "1 2 3"), one + first, outdatedList, outdatedList},
		{"the edited newest dynamic file", stored(three+changed, three+changed, "1", "1 2 3"), one + changed, editedList, staticList},
		{"a new list after a reconfiguration", stored(three+changed, three+changed, "1", "1 2 3"), five, editedList, staticList},
		{"an old quorum with only new addresses", stored(five+changed, five+changed, "1 2 3", "1 2 3 4 5"), moved, editedList, staticList},
		{"the list from before a recovery", stored(three, one+recovered, "1 2 3"), three, outdatedList, outdatedList},
		{"a new list after a recovery", stored(three, one+recovered, "1 2 3"), five, editedList, editedList},
		{"0.4, never reconfigured", stored(three+first, three+first), five, editedList, nothingStored},
		{"0.4, reconfigured", stored(three+changed, three+changed), one, outdatedList, nothingStored},
		{"an unknown record", stored(three+changed, three+changed, quorum.Unknown), five, outdatedList, outdatedList},
	} {
		for reconfig, want := range map[bool]choice{true: c.enabled, false: c.disabled} {
			var kept persistence.Memberships
			if c.stored != nil {
				kept = *c.stored
			}
			config := &Config{Self: 1, Reconfig: reconfig, Membership: membershipOfLines(t, c.configured)}
			got, view := choose(config, kept, c.stored != nil)
			members := config.Membership
			if want == unchangedList || want == outdatedList {
				members = kept.Current
			}
			if got != want || quorum.Describe(view.Current()) != quorum.Describe(members) {
				t.Errorf("%s, reconfigEnabled=%t: outcome %d with %v, want %d with %v", c.name, reconfig, got, view.Current(), want, members)
			}
		}
	}
}
