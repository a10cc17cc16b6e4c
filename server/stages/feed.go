package stages

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sort"
	"sync"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
)

// FeedID is the ID of the change feed's stage.
const FeedID = "feed"

// Event is one committed transaction with what it has changed below a path.
type Event struct {
	Zxid    messages.Zxid
	Time    int64 // the proposer's clock, milliseconds since 1970
	Session messages.SessionID
	Changes []Change
	// Timeline is the id of the transaction's timeline; see custom.Timelines.
	Timeline messages.Zxid
}

// Change is one node's change. Type is created, changed, deleted or acl.
type Change struct {
	Type      string         `json:"type"`
	Path      string         `json:"path"`
	Data      []byte         `json:"data,omitempty"`      // of created and changed
	ACL       []messages.ACL `json:"-"`                   // of created and acl
	Ephemeral bool           `json:"ephemeral,omitempty"` // of created
	Version   int32          `json:"version,omitempty"`   // of changed and acl: the one that the node has now
}

// JSON encodes the event as the change feed and the webhook send it.
func (e *Event) JSON() ([]byte, error) {
	return json.Marshal(struct {
		Zxid     string   `json:"zxid"`
		Timeline string   `json:"timeline"`
		Time     int64    `json:"time"`
		Session  string   `json:"session"`
		Changes  []Change `json:"changes"`
	}{e.Zxid.String(), e.Timeline.String(), e.Time, e.Session.String(), e.Changes})
}

// ErrFeedGone tells that the feed can't go on where it is asked to: this server doesn't have the transactions any more, or
// never had them one by one. Another server may; else the reader must read the nodes anew and go on from there.
var ErrFeedGone = errors.New("the changes after that zxid are not available on this server")

// ErrFeedRewound means that a restore or a recovery may have undone changes that the reader has received. It wraps ErrFeedGone, and no
// other server can continue there either.
var ErrFeedRewound = fmt.Errorf("%w: a restore or a recovery has started a new timeline", ErrFeedGone)

// ErrFeedNotYet tells that the server has not served since it was started.
var ErrFeedNotYet = errors.New("the server is not serving yet")

// Now, as the place to begin, means behind what is committed.
const Now = ^messages.Zxid(0)

const (
	feedKept  = 8192 // transactions that are kept in memory, unless they exceed feedBytes
	feedBytes = 32 << 20
	feedBatch = 1024    // transactions that a reader takes at once …
	feedAhead = 4 << 20 // … and about how many bytes of them it may have in hand
)

// Feed is the ordered stream of committed changes on one server. It outlives the pipelines that its stage belongs to.
//
// It keeps at most 16,384 transactions or 64 MiB in memory, and about 4 MiB for each reader. Older changes are read from the log.
type Feed struct {
	mu     sync.Mutex
	env    *custom.Env          // of the stage that there was last; nil before the first
	base   messages.Zxid        // the zxid before the first that is kept
	last   messages.Zxid        // what the feed has seen
	kept   []*messages.Proposal // (base, last]
	bytes  int
	change chan struct{} // closed when there are new transactions; nil while no reader waits

	timelines custom.Timelines
}

// NewFeed makes the feed of a server.
func NewFeed() *Feed { return &Feed{} }

// Stage is the feed's stage. It has no Filter, because readers choose their paths later, and their positions advance with every
// transaction. Reads never pass its hook point.
func (f *Feed) Stage() custom.Spec {
	return custom.Spec{
		ID: FeedID, Place: custom.AfterCommit, Policy: custom.PassOn,
		Help: "Streams the committed changes under a path in order, at /feed on the admin port and through a Go API. A reader can resume from " +
			"any recent zxid.",
		New: func(env *custom.Env) (custom.Stage, error) {
			last, timelines := env.LastZxid(), env.Timelines()
			f.mu.Lock()
			defer f.mu.Unlock()
			if f.env == nil {
				f.base, f.last = last, last
			}
			f.env, f.timelines = env, timelines
			f.wake()
			return &feedStage{f}, nil
		},
	}
}

