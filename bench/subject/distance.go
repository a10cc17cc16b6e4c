//go:build unix

package subject

import (
	"slices"
	"time"

	"github.com/troupekeeper/troupe/server/tool/freeport"
)

// delayLinks puts a relay in front of each member's quorum port and election port, until the servers are stopped.
func (s *Servers) delayLinks(roundTrip time.Duration) error {
	ports, release, err := freeport.Reserve(2 * len(s.Members))
	if err != nil {
		return err
	}
	s.releases = append(s.releases, release)
	s.relayed = slices.Clone(s.Members)
	for i := range s.relayed {
		for j, port := range []*int{&s.relayed[i].QuorumPort, &s.relayed[i].ElectionPort} {
			relay := ports[2*i+j]
			stop, err := StartRelay(loopback(relay), loopback(*port), roundTrip)
			if err != nil {
				return err
			}
			s.releases = append(s.releases, stop)
			*port = relay
		}
	}
	return nil
}

// membersOf returns the list for one member's configuration: its own ports, and the relays of the others. Without reconfigEnabled, both
// Troupe and ZooKeeper keep using their own lists.
func (s *Servers) membersOf(i int) []Member {
	if s.relayed == nil {
		return s.Members
	}
	members := slices.Clone(s.relayed)
	members[i] = s.Members[i]
	return members
}
