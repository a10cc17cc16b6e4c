//go:build unix

package scenario

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
)

// Queue has half of the sessions put items into a queue, as sequential nodes,
// and the others take them: list, then read and delete each in turn. Timed is
// the life of an item, from when putting it was acknowledged until taking it was.
func Queue() load.Scenario {
	s := recipe("queue", "items put into a queue and taken in order", func(p load.Part, parent string) load.Load {
		return &queueLoad{part: p, parent: parent, put: make(map[uint32]time.Duration), early: make(map[uint32]time.Duration),
			lists: make(map[*load.Session][]string), ours: make(map[uint32]uint64), held: make(map[heldItem]bool)}
	})
	s.Round = wire.OpTake
	return s
}

const (
	// queueLimit is how many items may wait before nobody puts more.
	queueLimit = 100
	// queueDelete marks the tag of a delete, queueList is the tag of a list and
	// queuePut that of a put; others are reads and carry the number of an item.
	queueDelete = 1 << 31
	queueList   = queueDelete - 1
	queuePut    = queueDelete - 2
)

type queueLoad struct {
	load.Quiet
	part   load.Part
	parent string
	put    map[uint32]time.Duration   // items that wait, with when they were acknowledged
	early  map[uint32]time.Duration   // items taken before putting them was acknowledged
	flying int                        // puts without an answer
	paused []*load.Session            // producers that wait for room
	lists  map[*load.Session][]string // what each consumer takes next
	ours   map[uint32]uint64          // a bit for each item whose put was acknowledged
	held   map[heldItem]bool
	moved  time.Duration
}

// heldItem is an item that a consumer has listed before its put was acknowledged. It may be another client's, so its delete has to wait.
type heldItem struct {
	consumer *load.Session
	number   uint32
}

func (q *queueLoad) prefix() string { return q.parent + "/item-" }

// Start lets every second session put, the others take.
func (q *queueLoad) Start(s *load.Session) {
	if s.Index()%2 == 1 {
		s.ReadPath(wire.OpChildren, queueList, q.parent, true)
		return
	}
	for range q.part.Window {
		q.more(s)
	}
}

// more puts one item, or pauses the producer.
func (q *queueLoad) more(s *load.Session) {
	if len(q.put)+q.flying >= queueLimit {
		q.paused = append(q.paused, s)
		return
	}
	before := s.Outstanding()
	s.CreatePath(queuePut, q.prefix(), wire.Sequential)
	q.flying += s.Outstanding() - before
}

// Expected applies if another load wraps this one, which hides ExpectedAt.
func (*queueLoad) Expected(_ wire.Op, code int32) bool { return code == wire.CodeNoNode }

// ExpectedAt accepts that another consumer was faster.
func (*queueLoad) ExpectedAt(tag uint32, code int32) bool {
	return code == wire.CodeNoNode && tag != queuePut && tag != queueList
}

// Answered keeps account of the items and goes on.
func (q *queueLoad) Answered(s *load.Session, op wire.Op, tag uint32, code int32) {
	if op != wire.OpRecipe {
		return
	}
	q.moved = s.Now()
	switch {
	case tag == queuePut:
		q.flying--
		if code == wire.CodeOK {
			q.acknowledged(s)
		}
		q.more(s)
	case tag == queueList:
		names, err := s.Names()
		if err != nil {
			s.Fail(err)
			return
		}
		if len(names) == 0 {
			return // the watch tells when there is one
		}
		q.lists[s] = names
		for range max(1, q.part.Window/2) {
			q.take(s)
		}
	case tag&queueDelete != 0:
		if code == wire.CodeOK {
			q.taken(s, tag&^queueDelete)
		}
		if len(q.lists[s]) > 0 || s.Outstanding() == 0 {
			q.take(s)
		}
	default:
		q.read(s, tag, code)
	}
}