type feedStage struct{ feed *Feed }

// ResumeAfter implements actors.StageResumer.
func (s *feedStage) ResumeAfter() messages.Zxid {
	s.feed.mu.Lock()
	defer s.feed.mu.Unlock()
	return s.feed.last
}

// Gap implements actors.StageGapper.
func (s *feedStage) Gap(_, to messages.Zxid) {
	f := s.feed
	f.mu.Lock()
	defer f.mu.Unlock()
	if to <= f.last {
		return
	}
	f.base, f.last, f.kept, f.bytes = to, to, nil, 0
	f.wake()
}

// Handle implements actors.Stage.
func (s *feedStage) Handle(batch []custom.Item) []custom.Item {
	f := s.feed
	f.mu.Lock()
	defer f.mu.Unlock()
	for i := range batch {
		txn := batch[i].Txn()
		if txn.Header.Zxid <= f.last {
			continue // an earlier pipeline's stage has had it
		}
		f.kept = append(f.kept, txn)
		f.last = txn.Header.Zxid
		f.bytes += len(txn.Encoded)
	}
	f.trim()
	f.wake()
	return batch
}

// trim drops the oldest transactions down to both limits once either limit is exceeded twofold.
func (f *Feed) trim() {
	if len(f.kept) < 2*feedKept && f.bytes < 2*feedBytes {
		return
	}
	n := 0
	for ; len(f.kept)-n > feedKept || f.bytes > feedBytes; n++ {
		f.bytes -= len(f.kept[n].Encoded)
	}
	f.base = f.kept[n-1].Header.Zxid
	f.kept = append(make([]*messages.Proposal, 0, len(f.kept)+feedBatch), f.kept[n:]...) // readers may still use the old array
}

func (f *Feed) wake() {
	if f.change != nil {
		close(f.change)
		f.change = nil
	}
}

// Subscription reads the feed. It is for one goroutine.
type Subscription struct {
	feed  *Feed
	path  string
	at    messages.Zxid
	ready []*Event
	bytes int // of the transactions of ready, as it was filled

	timelines custom.Timelines // as of the last read
	claimed   *messages.Zxid   // see OnTimeline; nil once it has been checked
}

// Wait blocks until the feed's stage has started, so that Subscribe no longer returns ErrFeedNotYet. The stage starts on its own
// goroutine, which can be shortly after the server has begun to serve.
func (f *Feed) Wait(ctx context.Context) error {
	f.mu.Lock()
	if f.env != nil {
		f.mu.Unlock()
		return nil
	}
	if f.change == nil {
		f.change = make(chan struct{})
	}
	started := f.change
	f.mu.Unlock()
	select {
	case <-started:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("wait for the change feed to start: %w", ctx.Err())
	}
}

