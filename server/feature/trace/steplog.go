package trace

import (
	"cmp"
	"math"
	"reflect"
	"slices"
	"sync"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

const (
	// logSize is the number of entries that a member keeps, which take about 25 MB.
	logSize = 1 << 18
	// scanPortion is the number of entries that are copied under the lock at a time.
	scanPortion = 256
	// maxSteps limits the steps of one request on one member.
	maxSteps = 100
)

// key identifies a request in the messages that carry it.
type key struct {
	_msgpack struct{} `msgpack:",as_array"`

	Session messages.SessionID // 0 on other members, which use Ticket and Zxid
	Xid     int32
	Ticket  messages.RequestID // 0 if the leader was not involved; the members start at different random numbers
	Zxid    messages.Zxid      // 0 if there is no transaction
	// A client may repeat an xid, so Session and Xid apply only between these times of its member.
	ReceivedUs, RepliedUs int64
}

// step is the work on one message. Its times are those of its member's clock.
type step struct {
	_msgpack struct{} `msgpack:",as_array"`

	Actor, Message   string
	Peer             messages.ServerID
	BeganUs, EndedUs int64
}

// entry is a step, and one span of the requests in its message.
type entry struct {
	step
	span
}

// stepLog is a ring of one member's latest steps, in the order of their end.
type stepLog struct {
	clock   engine.Clock
	mu      sync.Mutex
	entries []entry
	added   int
}

func newStepLog(clock engine.Clock, size int) *stepLog {
	return &stepLog{clock: clock, entries: make([]entry, size)}
}

// observe is an engine.StepObserver.
func (l *stepLog) observe(s engine.Step, message any) (end func()) {
	spans := spansOf(&s, message)
	if len(spans) == 0 {
		return func() {}
	}
	work := step{Actor: s.Actor, Message: s.Message, Peer: s.Peer, BeganUs: s.BeganUs}
	if work.Message == "" {
		work.Message = reflect.TypeOf(message).Elem().Name()
	}
	if work.BeganUs == 0 {
		work.BeganUs = l.clock.MonoUs()
	}
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		ended := work
		ended.EndedUs = l.clock.MonoUs()
		for _, sp := range spans {
			l.entries[l.added%len(l.entries)] = entry{ended, sp}
			l.added++
		}
	}
}

// scan visits the entries that have ended since a time, oldest first. If some have been overwritten, it returns the time from which it
// has seen all, and otherwise 0.
func (l *stepLog) scan(sinceUs int64, visit func(*entry)) (completeUs int64) {
	size := len(l.entries)
	l.mu.Lock()
	next, end := max(l.added-size, 0), l.added
	for limit := end; next < limit; { // a binary search, because the ring is ordered by time
		if middle := (next + limit) / 2; l.entries[middle%size].EndedUs < sinceUs {
			next = middle + 1
		} else {
			limit = middle
		}
	}
	l.mu.Unlock()
	for portion := make([]entry, scanPortion); next < end; {
		l.mu.Lock()
		if oldest := l.added - size; oldest > 0 && next <= oldest {
			next, completeUs = oldest, l.entries[oldest%size].EndedUs
		}
		n := copy(portion[:min(max(end-next, 0), scanPortion)], l.entries[next%size:])
		l.mu.Unlock()
		for i := range n {
			visit(&portion[i])
		}
		next += n
	}
	return completeUs
}

// index finds the keys that lie in a span.
type index map[space][]indexed

type indexed struct {
	number uint64
	key    int
}

func indexOf(keys []key) index {
	x := index{}
	for i, k := range keys {
		for in, number := range map[space]uint64{tickets: uint64(k.Ticket), zxids: uint64(k.Zxid)} {
			if number != 0 {
				x[in] = append(x[in], indexed{number, i})
			}
		}
		if k.Session != 0 {
			x[space(k.Session)] = append(x[space(k.Session)], indexed{uint64(uint32(k.Xid)), i})
		}
	}
	for _, list := range x {
		slices.SortFunc(list, func(a, b indexed) int { return cmp.Compare(a.number, b.number) })
	}
	return x
}

func (x index) within(in space, from, to uint64) []indexed {
	list := x[in]
	first, _ := slices.BinarySearchFunc(list, from, func(a indexed, number uint64) int { return cmp.Compare(a.number, number) })
	last := first
	for last < len(list) && list[last].number <= to {
		last++
	}
	return list[first:last]
}

// during reports whether a step lies within the time of a request on its own member.
func (k *key) during(e *entry) bool { return e.BeganUs >= k.ReceivedUs && e.BeganUs <= k.RepliedUs }

// addTickets completes the keys of this member's records, whose connections do not know the request ids.
func (l *stepLog) addTickets(records []record) {
	keys, since := make([]key, len(records)), int64(math.MaxInt64)
	for i := range records {
		keys[i], since = records[i].Key, min(since, records[i].Key.ReceivedUs)
	}
	x := indexOf(keys)
	l.scan(since, func(e *entry) {
		if e.ticket == 0 {
			return
		}
		for _, found := range x.within(e.space, e.from, e.to) {
			if k := &records[found.key].Key; k.Ticket == 0 && k.during(e) {
				k.Ticket = e.ticket + messages.RequestID(found.number-e.from)
			}
		}
	})
}

// find returns the steps of each key that have ended since a time. keptUs is for the harvest.
func (l *stepLog) find(keys []key, sinceUs, nowUs int64) (steps [][]step, keptUs int64) {
	if len(keys) == 0 {
		return nil, 0
	}
	x, reached := indexOf(keys), map[step]uint64{}
	steps = make([][]step, len(keys))
	completeUs := l.scan(sinceUs, func(e *entry) {
		from := e.from
		if e.cumulative {
			series := step{Actor: e.Actor, Message: e.Message, Peer: e.Peer}
			from, reached[series] = reached[series]+1, max(reached[series], e.to)
			if e.Message == "Offer" { // it has no effect on transactions whose commit came first
				series.Message = "Commit"
				from = max(from, reached[series]+1)
			}
		}
		add := func(i int) {
			if list := steps[i]; len(list) < maxSteps && !slices.Contains(list, e.step) {
				steps[i] = append(list, e.step)
			}
		}
		for _, found := range x.within(e.space, from, e.to) {
			if e.space == tickets || e.space == zxids || keys[found.key].during(e) {
				add(found.key)
			}
		}
		if e.ticket != 0 {
			for _, found := range x.within(tickets, uint64(e.ticket), uint64(e.ticket)+e.to-e.from) {
				add(found.key)
			}
		}
	})
	if completeUs != 0 {
		keptUs = max(nowUs-completeUs, 1)
	}
	return steps, keptUs
}
