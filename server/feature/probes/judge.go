package probes

import (
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature"
)

// Standing is the state of all members at one moment, as seen by the leader.
type Standing struct {
	Leader  messages.ServerID `json:"leader"` // 0 if standalone
	Members []Member          `json:"members"`
	// NoQuorum means that no quorum is in sync with the leader, which may therefore have been replaced.
	NoQuorum bool `json:"no_quorum,omitempty"`
	// ConditionsChecked is true in a leader's response. Without it, a member of 0.7 queries the members' conditions again.
	ConditionsChecked bool `json:"conditions_checked,omitempty"`
}

// Member is the state of one member.
type Member struct {
	ID         messages.ServerID `json:"id"`
	Role       string            `json:"role"`             // participant or observer
	InStep     bool              `json:"in_step"`          // it responds, its disk works, and it has all transactions from before the check
	SafeToStop bool              `json:"safe_to_stop"`     // writes would continue without it
	Reason     string            `json:"reason,omitempty"` // why it is not safe to stop
	// LinksMissing means that it is not safe to stop only because the other voters lack election links to each other.
	LinksMissing bool `json:"links_missing,omitempty"`
}

// member returns the member with the given id, or nil.
func (s *Standing) member(id messages.ServerID) *Member {
	for i := range s.Members {
		if s.Members[i].ID == id {
			return &s.Members[i]
		}
	}
	return nil
}

// CheckStop returns nil if a member is safe to stop, and otherwise the reason why it is not.
func (s *Standing) CheckStop(id messages.ServerID) error {
	m := s.member(id)
	switch {
	case m == nil && s.NoQuorum:
		return fmt.Errorf("the leader, server %d, cannot reach a quorum, so its member list may be outdated", s.Leader)
	case m == nil:
		return nil // no quorum depends on a server that is not a member
	case !m.SafeToStop:
		return errors.New(m.Reason)
	}
	return nil
}

// Judge decides which members are safe to stop, without I/O. The status s is the leader's, after a heartbeat that it sent at askedUs. A
// voter must have logged the transaction zxid. The map holds the conditions of the members that responded, including the leader.
func Judge(s cluster.Status, askedUs int64, zxid messages.Zxid, conditions map[messages.ServerID]feature.Condition) (*Standing, error) {
	if !leads(s) {
		return nil, errNotLeading
	}
	inSync, _ := followersInSync(s, askedUs, zxid)
	for _, l := range s.Learners { // a voter that does not log proposals cannot be part of a quorum
		if m, _ := s.Members.Member(l.ID); m.Role == messages.Participant && (l.DiskFull || l.Observer) {
			inSync[l.ID] = false
		}
	}
	return judge(s.Members, s.ID, inSync, conditions)
}

// judge applies the ensemble's quorum rule to decide which members are safe to stop.
func judge(m messages.Membership, leader messages.ServerID, inSync map[messages.ServerID]bool,
	conditions map[messages.ServerID]feature.Condition,
) (*Standing, error) {
	rule, err := quorum.RuleOf(m)
	if err != nil {
		return nil, err
	}
	v := Voters{Rule: rule, Leader: leader, InSync: func(id messages.ServerID) bool { return inSync[id] }, Conditions: conditions}
	s := &Standing{Leader: leader, NoQuorum: !rule.Quorum(v.Reliable), ConditionsChecked: true}
	for _, one := range m.Members {
		x := Member{ID: one.ID, Role: one.Role.String(), InStep: v.Reliable(one.ID), SafeToStop: v.Survives(one.ID)}
		stays := v.Remaining(one.ID)
		switch {
		case x.SafeToStop:
		case rule.Quorum(stays):
			pair := v.Unlinked(stays)[0]
			x.LinksMissing, x.Reason = true, fmt.Sprintf("writes would stop without server %d: the other voters could not elect a leader, "+
				"because the election link between %s is down", one.ID, text.Servers(pair[:]))
		default:
			x.Reason = reason(one.ID, v)
		}
		s.Members = append(s.Members, x)
	}
	return s, nil
}

// reason explains why a member is needed and lists the voters that cannot be relied on.
func reason(id messages.ServerID, v Voters) string {
	var left, missing, stalled, unusable, slow []messages.ServerID
	for _, other := range v.Rule.Voters() {
		switch {
		case other == id:
		case v.Remaining(id)(other):
			left = append(left, other)
		case !Working(v.Conditions[other]):
			stalled = append(stalled, other)
		case v.Conditions[other].FilesUnusable:
			unusable = append(unusable, other)
		case v.Reliable(other):
			slow = append(slow, other)
		default:
			missing = append(missing, other)
		}
	}
	s := fmt.Sprintf("writes would stop without server %d: ", id)
	if len(left) == 0 {
		s += "no other voter is in sync"
	} else {
		s += fmt.Sprintf("of %d voters, only %s would be in sync, which is not a quorum", len(v.Rule.Voters()), text.Servers(left))
	}
	if len(missing) > 0 {
		s += "; unreachable or lagging: " + text.Servers(missing)
	}
	if len(slow) > 0 {
		s += "; disk too slow for an election: " + text.Servers(slow)
	}
	if len(unusable) > 0 {
		s += "; inaccessible or damaged files: " + text.Servers(unusable)
	}
	if len(stalled) > 0 {
		s += "; stalled disk: " + text.Servers(stalled)
	}
	return s
}
