package server

import (
	"os"
	"slices"
	"sync/atomic"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature/prefer"
)

// setPreference applies leader.prefer. A server without the key still needs a hold, because another member may be preferred.
func (s *Server) setPreference(o *cluster.Options) {
	own, _ := o.Membership.Member(o.Self.ID) // a server that waits to be added has only its id
	own.ID = o.Self.ID
	if i := slices.IndexFunc(o.Moved, func(m messages.Member) bool { return m.ID == own.ID }); i >= 0 {
		own = o.Moved[i]
	}
	machine, _ := os.Hostname() // empty on failure
	o.Preferred = slices.ContainsFunc(s.config.Ensemble.LeaderPrefer, func(entry string) bool { return prefer.Matches(entry, own, machine) })
	hold := prefer.NewHold(s.members, s.runtime)
	var logged atomic.Bool
	o.KeepsLeadership = func() bool { // the leader calls it only while a transfer is due
		keeps := hold.Active() || s.env.Restores.Busy()
		if !logged.Swap(keeps) && keeps {
			s.log.Info().Str("component", "leader").
				Msg("the transfer to a preferred member is postponed by move-leader, a restore, troupe roll or another client of GET /restart")
		}
		return keeps
	}
	o.CanLead = prefer.NewSuccessors(s.members, s.runtime, s.fitness, s.learnersInSync).CanLead
}

func (s *Server) fitness() (prefer.Fitness, error) {
	free, err := s.o.FS.Free(s.store.Dir().LogDir)
	return prefer.Fitness{Unlinked: s.env.Condition().Unlinked, FreeBytes: free}, err
}

func (s *Server) learnersInSync() (ids []messages.ServerID) {
	for _, learner := range s.board.Status().Learners {
		if learner.Synced {
			ids = append(ids, learner.ID)
		}
	}
	return ids
}
