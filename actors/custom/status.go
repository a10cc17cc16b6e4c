package custom

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/engine/metric"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// Board is low-level server plumbing. It has the status of all custom stages of a server. Any goroutine may read it.
type Board struct {
	mu    sync.Mutex
	order []*Stats

	rollouts map[string]CodecRollout // by stage id
}

// Stats is what is known of one stage on one server, over all its instances.
type Stats struct {
	ID     string
	Place  stage.Place
	Policy FailurePolicy

	Shown, Refused  engine.Counter // items
	Failures, Stuck engine.Counter // all failures, and those because the stage was stuck
	counters        map[string]*engine.Counter
	load            loadMeter
	warned          sync.Map // the set of warnings that have been logged

	mu       sync.Mutex
	state    string
	wasUp    bool
	hangs    bool
	held     int
	oldest   int64
	failure  string
	failed   int64
	mistaken int64
	streak   failureStreak
	rejected []Rejection   // the newest last
	applied  atomic.Uint64 // zxid of the last transaction that a stage AfterCommit has finished, in any pipeline

	consumer   *ConsumerStatus // nil unless the stage is a Consumer
	processing atomic.Bool     // a call of the Consumer is running, possibly from an earlier pipeline

	undecodable atomic.Bool         // see codecCheck
	plain       atomic.Pointer[Env] // see PlainValue; nil unless the stage is a running decoder

	skip atomic.Pointer[func(to messages.Zxid, done func(error))] // see SkipBatch; nil until the Consumer has run
}

// Status is the state of a stage at one moment.
type Status struct {
	ID, Place, Policy string
	State             string // starting, up, failed, or off: the stage has no work on a server of this role
	Hangs             bool   // a call hasn't returned within the limit
	Held              int    // how many items it has
	OldestUs          int64  // when it got the oldest of them, monotonic microseconds; 0: it has none
	LastFailure       string
	LastFailureMs     int64 // wall clock, milliseconds since 1970; 0: never
	LastMistakeMs     int64 // like LastFailureMs, for those failures that are a rule or call without effect
	UnstableUntilMs   int64 // wall clock; until then the stage counts as failing repeatedly, even while it is up
	Counters          map[string]int64
	Rejections        []Rejection     // the latest, the newest first
	Consumer          *ConsumerStatus // nil unless the stage is a Consumer

	NeverStarted bool // every attempt to start the stage in this process has failed, even if it is off now
	Undecodable  bool // the stage is a half of a Codec that cannot decode the stored values
}

// Rejection is a request that a stage has rejected.
type Rejection struct {
	TimeMs  int64 // wall clock, milliseconds since 1970
	Code    messages.ErrCode
	Op      messages.OpCode
	Path    string // "": the request names none
	Session messages.SessionID
	Reason  string // empty if the stage gave none

	nodes *rejectedNodes // nil if they are unknown
}

// refusalsKept is how many of them a stage's status has.
const refusalsKept = 5

// BoardOf is low-level server plumbing. It returns the board of a server.
func BoardOf(rt *engine.Runtime) *Board {
	return engine.Shared(rt, func() *Board { return &Board{rollouts: map[string]CodecRollout{}} })
}

// of finds or makes the statistics of a stage.
func (b *Board) of(s *Active) *Stats {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, stats := range b.order {
		if stats.ID == s.ID {
			return stats
		}
	}
	stats := &Stats{ID: s.ID, Place: s.Place, Policy: s.Policy, state: stateNames[stateOff], counters: map[string]*engine.Counter{}}
	b.order = append(b.order, stats)
	return stats
}

// All is low-level server plumbing. It lists the stages that have run on this server since its start, in the order of their configuration.
func (b *Board) All() []*Stats {
	b.mu.Lock()
	defer b.mu.Unlock()
	return append([]*Stats(nil), b.order...)
}

// CodecRollout is low-level server plumbing. It describes how far a codec that is not recorded has spread. The zero value means that all
// voters have it.
type CodecRollout struct {
	Unconfirmed bool              // a voter has not confirmed that it has the codec, so only an encoded write records it
	Lacking     messages.ServerID // a voter that has yet to get a working codec, so no write is encoded; 0 if none is known
}

// SetCodecRollout is low-level server plumbing. It publishes the state of the codec with the given id.
func (b *Board) SetCodecRollout(id string, r CodecRollout) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.rollouts[id] = r
}

// CodecRollout is low-level server plumbing. It returns the last published state of a codec.
func (b *Board) CodecRollout(id string) CodecRollout {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.rollouts[id]
}

// Status returns the present state of the stage.
func (s *Stats) Status() Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	status := Status{
		ID: s.ID, Place: s.Place.String(), Policy: s.Policy.String(), State: s.state, Hangs: s.hangs, Held: s.held, OldestUs: s.oldest,
		LastFailure: s.failure, LastFailureMs: max(s.failed, s.mistaken), LastMistakeMs: s.mistaken, Counters: map[string]int64{},
	}
	status.UnstableUntilMs = s.streak.untilMs
	status.NeverStarted = !s.wasUp && s.failed != 0
	status.Undecodable = s.undecodable.Load() && s.state != stateNames[stateOff]
	for name, c := range s.counters {
		status.Counters[name] = c.Load()
	}
	if s.consumer != nil {
		status.Consumer = new(*s.consumer)
	}
	status.Rejections = slices.Clone(s.rejected)
	slices.Reverse(status.Rejections)
	return status
}

// reject notes that items were rejected.
func (s *Stats) reject(items []*Item, wallMs int64) {
	s.Refused.Add(int64(len(items)))
	items = items[max(len(items)-refusalsKept, 0):]
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, i := range items {
		s.rejected = append(s.rejected, newRejection(i, wallMs))
	}
	if more := len(s.rejected) - refusalsKept; more > 0 {
		s.rejected = s.rejected[:copy(s.rejected, s.rejected[more:])]
	}
}

func (s *Stats) publish(state string, hangs bool, held int, oldest int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.state, s.hangs, s.held, s.oldest = state, hangs, held, oldest
	s.wasUp = s.wasUp || state == stateNames[stateUp]
}

func (s *Stats) fail(err error, wallMs int64) {
	s.Failures.Inc()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.streak.add(wallMs)
	s.failure, s.failed = err.Error(), wallMs
}

// mistake counts only the first mistake as a failure, because alerts take repeated failures for crashes. It keeps the text of a failure
// that makes the stage unstable or has stopped it.
func (s *Stats) mistake(err error, wallMs int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mistaken == 0 {
		s.Failures.Inc()
	}
	s.mistaken = wallMs
	if s.failed == 0 || (s.state == stateNames[stateUp] && wallMs >= s.streak.untilMs) {
		s.failure = err.Error()
	}
}

// maxCounters is the number of counters that a stage can define. Each of them is a series in the metrics.
const maxCounters = 1000

// counter finds or makes one of the stage's own counters.
func (s *Stats) counter(name string) *engine.Counter {
	s.mu.Lock()
	defer s.mu.Unlock()
	name = metric.Key(s.counters, name, maxCounters)
	c := s.counters[name]
	if c == nil {
		c = &engine.Counter{}
		s.counters[name] = c
	}
	return c
}
