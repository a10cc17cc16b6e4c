package join

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// maxID is the highest server id that is assigned automatically. The id maxID+1 is incompatible with TTL nodes.
const maxID = messages.MaxServerID - 1

// Situation is the leader's input for deciding on a request.
type Situation struct {
	Members messages.Membership
	Former  messages.Membership          // former members, whose ids are assigned last
	Taken   map[messages.ServerID]bool   // the members from Affected that are running as a process other than the requester
	InStep  func(messages.ServerID) bool // reports whether a server is in sync and acknowledges proposals
	// AutoRemoved is set if this leader removed the requesting server for being unreachable. It is the membership version that the removal
	// produced, or 0 if there was no such removal.
	AutoRemoved messages.Zxid
	// Recovery is the mark of the last recovery from quorum loss, or nil.
	Recovery *messages.RecoveryMark
}

// problem is the reason why a request is rejected. If it is final, retrying will not help.
type problem struct {
	text  string
	final bool
}

func (p problem) Error() string { return p.text }

func finalf(format string, args ...any) error { return problem{fmt.Sprintf(format, args...), true} }
func retryablef(format string, args ...any) error {
	return problem{fmt.Sprintf(format, args...), false}
}

// Affected returns the members that a request would replace: those with its id or its address. They may turn out to be the requesting
// server itself.
func Affected(r Request, m messages.Membership) (list []messages.Member) {
	own, err := messages.ParseMember(r.ID, r.Line)
	if err != nil {
		return nil
	}
	for _, o := range m.Members {
		if r.ID != 0 && o.ID == r.ID || sameAddress(own, o) {
			list = append(list, o)
		}
	}
	return list
}

func sameAddress(a, b messages.Member) bool {
	same := func(x messages.MemberAddress) bool {
		return slices.ContainsFunc(b.Addresses, func(y messages.MemberAddress) bool {
			return strings.EqualFold(x.Host, y.Host) && x.ElectionPort == y.ElectionPort
		})
	}
	return slices.ContainsFunc(a.Addresses, same)
}

// Plan returns the membership change that a request needs, or nil if it needs none. In both cases id is the server's id.
func Plan(r Request, s Situation) (c *messages.MembershipChange, id messages.ServerID, err error) {
	own, err := messages.ParseMember(r.ID, r.Line)
	if err != nil {
		return nil, 0, finalf("%v", err)
	}
	if len(s.Members.Groups) > 0 {
		return nil, 0, finalf("the ensemble uses quorum groups, so servers cannot join automatically: add this server with troupe cli reconfig")
	}
	if _, member := s.Members.Member(r.ID); r.Removed && !member && s.AutoRemoved <= r.Last {
		return nil, 0, finalf("server %d was removed from the ensemble; it will rejoin at its next start", r.ID)
	}
	replaced, err := replacedMember(r, own, s)
	if err != nil {
		return nil, 0, err
	}
	c = &messages.MembershipChange{Expected: int64(s.Members.Version)}
	switch {
	case own.ID == 0 && replaced.ID != 0:
		own.ID = replaced.ID
	case own.ID == 0:
		if own.ID = cmp.Or(idBeforeRecovery(own, s), freeID(s)); own.ID == 0 {
			return nil, 0, finalf("all ids from 1 to %d are taken", maxID)
		}
	case replaced.ID != 0 && replaced.ID != own.ID:
		c.Leaving = fmt.Sprint(replaced.ID)
	}
	present, member := s.Members.Member(own.ID)
	stays := member && sameAddress(own, present)
	switch {
	case r.Standing == Stored && !stays:
		return nil, 0, finalf("this server has data but is not a member of this ensemble: remove the troupe directory in dataDir, and the " +
			"server will receive the ensemble's data")
	case r.Standing == Following && member && !stays:
		return nil, own.ID, retryablef("server %d is at %s, not at %s", own.ID, present.Addresses[0], own.Addresses[0])
	case r.Standing == Empty && r.Voter && replaced.ID != 0 && replaced.Role == messages.Participant:
		// The server replaces a voter and inherits its vote, so the number of voters stays the same even if the server never starts. It
		// abstains until it is in sync. The change is proposed even if the membership stays identical, because committing it proves that this
		// leader has a quorum without the replaced voter's lost disk.
		own.Role = messages.Participant
		c.Joining = fmt.Sprintf("server.%d=%s", own.ID, own)
		return c, own.ID, nil
	case own.Role == messages.Participant && !stays:
		own.Role = messages.Observer // promoted later
	case own.Role == messages.Participant && present.Role == messages.Observer && !s.InStep(own.ID):
		return nil, own.ID, retryablef("server %d is not in sync yet", own.ID)
	case stays && (r.Standing == Stored || r.Standing == Following && own.Role == messages.Observer):
		own.Role = present.Role // it may not know yet that it was promoted
	}
	if member && own.Equal(present) && c.Leaving == "" {
		return nil, own.ID, nil
	}
	c.Joining = fmt.Sprintf("server.%d=%s", own.ID, own)
	return c, own.ID, nil
}

// replacedMember returns the one member whose id or address a request claims. The ID is 0 if there is none.
func replacedMember(r Request, own messages.Member, s Situation) (none messages.Member, err error) {
	list := Affected(r, s.Members)
	for _, o := range list {
		switch {
		case s.Taken[o.ID] && o.ID == r.ID:
			return none, finalf("server %d is already running at %s: choose another id (--myid), or stop that server first", o.ID, o.Addresses[0])
		case s.Taken[o.ID]:
			return none, finalf("%s is the address of server %d, which is running: choose another address (--join-address)", own.Addresses[0], o.ID)
		}
	}
	switch len(list) {
	case 0:
		return none, nil
	case 1:
		return list[0], nil
	}
	return none, finalf("this server's id and address belong to different members, %d and %d, and it can replace only one: correct --myid, "+
		"or remove the member that it should not replace with troupe leave", list[0].ID, list[1].ID)
}

