package cluster

import (
	"fmt"

	"github.com/troupekeeper/troupe/cluster/internal/roster"
	"github.com/troupekeeper/troupe/persistence"
)

// A server that has run standalone may hold the only copy of acknowledged writes. Until a quorum has those transactions, its learner
// follows only a leader that continues them (zab/actor_learner_standalone.go), and its leader makes sure that they replace no committed
// transaction (zab/leader_bootstrap.go). If either fails, the server is excluded and its data stays unchanged.

// readOrigin records whether the history on disk ends with standalone transactions.
func (a *peerActor) readOrigin(disk *persistence.Recovered) (err error) {
	id := &a.identity
	if id.standalone, err = a.m.Store.Standalone(disk); id.standalone == nil {
		id.forked = "" // a recovery has made them the ensemble's history
	}
	return err
}

// replicated records that a quorum has this server's history.
func (a *peerActor) replicated() {
	a.identity.standalone = nil
	if err := a.m.Store.Replicated(); err != nil {
		a.identityNotStored(err)
	}
}

// standaloneReason returns the reason and the remedy for a server whose standalone transactions conflict with the ensemble's history.
func (a *peerActor) standaloneReason(conflict string) string {
	return fmt.Sprintf("server %d has transactions that it committed as a standalone server, and the ensemble may not have them: %s. "+
		"Its data is unchanged. To continue with the ensemble's data, stop this server, %s, and start it again. To continue with this "+
		"server's data instead, stop all members; on each other member, %s and create an empty file named initialize in dataDir; then "+
		"start this server first, as a voter", a.m.Self.ID, conflict, roster.ResetRemedy, roster.ResetRemedy)
}
