package trace

import (
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// space is a series of numbers. Apart from the two constants, it is the id of a session, whose xids are meant.
type space uint64

const (
	tickets space = iota + 1
	zxids
)

// span is a range of consecutive requests in a message.
type span struct {
	space    space
	from, to uint64
	// ticket is the request id that belongs to the xid from, if the requests have ids. Those are consecutive too.
	ticket messages.RequestID
	// cumulative is set for an acknowledgment, an offer or a commit, whose range starts after that of the previous one.
	cumulative bool
}

type spans []span

// spansOf returns the requests and transactions in a message. It completes s with the member that has sent an acknowledgment.
func spansOf(s *engine.Step, message any) (list spans) {
	switch m := message.(type) {
	case *messages.Requests:
		for i := range m.Items {
			list.addRequest(&m.Items[i])
		}
	case *messages.Deliveries:
		list = deliverySpans(m.Items)
	case *messages.Proposals:
		list = proposalSpans(m.Items)
	case *messages.Propose:
		list = proposalSpans(m.Items)
	case *messages.Inform:
		list = proposalSpans(m.Items)
	case *messages.Committed:
		list = proposalSpans(m.Items)
	case *messages.Completions:
		list = completionSpans(m.Items)
	case *messages.RemoteCompletions:
		list = completionSpans(m.Items)
	case *messages.SyncRequests:
		for _, item := range m.Items {
			list.addTicket(item.Ticket)
		}
	case *messages.Ack:
		if s.Actor == leaderActor {
			s.Peer = m.Server
		}
		list = spans{{space: zxids, to: uint64(m.Zxid), cumulative: true}}
	case *messages.Offer:
		list = announcementSpans(s, m.Zxid)
	case *messages.Commit:
		list = announcementSpans(s, m.Zxid)
	}
	return list
}

// announcementSpans returns the range of an offer or a commit that the leader sends to a follower.
func announcementSpans(s *engine.Step, upTo messages.Zxid) spans {
	if s.Actor == linkActor { // the leader's links cannot be told apart
		return nil
	}
	return spans{{space: zxids, to: uint64(upTo), cumulative: true}}
}

func (list *spans) addRequest(r *messages.Request) {
	if r.Op == messages.OpPing {
		return
	}
	in, xid := space(r.Session), uint64(uint32(r.Xid))
	if n := len(*list); n > 0 {
		last := &(*list)[n-1]
		next := last.ticket
		if next != 0 {
			next += messages.RequestID(xid - last.from)
		}
		if last.space == in && last.to+1 == xid && r.Ticket == next {
			last.to = xid
			return
		}
	}
	if r.Session != 0 {
		*list = append(*list, span{space: in, from: xid, to: xid, ticket: r.Ticket})
	}
}

func (list *spans) addTicket(ticket messages.RequestID) {
	if n := len(*list); n > 0 && (*list)[n-1].to+1 == uint64(ticket) {
		(*list)[n-1].to++
	} else {
		*list = append(*list, span{space: tickets, from: uint64(ticket), to: uint64(ticket)})
	}
}

func completionSpans(items []messages.Completion) (list spans) {
	for i := range items {
		list.addTicket(items[i].Ticket)
	}
	return list
}

func proposalSpans(items []messages.Proposal) spans {
	if len(items) == 0 {
		return nil
	}
	return spans{{space: zxids, from: uint64(items[0].Header.Zxid), to: uint64(items[len(items)-1].Header.Zxid)}}
}

func deliverySpans(items []messages.Delivery) (list spans) {
	transactions := span{space: zxids}
	for i := range items {
		p := items[i].Proposal
		if p == nil {
			list.addRequest(&items[i].Request)
			continue
		}
		transactions.to = uint64(p.Header.Zxid)
		if transactions.from == 0 {
			transactions.from = transactions.to
		}
	}
	if transactions.to != 0 {
		list = append(list, transactions)
	}
	return list
}