// idBeforeRecovery returns the id of the member at a server's address that the last recovery has removed, or 0 if that id is not free.
func idBeforeRecovery(own messages.Member, s Situation) messages.ServerID {
	for _, m := range removedBy(s.Recovery).Members {
		if _, taken := s.Members.Member(m.ID); !taken && sameAddress(own, m) {
			return m.ID
		}
	}
	return 0
}

// freeID returns the lowest unused id. It prefers ids that were never used, because a removed member may return. After a recovery, a
// survivor with damaged files does so as soon as it has repaired them.
func freeID(s Situation) messages.ServerID {
	returning := removedBy(s.Recovery)
	returning.Members = slices.DeleteFunc(returning.Members, func(m messages.Member) bool { return !s.Recovery.Survived(m.ID) })
	for _, lists := range [][]messages.Membership{{s.Members, s.Former, returning}, {s.Members}} {
		for id := messages.ServerID(1); id <= maxID; id++ {
			has := func(m messages.Membership) bool { _, found := m.Member(id); return found }
			if !slices.ContainsFunc(lists, has) {
				return id
			}
		}
	}
	return 0
}

// removedBy returns the members that a recovery has removed. The mark may be nil.
func removedBy(mark *messages.RecoveryMark) (m messages.Membership) {
	if mark != nil {
		m, _ = messages.ParseMembership(strings.Join(mark.Lost, "\n")) // they were lines of one valid membership
	}
	return m
}

// Lost returns a member to remove because it has been unreachable for too long, or 0 if there is none. The away map holds how long each
// member has been unreachable, and limit is the threshold in the same unit. No member is removed unless a majority of the current
// voters is in sync.
//
// A voter is removed only if that leads to a smaller quorum. For example, removing one of three voters gains nothing, because a quorum
// still needs both of the other two. The removal would even do harm: if the removed voter came back while another voter was down, it
// could no longer restore the quorum.
func Lost(m messages.Membership, inStep func(messages.ServerID) bool, away map[messages.ServerID]int64, limit int64) messages.ServerID {
	voters := m.Voters()
	n := 0
	var lost []messages.ServerID
	for _, id := range voters {
		if inStep(id) {
			n++
		} else if away[id] >= limit {
			lost = append(lost, id)
		}
	}
	if len(m.Groups) > 0 || limit <= 0 || 2*n <= len(voters) {
		return 0
	}
	for _, id := range m.Observers() {
		if !inStep(id) && away[id] >= limit {
			return id
		}
	}
	if len(lost) > 1 || len(lost) == 1 && len(voters)%2 == 0 {
		return lost[0]
	}
	return 0
}

// minVoters returns the minimum number of voters that automatic removal must leave.
func minVoters(bootstrapExpect int) int { return max(bootstrapExpect, 3) }

// lostAboveFloor is like Lost, but also respects minVoters. With an odd number of voters, the quorum becomes smaller only after two
// removals, so a voter is removed only if minVoters allows both.
func lostAboveFloor(m messages.Membership, inSync func(messages.ServerID) bool, away map[messages.ServerID]int64, limit int64,
	bootstrapExpect int,
) messages.ServerID {
	gone, voters := Lost(m, inSync, away, limit), m.Voters()
	if left := len(voters) - 1 - len(voters)%2; slices.Contains(voters, gone) && left < minVoters(bootstrapExpect) {
		return 0
	}
	return gone
}

// PlanLeave returns the change that a departure needs, or nil if it needs none. It removes only d.ID, and only if a quorum of the
// remaining voters is healthy. A server that is merely stopping is removed only if the others would otherwise lose their quorum and at
// least max(3, bootstrapExpect) voters remain. A member that is neither healthy nor absent is catching up. If such a member prevents
// the removal, the error is retryable.
func PlanLeave(d Departure, m messages.Membership, healthy, absent func(messages.ServerID) bool, bootstrapExpect int,
) (*messages.MembershipChange, error) {
	who, member := m.Member(d.ID)
	voters := m.Voters()
	others := slices.DeleteFunc(slices.Clone(voters), func(id messages.ServerID) bool { return id == d.ID })
	unhealthy := slices.DeleteFunc(slices.Clone(others), healthy)
	n := len(others) - len(unhealthy)
	votes := len(others) < len(voters)
	switch {
	case !d.Always && (!votes || len(m.Groups) > 0 || 2*n > len(voters) || len(others) < minVoters(bootstrapExpect)):
		return nil, nil
	case !member:
		return nil, notMember(d.ID)
	case d.Address != "" && d.Address != electionAddress(who):
		return nil, finalf("server %d has moved from %s to %s and was not removed", d.ID, d.Address, electionAddress(who))
	case len(m.Groups) > 0:
		return nil, finalf("the ensemble uses quorum groups: remove server %d with troupe cli reconfig", d.ID)
	case len(others) == 0:
		return nil, finalf("server %d is the only voter and cannot be removed", d.ID)
	case 2*n > len(others):
		return &messages.MembershipChange{Leaving: fmt.Sprint(d.ID), Expected: int64(m.Version)}, nil
	}
	return nil, problem{
		text: fmt.Sprintf("server %d was not removed because no healthy quorum would remain: the remaining voters would be %v, of which %v are "+
			"unreachable or not in sync; start or remove those first", d.ID, others, unhealthy),
		final: !slices.ContainsFunc(unhealthy, func(id messages.ServerID) bool { return !absent(id) }),
	}
}
