package status

import (
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature/prefer"
)

// preferUnmatched is the code of the finding that an entry of leader.prefer has no effect.
const preferUnmatched = "prefer_unmatched"

// preferences reports the entries of any member's leader.prefer that match no voter that can lead.
func (a *assessment) preferences() {
	var unmatched []string
	for _, m := range a.Members {
		if m.Facts == nil {
			continue
		}
		for _, entry := range m.Facts.LeaderPrefer {
			if !slices.ContainsFunc(a.members.Members, func(line messages.Member) bool { return a.prefers(entry, line) }) {
				unmatched = append(unmatched, strconv.Quote(entry))
			}
		}
	}
	if len(unmatched) > 0 {
		slices.Sort(unmatched)
		a.find(preferUnmatched, Note, 0, "leader.prefer lists %s, but no voter that can lead has such an id or host name in its own "+
			"server line: correct the key, and restart the members", strings.Join(slices.Compact(unmatched), ", "))
	}
}

// prefers reports whether an entry makes a member a preferred leader. The member's own line decides, which may have a wildcard address.
func (a *assessment) prefers(entry string, line messages.Member) bool {
	machine := ""
	if f := a.answers[line.ID].Facts; f != nil {
		theirs, _ := messages.ParseMembership(f.Membership) // empty if it is invalid
		if own, ok := theirs.Member(line.ID); ok {
			line = own
		}
		machine = f.Host
	}
	return a.rule.MayLead(line.ID) && prefer.Matches(entry, line, machine)
}
