package prefer

import (
	"os"
	"slices"
	"sync/atomic"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
)

// Configure applies leader.prefer to a member's options. A server without the key still needs a hold, because another member may be
// preferred. busy reports whether a change of leader would abort a restore.
func Configure(env *feature.Env, o *cluster.Options, busy func() bool) {
	own, _ := o.Membership.Member(o.Self.ID) // a server that waits to be added has only its id
	own.ID = o.Self.ID
	if i := slices.IndexFunc(o.Moved, func(m messages.Member) bool { return m.ID == own.ID }); i >= 0 {
		own = o.Moved[i]
	}
	machine, _ := os.Hostname() // empty on failure
	o.Preferred = slices.ContainsFunc(env.Config.Ensemble.LeaderPrefer, func(entry string) bool { return Matches(entry, own, machine) })
	hold := NewHold(env.Members, env.Runtime)
	var logged atomic.Bool
	o.KeepsLeadership = func() bool { // the leader calls it only while a transfer is due
		keeps := hold.Active() || busy()
		if !logged.Swap(keeps) && keeps {
			env.Runtime.Log.Info().Str("component", "leader").
				Msg("the transfer to a preferred member is postponed by move-leader, a restore, troupe roll or another client of GET /restart")
		}
		return keeps
	}
	fitness := func() (Fitness, error) {
		free, err := env.FS.Free(env.Store.Dir().LogDir)
		return Fitness{Unlinked: env.Condition().Unlinked, FreeBytes: free}, err
	}
	inSync := func() (ids []messages.ServerID) {
		for _, learner := range env.Board.Status().Learners {
			if learner.Synced {
				ids = append(ids, learner.ID)
			}
		}
		return ids
	}
	o.CanLead = NewSuccessors(env.Members, env.Runtime, fitness, inSync).CanLead
}
