package words

import (
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
)

// mntrMember are the gauges that only a member of an ensemble has.
func (env *Environment) mntrMember() fields {
	s, ok := env.member()
	if !ok {
		return nil
	}
	f := fields{
		{"quorum_size", len(s.Members.Voters())},
	}
	if s.State != messages.Leading {
		return f
	}
	followers, guests, observers := s.Synced()
	sizes := proposalSizes(s)
	return append(f, fields{
		{"leader_uptime", env.since(s)},
		{"learners", len(s.Learners)},
		{"synced_followers", followers},
		{"synced_non_voting_followers", guests},
		{"synced_observers", observers},
		{"pending_syncs", s.PendingSyncs},
		{"last_proposal_size", sizes.Last},
		{"min_proposal_size", sizes.Min},
		{"max_proposal_size", sizes.Max},
	}...)
}

// mntrKeeper returns the gauges that ClickHouse Keeper has in addition to ZooKeeper's, or nil without the setting keeper.compatible.
func (env *Environment) mntrKeeper() fields {
	if !env.Keeper.Enabled() {
		return nil
	}
	_, size := env.Store.NewestSnapshot()
	f := fields{{"latest_snapshot_size", size}}
	if s, ok := env.member(); ok && s.State == messages.Leading {
		followers := 0
		for _, l := range s.Learners {
			if !l.Observer {
				followers++
			}
		}
		f = append(f, field{"followers", followers})
	}
	return f
}

// proposalSizes are -1 before the first proposal.
func proposalSizes(s cluster.Status) responseSizes {
	p := s.Proposals
	if p.Count == 0 {
		return responseSizes{Last: -1, Min: -1, Max: -1}
	}
	return responseSizes{Last: p.Last, Min: p.Min, Max: p.Max}
}
