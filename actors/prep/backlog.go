package prep

import (
	"container/list"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// backlog holds requests until a speculation that contains them is accepted. While they all fit into one speculation, they keep their order
// of arrival. Otherwise the sessions take turns, one request each. A stage that is slow for one session's requests thus delays another
// session by a few speculations, however many requests the first has sent. The order within a session never changes.
type backlog struct {
	arrived engine.FIFO[backlogEntry] // newer than all entries in lines
	lines   map[messages.SessionID]*line
	turns   list.List // of *line; the first is next
}

// line holds the entries of one session. The first is always a request.
type line struct {
	entries []backlogEntry
	turn    *list.Element
}

// backlogEntry is a request, or a change of owner that must follow the earlier requests of its session.
type backlogEntry struct {
	request messages.Request
	sentUs  int64                      // see messages.Requests.Sent
	move    *messages.SessionOwnership // nil for a request
}

func (b *backlog) empty() bool { return b.arrived.Len() == 0 && len(b.lines) == 0 }

func (b *backlog) add(r messages.Request, sentUs int64) {
	b.arrived.Add(backlogEntry{request: r, sentUs: sentUs})
}

// follow queues a change of owner after the requests of its session. It returns false if there are none.
func (b *backlog) follow(m *messages.SessionOwnership) bool {
	b.sortIntoLines()
	l, ok := b.lines[m.Session]
	if ok {
		l.entries = append(l.entries, backlogEntry{move: m})
	}
	return ok
}

func (b *backlog) sortIntoLines() {
	if b.lines == nil {
		b.lines = map[messages.SessionID]*line{}
	}
	for _, e := range b.arrived.Items() {
		l := b.lines[e.request.Session]
		if l == nil {
			l = &line{}
			l.turn = b.turns.PushBack(l)
			b.lines[e.request.Session] = l
		}
		l.entries = append(l.entries, e)
	}
	b.arrived.Drop(b.arrived.Len())
}

// next returns copies of the next requests, at most n, without removing them.
func (b *backlog) next(n int) []messages.Request {
	if len(b.lines) > 0 || b.arrived.Len() > n {
		b.sortIntoLines()
		return b.nextInTurns(n)
	}
	requests := make([]messages.Request, b.arrived.Len())
	for i := range requests {
		requests[i] = b.arrived.Items()[i].request
	}
	return requests
}

func (b *backlog) nextInTurns(n int) (requests []messages.Request) {
	var rests [][]backlogEntry // a queue of the lines, without the entries that have been taken
	for e := b.turns.Front(); e != nil && len(rests) < n; e = e.Next() {
		rests = append(rests, e.Value.(*line).entries)
	}
	for ; len(rests) > 0 && len(requests) < n; rests = rests[1:] {
		entries := rests[0]
		requests = append(requests, entries[0].request)
		if len(entries) > 1 && entries[1].move == nil {
			rests = append(rests, entries[1:])
		}
	}
	return requests
}

// remove removes requests, which must be a prefix of the last result of next, and the changes of owner that have waited for them. It calls
// removed for each entry.
func (b *backlog) remove(requests []messages.Request, removed func(*backlogEntry)) {
	if len(b.lines) == 0 {
		for i := range requests {
			removed(&b.arrived.Items()[i])
		}
		b.arrived.Drop(len(requests))
		return
	}
	for i := range requests {
		session := requests[i].Session
		l := b.lines[session]
		for first := true; first || (len(l.entries) > 0 && l.entries[0].move != nil); first = false {
			removed(&l.entries[0])
			l.entries[0] = backlogEntry{}
			l.entries = l.entries[1:]
		}
		if len(l.entries) > 0 {
			b.turns.MoveToBack(l.turn)
		} else {
			b.turns.Remove(l.turn)
			delete(b.lines, session)
		}
	}
}
