package recovery

import (
	"fmt"
	"math"
	"net/netip"
	"slices"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// Servers that are recovered separately cannot coordinate, so each server id has its own range of epochs in every generation. The
// current time selects a position in the first half of the range. That separates two recoveries from copies of the same data directory,
// unless their times are equal modulo timeSlots. The second half leaves room for 8192 elections before the next range starts.
const (
	epochsPerServer     = 1 << 14
	epochsPerGeneration = (messages.MaxServerID + 1) * epochsPerServer
	timeSlots           = 1021 // prime, so that round intervals give different slots
	epochsPerSlot       = 8
)

// firstEpoch returns the epoch for a recovery with a server's data, given the highest epoch that the survivors know. ok is false if the
// epochs are exhausted, which happens after about 500 recoveries because clients treat a zxid as a signed number.
func firstEpoch(highest uint32, server messages.ServerID, nowMs int64) (epoch uint32, ok bool) {
	if highest > math.MaxInt32-2*epochsPerGeneration {
		return 0, false
	}
	generation := messages.RecoveryEpoch(highest)/epochsPerGeneration + 1
	return generation*epochsPerGeneration + uint32(server)*epochsPerServer + uint32(uint64(nowMs)%timeSlots)*epochsPerSlot, true
}

// maxGivenUp limits the number of server lines of abandoned members that a recovery mark keeps.
const maxGivenUp = messages.MaxServerID

// order returns the recovery order for the server with the newest data, or the reason why there is none.
func (d *decision) order(nowMs int64) (o *persistence.RecoveryOrder, obstacle string) {
	epoch, ok := firstEpoch(d.highestEpoch(), d.best.ID, nowMs)
	if !ok {
		return nil, "The ensemble has exhausted its epochs: copy its nodes into a new ensemble"
	}
	own, ok := d.bestLine()
	if !ok {
		return nil, fmt.Sprintf("Server %d has the newest data, but is no longer a member and its address is unknown: stop it, add its "+
			"server.%[1]d line to its zoo.cfg, and run troupe recover with that file", d.best.ID)
	}
	o = &persistence.RecoveryOrder{Mark: messages.RecoveryMark{
		Epoch: epoch, TimeMs: nowMs, Server: int(d.best.ID), LastEpoch: d.best.Current, LastZxid: d.best.Last, Lost: []string{},
		Earlier: d.best.Mark.Forks(),
	}}
	for _, m := range d.members.With(own).Members {
		if s := d.state(m.ID); s != d.best && (!d.survives(s) || s.Excluded != "") {
			o.Mark.Lost = append(o.Mark.Lost, lineOf(m))
			continue
		}
		o.Members.Members = append(o.Members.Members, d.reachable(m))
		o.Mark.Survivors = append(o.Mark.Survivors, int(m.ID))
	}
	o.Members.Version = messages.MakeZxid(epoch, 1)
	o.Mark.GivenUp = d.givenUp(o.Mark.Lost, own)
	return o, ""
}

// highestEpoch returns the highest known epoch. It includes servers that will not stay, so that none of their known zxids is issued
// again.
func (d *decision) highestEpoch() uint32 {
	highest := d.members.Version.Epoch()
	for i := range d.states {
		s := &d.states[i]
		highest = max(highest, s.Accepted, s.Current, s.Last.Epoch(), s.Ordered)
	}
	return highest
}

// bestLine returns the server line of the server with the newest data. That server becomes a voter even if it was an observer or no
// longer a member.
func (d *decision) bestLine() (m messages.Member, ok bool) {
	m, ok = d.members.Member(d.best.ID)
	if own, known := parseLine(d.best.Line); known && (!ok || d.best.Excluded == cluster.ExcludedReplaced) {
		m, ok = own, true
	}
	m.Role = messages.Participant
	return m, ok
}

// givenUp returns the server lines of abandoned addresses, where a second leader could appear.
func (d *decision) givenUp(lost []string, own messages.Member) (lines []string) {
	all := slices.Clone(lost)
	if listed, ok := d.members.Member(own.ID); ok && !slices.Equal(listed.Addresses, own.Addresses) {
		all = append(all, lineOf(listed))
	}
	for _, line := range append(all, givenUpBy(d.best.Mark)...) {
		if len(lines) < maxGivenUp && !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	return lines
}

// givenUpBy returns the server lines of the members that a mark records as abandoned. Marks from the previous release have only Lost.
func givenUpBy(mark *messages.RecoveryMark) []string {
	if mark == nil {
		return nil
	}
	return slices.Concat(mark.GivenUp, mark.Lost)
}

// reachable returns a member with addresses that other servers can use. A server's own configuration may list it as 0.0.0.0.
func (d *decision) reachable(m messages.Member) messages.Member {
	for i := range d.states {
		if !unspecified(m) {
			break
		}
		if other, err := messages.ParseMembership(d.states[i].Members); err == nil && !d.otherEnsemble(&d.states[i]) {
			if line, ok := other.Member(m.ID); ok && !unspecified(line) {
				m.Addresses = line.Addresses
			}
		}
	}
	return m
}

func unspecified(m messages.Member) bool {
	return slices.ContainsFunc(m.Addresses, func(a messages.MemberAddress) bool { return wildcard(a.Host) })
}

func wildcard(host string) bool {
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.IsUnspecified()
}
