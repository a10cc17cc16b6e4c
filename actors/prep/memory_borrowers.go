package prep

import (
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
)

// borrowers lists for each user the sessions that have used the reserve, with the bytes of their largest node in it. The tree does not
// record the user of a session, so a new leader starts with an empty list.
type borrowers map[string]map[messages.SessionID]int64

// loginOf returns the name of the client's stored or SASL user, which is empty if there is none.
func loginOf(r *messages.Request) string {
	for _, id := range r.Identities {
		if id.Scheme == auth.SchemeSASL {
			return id.ID
		}
	}
	return ""
}

func (b borrowers) add(user string, session messages.SessionID, nodeBytes int64) {
	if user == "" {
		return
	}
	if b[user] == nil {
		b[user] = map[messages.SessionID]int64{}
	}
	b[user][session] = max(b[user][session], nodeBytes)
}

// others estimates the ephemeral nodes of a user's listed sessions except one. It removes the sessions that have none left.
func (b borrowers) others(user string, except messages.SessionID, p *pending) (held usage) {
	for session, nodeBytes := range b[user] { // the order does not affect a sum
		if count, _ := p.ephemeralUse(session); count == 0 {
			delete(b[user], session)
		} else if session != except {
			held.count += count
			held.bytes += count * nodeBytes
		}
	}
	return held
}
