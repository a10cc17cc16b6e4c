package prep

import (
	"slices"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// When an ensemble has lost its quorum and is recovered with `troupe recover`, the lost servers are removed from the membership. If a
// lost server returns with an empty data directory, it copies the ensemble's data, and the leader adds it back as a member. This is
// possible because no other server has taken its place in the membership.

// readmission is prep's state for readmitting lost members.
type readmission struct {
	mark *messages.RecoveryMark // the recovery mark as stored in the tree
	lost []lostMember           // servers listed in the mark that are not members
	next int64                  // when a rejected reconfiguration may be retried, in Unix milliseconds
}

type lostMember struct {
	line string // the server's server.N line in the recovery mark
	messages.Member
}

// readmitBackoff is the delay before a rejected readmission is retried, in milliseconds. Without the delay, every batch of writes would
// trigger a retry.
const readmitBackoff = 10_000

// findLost reads from the recovery mark which members were lost.
func (a *prepActor) findLost() {
	if a.env.Role != stage.RoleLeader {
		return
	}
	r := &a.readmission
	a.read(func(t *tree.Tree) {
		if n, ok := t.LookupString(messages.RecoveryPath); ok {
			r.mark, _ = messages.ParseRecoveryMark(n.Data()) // the peer actor has already reported the error if the mark is unreadable
		}
	})
	if r.mark == nil {
		return
	}
	for _, line := range r.mark.Lost {
		if m, err := messages.ParseMembership(line); err == nil && len(m.Members) == 1 {
			r.lost = append(r.lost, lostMember{line, m.Members[0]})
		}
	}
}

// readmit handles one lost server per call. If the server is following the leader again, it is added back to the membership. If it is
// already a member again, it is removed from the recovery mark.
func (a *prepActor) readmit() {
	r, e := &a.readmission, a.core.ensemble
	if len(r.lost) == 0 || a.postpones() || e.changing != 0 {
		return
	}
	for i, m := range r.lost {
		if _, back := e.Members.Member(m.ID); back {
			r.lost = slices.Delete(r.lost, i, i+1)
			r.mark.Lost = slices.DeleteFunc(r.mark.Lost, func(line string) bool { return line == m.line })
			body := jute.AppendBuffer(jute.AppendString(nil, messages.RecoveryPath), r.mark.Encode())
			a.validate([]messages.Request{{Op: messages.OpSetData, Body: jute.AppendInt(body, -1)}})
			return
		}
		if slices.Contains(e.followers, m.ID) && a.env.Clock.WallMs() >= r.next {
			r.next = a.env.Clock.WallMs() + readmitBackoff
			a.env.Log.Info().Uint8("server", uint8(m.ID)).Msg("a server that was lost before the ensemble was recovered has returned and " +
				"synchronized; adding it back as a member")
			next := e.Members.With(e.presentLine(m.Member)).String()
			body := jute.ReconfigRequest{NewMembers: &next, ConfigID: -1}
			a.validate([]messages.Request{{Op: messages.OpReconfig, Body: body.Append(nil)}})
			if e.changing != 0 {
				r.next = 0
			}
			return
		}
	}
}

// presentLine returns the line of a lost member, with the addresses at which it has returned if those are known.
func (e *ensembleState) presentLine(lost messages.Member) messages.Member {
	for _, line := range e.outsiders {
		if line.ID == lost.ID && !slices.Equal(line.Addresses, lost.Addresses) {
			line.Role = lost.Role
			return line
		}
	}
	return lost
}
