package sim

import "github.com/troupekeeper/troupe/cluster/link"

// network returns the network of a new process. Runs that can have DNS faults use the production cache of host names. The other runs
// dial names directly, which saves the steps of the lookups.
func (s *server) network(l *life) link.Network {
	if !s.w.resolves {
		return s.host
	}
	return link.Resolving(s.host, l.process, s.host.Lookup)
}
