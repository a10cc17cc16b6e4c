package election

import "github.com/troupekeeper/troupe/messages"

// presence reports which servers take part in elections, and which members each of them knows. A server counts as absent until it has
// loaded its data, and while two processes claim its id.
type presence struct {
	report  func(id messages.ServerID, members string) // nil if nothing is reported
	servers map[messages.ServerID]attendee
}

type attendee struct {
	members  string
	disputed bool
}

func (a attendee) shown() string {
	if a.disputed {
		return ""
	}
	return a.members
}

// note handles a message from an election peer.
func (p *presence) note(msg any) {
	switch m := msg.(type) {
	case *messages.Notification:
		p.set(m.From, attendee{m.Members, p.servers[m.From].disputed})
	case PeerDisputed:
		p.set(m.ID, attendee{p.servers[m.ID].members, m.Disputed})
	case PeerDown:
		p.set(m.ID, attendee{})
	}
}

func (p *presence) set(id messages.ServerID, now attendee) {
	if p.report == nil {
		return
	}
	if p.servers == nil {
		p.servers = map[messages.ServerID]attendee{}
	}
	was := p.servers[id]
	if p.servers[id] = now; now.shown() != was.shown() {
		p.report(id, now.shown())
	}
}