// Subscribe begins to read behind a zxid, or Now: the changes of path and everything below it. after is that of the last event
// which the reader has dealt with, from this server or another one of the ensemble.
func (f *Feed) Subscribe(path string, after messages.Zxid) (*Subscription, error) {
	if !messages.ValidPath(path) {
		return nil, fmt.Errorf("invalid path %q: it must be an absolute znode path, such as /app", path)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.env == nil {
		return nil, ErrFeedNotYet
	}
	if after == Now {
		after = max(f.last, f.timelines.Of(Now))
	}
	return &Subscription{feed: f, path: path, at: after, timelines: f.timelines}, nil
}

// OnTimeline specifies the timeline of the zxid that was passed to Subscribe. Next then fails if this server has that zxid on another
// timeline. Only this check detects that an ensemble which was started from a backup has reused the zxid.
func (s *Subscription) OnTimeline(id messages.Zxid) { s.claimed = &id }

// Timeline returns the id of the timeline that At belongs to.
func (s *Subscription) Timeline() messages.Zxid { return s.timelines.Of(s.At()) }

// checkTimeline returns an error if the reader has seen a history that this server's data does not continue.
func (s *Subscription) checkTimeline() error {
	own := s.timelines.Of(s.at)
	switch {
	case s.timelines.Abandoned(s.at), s.claimed != nil && *s.claimed < own:
		return fmt.Errorf("%w after %v; read the nodes again", ErrFeedRewound, s.at)
	case s.claimed != nil && *s.claimed != own: // this server may be the one that has missed a recovery
		return fmt.Errorf("%w: it does not have the timeline %v", ErrFeedGone, *s.claimed)
	}
	s.claimed = nil
	return nil
}

// At is how far the reader has come: the zxid of the last event that Next has given, or a later one when nothing below the path
// has changed since. The feed may be taken up there.
func (s *Subscription) At() messages.Zxid {
	if len(s.ready) > 0 {
		return s.ready[0].Zxid - 1
	}
	return s.at
}

// Buffered returns the number of events that Next can return without reading the feed again.
func (s *Subscription) Buffered() int { return len(s.ready) }

// Next waits for the next event and gives it. The error is ErrFeedGone, or the context's.
func (s *Subscription) Next(ctx context.Context) (*Event, error) {
	for len(s.ready) == 0 {
		wait, err := s.read()
		if err != nil {
			return nil, err
		}
		if wait == nil {
			continue
		}
		select {
		case <-wait:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	e := s.ready[0]
	s.ready[0], s.ready = nil, s.ready[1:]
	return e, nil
}

// read takes what there is. It gives what to wait for when there is nothing.
func (s *Subscription) read() (wait <-chan struct{}, err error) {
	s.ready, s.bytes = nil, 0
	f := s.feed
	f.mu.Lock()
	if f.change == nil {
		f.change = make(chan struct{})
	}
	env, base, wait := f.env, f.base, f.change
	s.timelines = f.timelines
	var list []*messages.Proposal
	if s.at >= base {
		n := sort.Search(len(f.kept), func(i int) bool { return f.kept[i].Header.Zxid > s.at })
		list = f.kept[n:min(len(f.kept), n+feedBatch)]
	}
	f.mu.Unlock()
	if err := s.checkTimeline(); err != nil {
		return nil, err
	}
	switch {
	case s.at >= base && len(list) == 0:
		return wait, nil
	case s.at >= base:
		for i := 0; i < len(list) && s.bytes < feedAhead; i++ {
			s.take(list[i])
		}
		return nil, nil
	}
	n := 0
	err = env.History(s.at, func(txn *messages.Proposal) bool {
		if txn.Header.Zxid > base {
			return false // that is in memory
		}
		s.take(txn)
		n++
		return n < 4*feedBatch && s.bytes < feedAhead
	})
	switch {
	case err == nil && n == 0:
		s.at = base // nothing was committed in between
	case errors.Is(err, custom.ErrLogBehind) && n == 0:
		return wait, nil
	case err != nil && n == 0:
		return nil, fmt.Errorf("%w: the available changes start after %v, but %v was requested: %w", ErrFeedGone, base, s.at, err)
	}
	return nil, nil
}

func (s *Subscription) take(txn *messages.Proposal) {
	s.at = txn.Header.Zxid
	var changes []Change
	for _, c := range custom.TxnChanges(txn) {
		if messages.HasPathPrefix(c.Path, s.path) {
			changes = append(changes, Change{
				Type: changeTypes[c.Op], Path: c.Path, Data: slices.Clone(c.Data), ACL: slices.Clone(c.ACL), Version: c.Version,
				Ephemeral: c.Ephemeral && c.Op == messages.OpCreate,
			})
		}
	}
	if len(changes) > 0 {
		s.bytes += len(txn.Encoded)
		s.ready = append(s.ready, &Event{
			Zxid: s.at, Time: txn.Header.Time, Session: txn.Header.Session, Changes: changes, Timeline: s.timelines.Of(s.at),
		})
	}
}

var changeTypes = map[messages.OpCode]string{
	messages.OpCreate: "created", messages.OpSetData: "changed", messages.OpDelete: "deleted", messages.OpSetACL: "acl",
}
