package prep

import (
	"slices"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// When an ensemble has lost its quorum and is recovered with troupe recover, the lost servers are removed from the membership. One that
// returns with an empty data directory copies the data, and the leader readmits it, because its membership was never given to another
// server.

// readmission is prep's state for readmitting lost members.
type readmission struct {
	mark *messages.RecoveryMark // as stored in the tree
	lost []lostMember           // servers listed in the mark that are not members
	next int64                  // when a rejected reconfiguration may be retried, in Unix milliseconds
}

type lostMember struct {
	line string // its line in the mark
	messages.Member
}

// readmitBackoff is the delay before a rejected readmission is retried, in milliseconds. Without it, each batch of writes would retry.
const readmitBackoff = 10_000

// findLost reads from the recovery mark which members were lost.
func (a *prepActor) findLost() {
	if a.env.Role != stage.RoleLeader {
		return
	}
	r := &a.readmission
	a.env.Tree.Read(func(t *tree.Tree) {
		if n, ok := t.LookupString(messages.RecoveryPath); ok {
			r.mark, _ = messages.ParseRecoveryMark(n.Data()) // the peer has already reported an unreadable mark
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

// readmit adds one lost server that is following again back to the membership, or removes one that is already back from the recovery
// mark.
func (a *prepActor) readmit() {
	r, e := &a.readmission, a.core.ensemble
	if len(r.lost) == 0 || a.held || e.changing != 0 {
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
			next := e.Members.With(m.Member).String()
			body := jute.ReconfigRequest{NewMembers: &next, ConfigID: -1}
			a.validate([]messages.Request{{Op: messages.OpReconfig, Body: body.Append(nil)}})
			if e.changing != 0 {
				r.next = 0
			}
			return
		}
	}
}