// take reads and deletes the next item on the consumer's list, or lists again.
func (q *queueLoad) take(s *load.Session) {
	list := q.lists[s]
	if len(list) == 0 {
		if s.Outstanding() == 0 {
			s.ReadPath(wire.OpChildren, queueList, q.parent, true)
		}
		return
	}
	q.lists[s] = list[1:]
	number, err := strconv.ParseUint(strings.TrimPrefix(list[0], "item-"), 10, 31)
	if err != nil {
		s.Fail(fmt.Errorf("the queue holds %q: %w", list[0], err))
		return
	}
	s.ReadPath(wire.OpGet, uint32(number), q.parent+"/"+list[0], false)
	q.deleteOwn(s, uint32(number))
}

func (q *queueLoad) path(number uint32) string {
	return fmt.Sprintf("%s%0*d", q.prefix(), wire.NumberDigits, number)
}

// deleteOwn sends the delete of an item if this load has put it, and otherwise holds it until the consumer's next read of the item.
func (q *queueLoad) deleteOwn(s *load.Session, number uint32) (sent bool) {
	if q.ours[number/64]>>(number%64)&1 == 0 {
		q.held[heldItem{s, number}] = true
		return false
	}
	delete(q.held, heldItem{s, number})
	s.DeletePath(number|queueDelete, q.path(number))
	return true
}

// read checks the value of an item, and continues with it if it is held.
func (q *queueLoad) read(s *load.Session, number uint32, code int32) {
	var err error
	if code == wire.CodeOK {
		err = wire.CheckData(s.Answer(), 0, q.part.Keyspace.ValueBytes)
	}
	switch {
	case err != nil:
		s.Fail(fmt.Errorf("item %d of the queue: %w", number, err))
	case !q.held[heldItem{s, number}] || q.deleteOwn(s, number):
	case q.flying == 0:
		s.Fail(fmt.Errorf("the queue holds item %d, which this run has not added", number))
	default:
		s.ReadPath(wire.OpGet, number, q.path(number), false)
	}
}

// acknowledged notes an item that was put.
func (q *queueLoad) acknowledged(s *load.Session) {
	path, err := s.Created(q.prefix())
	if err == nil {
		var number uint64
		number, err = strconv.ParseUint(path[len(q.prefix()):], 10, 31)
		q.ours[uint32(number)/64] |= 1 << (number % 64)
		if _, gone := q.early[uint32(number)]; gone {
			delete(q.early, uint32(number))
			s.Record(wire.OpTake, 0)
		} else if err == nil {
			q.put[uint32(number)] = s.Now()
		}
	}
	if err != nil {
		s.Fail(err)
	}
}

var errTakenTwice = errors.New("a queue item was consumed twice or was never added")

// taken notes an item that this session took for itself.
func (q *queueLoad) taken(s *load.Session, number uint32) {
	if at, waits := q.put[number]; waits {
		delete(q.put, number)
		s.Record(wire.OpTake, s.Now()-at)
		return
	}
	if _, twice := q.early[number]; twice {
		s.Fail(errTakenTwice)
	}
	q.early[number] = s.Now()
}

// PathEvent is for consumers; they list again by themselves unless they wait.
func (q *queueLoad) PathEvent(s *load.Session, kind int32, path string) error {
	if kind != wire.EventChildrenChanged || path != q.parent || s.Index()%2 == 0 {
		return load.ErrUnaskedEvent
	}
	q.moved = s.Now()
	if s.Outstanding() == 0 {
		s.ReadPath(wire.OpChildren, queueList, q.parent, true)
	}
	return nil
}

// Tick lets producers go on when there is room, and notices what does not come.
func (q *queueLoad) Tick(now time.Duration, sessions []*load.Session) {
	paused := q.paused
	q.paused = nil
	for _, s := range paused {
		q.more(s)
	}
	limit := sessions[0].ReplyTimeout()
	for number, at := range q.early {
		if now-at > limit {
			sessions[0].Fail(errTakenTwice)
			delete(q.early, number)
		}
	}
	stalled(now, q.moved, sessions)
}
