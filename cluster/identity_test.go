package cluster

import (
	"math/rand/v2"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// A survivor learns the recovered membership from a vote. It may lead only when it also has the recovered history.
func TestSurvivorLeadsOnlyWithTheRecovery(t *testing.T) {
	recovered := messages.RecoveryEpoch(5)
	members := messages.Membership{Version: messages.MakeZxid(recovered, 1), Members: []messages.Member{{ID: 1}, {ID: 2}, {ID: 3}}}
	rt := &engine.Runtime{World: engine.World{Clock: actortest.NewClock(), Random: rand.NewChaCha8([32]byte{})}}
	for current, mayLead := range map[uint32]bool{5: false, recovered + 1: true} {
		o := Options{Self: link.Identity{ID: 2}, Actors: &stage.Options{}}
		a := &peerActor{m: &member{Options: o, rt: rt}, epochs: epochs{current, current}}
		a.members, _ = NewMembershipView(2, members, persistence.Memberships{}, false)
		a.identity.Member = true
		if _, err := a.leaderIdentity(0); (err == nil) != mayLead {
			t.Errorf("with the history of epoch %d: %v", current, err)
		}
	}
}
