package quorum

import (
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// Rule says which sets of servers may decide. Any two quorums of a rule have a server in common. Rules are frozen.
type Rule interface {
	// Voters are the servers that take part in decisions, in ascending order. It must not be changed.
	Voters() []messages.ServerID
	// Votes tells whether a server is a voter.
	Votes(id messages.ServerID) bool
	// MayLead tells whether a server is a voter whose vote has weight. No other is ever elected.
	MayLead(id messages.ServerID) bool
	// Quorum tells whether the voters for which has is true are enough. It asks about voters only.
	Quorum(has func(messages.ServerID) bool) bool
}

// RuleOf is the quorum rule of a membership: by groups where it has some, else by majority of its participants.
func RuleOf(m messages.Membership) (Rule, error) {
	if len(m.Groups) == 0 {
		return NewMajority(m.Voters()), nil
	}
	var groups [][]messages.ServerID
	weights := map[messages.ServerID]int{}
	for _, g := range m.Groups {
		groups = append(groups, g.Members)
	}
	for _, id := range m.Voters() {
		weights[id] = m.Weight(id)
	}
	return NewHierarchical(groups, weights)
}

// FirstVersion is the version that an ensemble's first transaction gives to the original list of members.
const FirstVersion messages.Zxid = 1<<32 | 1

// Same reports whether two memberships have the same voters, groups and weights.
func Same(a, b messages.Membership) bool { return Describe(a) == Describe(b) }

// Describe returns one line with the voters, groups and weights of a membership.
func Describe(m messages.Membership) string {
	var words []string
	for _, id := range m.Voters() {
		words = append(words, strconv.Itoa(int(id)))
	}
	m.Members = nil
	return strings.Join(append(words, strings.Fields(m.Lines())...), " ")
}
