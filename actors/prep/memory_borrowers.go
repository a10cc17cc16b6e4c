package prep

import (
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
)

const loansPerCheck = 8 // bounds the work for one request

// borrowers holds each stored or SASL user's part of the reserve. The tree does not record users, so a new leader starts with none.
type borrowers struct {
	loans  map[messages.SessionID]loan
	totals map[string]usage     // by user
	queue  []messages.SessionID // the keys of loans, in the order of their next check
}

type loan struct {
	user                      string
	count, bytes, largestNode int64
}

// loginOf returns the user for which a request adds to ephemeral nodes, which is empty if there is none.
func loginOf(r *messages.Request, g growth) string {
	for _, id := range r.Identities {
		if id.Scheme == auth.SchemeSASL && g.ephemeral > 0 {
			return id.ID
		}
	}
	return ""
}

func (b *borrowers) add(user string, id messages.SessionID, bytes int64, h *holder) {
	if user == "" {
		return
	}
	if b.loans == nil {
		b.loans, b.totals = map[messages.SessionID]loan{}, map[string]usage{}
	}
	l, listed := b.loans[id]
	if !listed {
		l.user, b.queue = user, append(b.queue, id)
	}
	b.set(id, loan{l.user, l.count + max(bytes/h.nodeBytes, 1), l.bytes + bytes, max(l.largestNode, h.nodeBytes)}, h.otherNodes+1)
}

// set replaces a loan, and caps it by the number of the session's ephemeral nodes.
func (b *borrowers) set(id messages.SessionID, l loan, nodes int64) {
	l.count, l.bytes = min(l.count, nodes), min(l.bytes, nodes*l.largestNode)
	addUsage(b.totals, l.user, usage{count: l.count - b.loans[id].count, bytes: l.bytes - b.loans[id].bytes})
	b.loans[id] = l
}

// others checks the next few loans, and returns the sum for the other sessions of a user.
func (b *borrowers) others(user string, id messages.SessionID, p *pending) usage {
	for _, next := range b.queue[:min(len(b.queue), loansPerCheck)] {
		b.queue = b.queue[1:]
		nodes, _ := p.ephemeralUse(next)
		b.set(next, b.loans[next], nodes)
		if nodes == 0 {
			delete(b.loans, next)
		} else {
			b.queue = append(b.queue, next)
		}
	}
	return usage{count: b.totals[user].count - b.loans[id].count, bytes: b.totals[user].bytes - b.loans[id].bytes}
}
