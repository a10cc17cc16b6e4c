package trace

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	library "github.com/vmihailenco/msgpack/v5"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/msgpack"
	"github.com/troupekeeper/troupe/server/members"
)

const (
	// traceCall has arguments as JSON. Its body is a stream of polls, and its response has a harvest for each, both as msgpack.
	traceCall = "trace"
	// maxTraces limits the traces of an ensemble. The last adminTraces are reserved for admins.
	maxTraces, adminTraces = 8, 2
	// maxRecords is how many requests a member keeps for the next poll. Steps multiply the size of each.
	maxRecords, maxRecordsWithSteps = 4000, 200
	// maxMessageBytes limits a poll or a harvest. It has room for maxRecords of clients with 64 KiB of user names.
	maxMessageBytes = 256 << 20
	// pollTimeout ends the trace of a collector that has vanished.
	pollTimeout = 30 * time.Second
)

type arguments struct {
	Query  url.Values `json:"query"` // see trace.ParseFilter
	Actors bool       `json:"actors"`
	Reader string     `json:"reader"` // its address
	Admin  bool       `json:"admin"`
}

// poll requests the records since the last poll, and the steps of earlier ones.
type poll struct {
	Keys     []key
	WindowUs int64 // no step is older than this
	Waiting  []key // the unanswered requests to locate
}

// harvest is the response to a poll.
type harvest struct {
	Records []record
	Dropped int
	Steps   [][]step // for each key
	KeptUs  int64    // the age of the oldest step that the member has, if it has overwritten any within the window; otherwise 0

	Waiting  []record      // the requests that have become overdue since the last poll
	Stages   []string      // for each key in poll.Waiting, the stage that holds it, or ""
	DiskWait time.Duration // the age of the oldest disk operation
}

// record is a finished request.
type record struct {
	Event Event
	Key   key
}

// recorder holds the traces that run on one member.
type recorder struct {
	rt     *engine.Runtime
	self   messages.ServerID
	mu     sync.Mutex                      // serializes changes
	traces atomic.Pointer[[]*subscription] // the slice is never modified
	log    *stepLog                        // nil unless a trace needs steps
}

// subscription is one trace on one member.
type subscription struct {
	arguments
	filter Filter
	log    *stepLog // nil without Actors
	limit  int64

	offered atomic.Int64 // matching requests since the last poll
	mu      sync.Mutex
	records []record

	followers sync.Map // the set of open connections
	overdueUs int64    // the requests that were read up to this time have been checked; only the polls use it
}

func newRecorder(rt *engine.Runtime, self messages.ServerID) *recorder {
	r := &recorder{rt: rt, self: self}
	r.traces.Store(new([]*subscription))
	return r
}

// serve handles traceCall.
func (r *recorder) serve(ctx context.Context, request *members.Request, response io.Writer) error {
	var a arguments
	if err := request.Read(&a); err != nil {
		return err
	}
	s, err := r.subscribe(a)
	if err != nil {
		return err
	}
	defer r.unsubscribe(s)
	for polls := msgpack.NewStream(request.Body, maxMessageBytes); ; {
		var p poll
		timer := r.rt.Clock.After(pollTimeout, func() { r.unsubscribe(s) })
		err := polls.Decode(&p)
		timer.Stop()
		if err != nil {
			return err
		}
		if !slices.Contains(*r.traces.Load(), s) {
			return errors.New("the trace has ended, because its reader was too slow")
		}
		stages := r.holders(ctx, p.Waiting) // before the harvest, which shows whether a request that no stage holds has been answered
		h := s.harvest(p, r.rt.Clock.MonoUs())
		h.Stages = stages
		h.DiskWait = r.rt.DiskStall().Age
		encoded, err := library.Marshal(h)
		if err != nil {
			return err
		}
		if _, err := response.Write(encoded); err != nil {
			return err
		}
	}
}

func (r *recorder) subscribe(a arguments) (*subscription, error) {
	filter, err := ParseFilter(a.Query)
	if err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	running := *r.traces.Load()
	if len(running) >= maxTraces || (len(running) >= maxTraces-adminTraces && !a.Admin) {
		var readers []string
		for _, s := range running {
			readers = append(readers, s.Reader)
		}
		slices.Sort(readers)
		return nil, fmt.Errorf("too many traces are running (limit %d, or %d for admins): stop one of those that are read from %s",
			maxTraces-adminTraces, maxTraces, strings.Join(slices.Compact(readers), ", "))
	}
	s := &subscription{arguments: a, filter: filter, limit: maxRecords}
	if a.Actors {
		if r.log == nil {
			r.log = newStepLog(r.rt.Clock, logSize)
			r.rt.Metrics.StepObserver.Store(new(engine.StepObserver(r.log.observe)))
		}
		s.log, s.limit = r.log, maxRecordsWithSteps
	}
	r.traces.Store(new(append(slices.Clone(running), s)))
	r.rt.Metrics.NewConnObserver.Store(new(r.newFollower))
	return s, nil
}

// unsubscribe may be called more than once.
func (r *recorder) unsubscribe(s *subscription) {
	r.mu.Lock()
	defer r.mu.Unlock()
	running := slices.DeleteFunc(slices.Clone(*r.traces.Load()), func(other *subscription) bool { return other == s })
	r.traces.Store(&running)
	if len(running) == 0 {
		r.rt.Metrics.NewConnObserver.Store(nil)
	}
	if !slices.ContainsFunc(running, func(s *subscription) bool { return s.Actors }) {
		r.log = nil
		r.rt.Metrics.StepObserver.Store(nil)
	}
}

// reserve counts a matching request, and reports whether add may be called for it.
func (s *subscription) reserve() bool { return s.offered.Add(1) <= s.limit }

func (s *subscription) add(r record) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.records = append(s.records, r)
}

func (s *subscription) harvest(p poll, nowUs int64) (h harvest) {
	s.mu.Lock()
	h.Records, s.records = s.records, nil
	s.mu.Unlock()
	h.Dropped = int(max(s.offered.Swap(0)-s.limit, 0))
	h.Waiting = s.overdue(nowUs)
	if s.log != nil {
		s.log.addTickets(h.Records)
		h.Steps, h.KeptUs = s.log.find(p.Keys, nowUs-p.WindowUs, nowUs)
	}
	return h
}
