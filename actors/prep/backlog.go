package prep

import (
	"container/list"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// backlog holds requests until a speculation that contains them is accepted. Once they exceed one speculation, or an owner changes, the
// sessions take turns, one request each, until the backlog is empty. A stage that is slow for one session's requests thus delays another
// session by a few speculations, however many requests the first has sent. Two orders never change:
//
//   - The order within a session, including its changes of owner.
//   - No request overtakes a write of the server itself, or a stage.Fence. A codec's record thus precedes the first encoded write, and the
//     end of a stage's old session precedes the writes of its next one.
type backlog struct {
	first   []backlogEntry // those requests, each after the earlier entries of its session; the first is always a request
	lines   map[messages.SessionID]*line
	turns   list.List                 // of *line; the first is next, once the field first is empty
	arrived engine.FIFO[backlogEntry] // newer than all other entries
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

func (b *backlog) empty() bool { return b.arrived.Len() == 0 && !b.takesTurns() }

func (b *backlog) takesTurns() bool { return len(b.first) > 0 || len(b.lines) > 0 }

func (b *backlog) add(r messages.Request, sentUs int64) {
	b.arrived.Add(backlogEntry{request: r, sentUs: sentUs})
}

// follow queues a change of owner after the requests of its session. It returns false if there can be none.
func (b *backlog) follow(m *messages.SessionOwnership) bool {
	b.sortIntoLines()
	switch l := b.lines[m.Session]; {
	case l != nil:
		l.entries = append(l.entries, backlogEntry{move: m})
	case len(b.first) > 0:
		b.first = append(b.first, backlogEntry{move: m})
	default:
		return false
	}
	return true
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
		if e.request.Session == 0 || stage.IsFence(&e.request) {
			b.first = append(b.first, l.entries...)
			b.endLine(e.request.Session)
		}
	}
	b.arrived.Drop(b.arrived.Len())
}

func (b *backlog) endLine(session messages.SessionID) {
	b.turns.Remove(b.lines[session].turn)
	delete(b.lines, session)
}

// next returns copies of the next requests, at most n, without removing them.
func (b *backlog) next(n int) []messages.Request {
	if !b.takesTurns() && b.arrived.Len() <= n {
		return leadingRequests(b.arrived.Items(), n)
	}
	b.sortIntoLines()
	if len(b.first) > 0 {
		return leadingRequests(b.first, n)
	}
	return b.nextInTurns(n)
}

// leadingRequests returns at most n requests that precede the first change of owner.
func leadingRequests(entries []backlogEntry, n int) []messages.Request {
	requests := make([]messages.Request, 0, min(n, len(entries)))
	for i := 0; i < cap(requests) && entries[i].move == nil; i++ {
		requests = append(requests, entries[i].request)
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
	if !b.takesTurns() {
		for i := range requests {
			removed(&b.arrived.Items()[i])
		}
		b.arrived.Drop(len(requests))
		return
	}
	for i := range requests {
		if len(b.first) > 0 {
			b.first = removeRequest(b.first, removed)
			continue
		}
		l := b.lines[requests[i].Session]
		l.entries = removeRequest(l.entries, removed)
		if len(l.entries) > 0 {
			b.turns.MoveToBack(l.turn)
		} else {
			b.endLine(requests[i].Session)
		}
	}
}

// removeRequest removes the first entry and the changes of owner that directly follow it, and returns the rest.
func removeRequest(entries []backlogEntry, removed func(*backlogEntry)) []backlogEntry {
	for {
		removed(&entries[0])
		entries[0] = backlogEntry{}
		entries = entries[1:]
		if len(entries) == 0 || entries[0].move == nil {
			return entries
		}
	}
}
