package recovery

import (
	"fmt"
	"math"
	"slices"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// Separate recoveries cannot coordinate, but must not choose the same epoch. Epochs are therefore divided into generations, and each
// recovery moves to the next generation. Within a generation, each server id has its own range of epochs. The current time selects the
// starting epoch from the first half of that range. Two recoveries from copies of the same data directory thus start at different epochs,
// unless their times in milliseconds are equal modulo timeSlots. The second half of the range leaves room for 8192 elections before the
// next server's range starts. The probability that two such recoveries get the same epoch is 1 in 1021.
const (
	epochsPerServer     = 1 << 14
	epochsPerGeneration = (messages.MaxServerID + 1) * epochsPerServer
	timeSlots           = 1021 // a prime, so that times that differ by a round interval get different slots
	epochsPerSlot       = 8
)

// firstEpoch returns the starting epoch for a recovery from the given server's data. highest is the highest epoch that the survivors
// know. ok is false if the epochs are exhausted. That happens after about 500 recoveries, because clients treat a zxid as a signed
// number and its top bit must stay 0.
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
	o = &persistence.RecoveryOrder{AcceptedLoss: d.acceptedLoss, Mark: messages.RecoveryMark{
		Epoch: epoch, TimeMs: nowMs, Server: int(d.best.ID), LastEpoch: d.best.Current, LastZxid: d.best.Last, Lost: []string{},
		Earlier: d.best.Mark.Forks(),
	}}
	for _, m := range d.members.With(own).Members {
		s := d.state(m.ID)
		if d.stays(s) {
			o.Members.Members = append(o.Members.Members, d.reachable(m))
		} else {
			o.Mark.Lost = append(o.Mark.Lost, lineOf(d.reachable(m)))
		}
		// The leader accepts a survivor with its old data, and adds a lost member back once it is in sync. A server without any promise is
		// accepted anyway.
		if d.stays(s) || d.rejoins(m.ID) && (s.Accepted != 0 || s.Excluded == cluster.ExcludedReplaced) {
			o.Mark.Survivors = append(o.Mark.Survivors, int(m.ID))
		}
	}
	o.Members.Version = messages.MakeZxid(epoch, 1)
	o.Mark.GivenUp = d.givenUp(o.Mark.Lost, own)
	return o, ""
}

// highestEpoch returns the highest known epoch. It also considers servers that will not remain members, so that the recovered ensemble
// never reuses a zxid that they are known to have.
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

// givenUp returns the server lines of the members that the recovery abandons. A second leader could later appear at their addresses.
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

// givenUpBy returns the server lines of the members that a recovery mark records as abandoned. A stored mark may lack GivenUp.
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
	return slices.ContainsFunc(m.Addresses, messages.MemberAddress.Wildcard)
}

func wildcard(host string) bool { return messages.MemberAddress{Host: host}.Wildcard() }
