package zab

import (
	"errors"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/messages"
)

// learnerStandalone is the state of a learner whose history ends with transactions that it committed standalone. No leader can prove
// that those were never committed, so the learner accepts only a history that continues them, and changes nothing on disk but its
// promise until then.
//
// Until a quorum has those transactions, the leader's log must have the same last transaction, or its tree the same zxid and digest.
// Otherwise the server is excluded. The file "origin" identifies the transactions (persistence/origin.go).
//
// A member whose directory has no such file saves its tree aside before it truncates or installs a snapshot. It may have run standalone
// without leaving a trace, and a refusal would keep every such directory out. This happens at most once, because the file is then written.
type learnerStandalone struct {
	continued bool                   // the leader's history includes this server's last transaction
	roster    *messages.RosterUpdate // held back until the synchronization is complete, because it would make this directory a member's
}

// keepStandalone returns an error if a message of the synchronization may discard standalone transactions, or mix them with another
// history.
func (a *learnerActor) keepStandalone(ctx actor.Context, msg any) error {
	if a.start.Standalone == nil || a.standalone.continued {
		return nil
	}
	conflict, last := "", a.last()
	switch m := msg.(type) {
	case *messages.LeaderInfo:
		if m.Epoch != 0 && m.Epoch < a.start.Accepted {
			conflict = fmt.Sprintf("does not continue them, because this server has already reached epoch %d", a.start.Accepted)
		}
	case *messages.HistoryCheck:
		sum, ok, err := a.env.Store.TxnSum(m.Zxid)
		if err != nil {
			return err
		}
		if a.standalone.continued = ok && sum == m.Sum && m.Zxid == last; m.Sum == 0 || ok && sum != m.Sum {
			conflict = fmt.Sprintf("does not have this server's transaction %v", m.Zxid)
		}
	case *messages.Truncate:
		conflict = fmt.Sprintf("does not have this server's transactions after %v", m.After)
	case *messages.SnapBegin:
		conflict = fmt.Sprintf("would replace them with its snapshot at %v", m.Zxid)
	case *messages.History:
		conflict = fmt.Sprintf("cannot show that it has this server's transaction %v", last)
	}
	if conflict == "" {
		return nil
	}
	conflict = fmt.Sprintf("the leader, server %d, %s", a.leader, conflict)
	ctx.Send(a.peer, &TreeDiffers{Generation: a.generation, Reason: conflict, Standalone: true})
	return errors.New(conflict)
}

// saveRoster asks the peer to store the leader's roster, unless this directory must not be admitted yet.
func (a *learnerActor) saveRoster(ctx actor.Context, m *messages.RosterUpdate) {
	switch {
	case m == nil, a.start.inMemory(): // a directory that lacks the leader's history must not be admitted
	case a.start.Standalone != nil:
		a.standalone.roster = m
	default:
		ctx.Send(a.peer, &SaveRoster{Generation: a.generation, Update: *m})
	}
}

// standaloneContinued ends the restrictions once the leader's history is on this server's disk.
func (a *learnerActor) standaloneContinued(ctx actor.Context) {
	a.start.Standalone = nil
	a.saveRoster(ctx, a.standalone.roster)
	a.standalone = learnerStandalone{}
}
