//go:build unix

package failover

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
)

const (
	// outageBeat is how often each client writes, and tries the next server
	// while it has none.
	outageBeat = 5 * time.Millisecond
	// outageRest is how many beats a client rests when it has tried all servers
	// in vain. Refusing connections takes a server time, which it needs for the
	// election, so this costs less than it hides: 30 ms with three servers.
	outageRest = 4
	// outageDial bounds one attempt to resume a session, since a server
	// without a leader may accept a connection and leave it at that.
	outageDial = 500 * time.Millisecond
	// outageReply is how long a client waits for a reply by default, before it tries the next server.
	outageReply = 5 * time.Second
	// maxWindow keeps the replies to a batch within the socket's buffer, because a client reads none until it has sent the batch.
	maxWindow = 1000
	// notAwaited replaces the time of a client that the last mark excludes.
	notAwaited = time.Duration(-1)
)

// Outage is a set of clients that write while servers fail. Each has its own session and key, sends a window of writes every 5 ms unless
// it is waiting for a reply, and resumes its session on the next server when its connection breaks.
type Outage struct {
	cfg     load.Config
	writers []*writer
	stop    chan struct{}
	wait    sync.WaitGroup

	replyTimeout, roundTrip atomic.Int64 // in nanoseconds

	mu    sync.Mutex
	mark  time.Time
	took  []time.Duration // of each client, since the mark; 0 while it can't write
	up    chan struct{}   // closed when nobody's is 0 any more, or a client failed
	fatal error

	tracker *tracker // of a fail-over; nil if outages are marked instead
	// unattributed holds each server's losses until they are added to impact. It is nil if outages are marked.
	unattributed []Losses
	impact       Impact
	causes       map[string]int64 // the number of disconnects and rejections by their cause
	lostClients  map[string]int   // see Report.Disconnected
}

// Times says how long after a mark a write begun after it was
// acknowledged.
type Times struct {
	// Any is the time until the first client's was, All until the last one's.
	Any, All time.Duration
}

// Start opens sessions of that many clients, spread over the servers of
// cfg, and lets them write to keys that exist already. Stop it in any case.
func Start(cfg load.Config, clients int) (*Outage, error) { return start(cfg, clients, nil) }

// start calls prepare, unless it is nil, before the first write.
func start(cfg load.Config, clients int, prepare func(*Outage)) (*Outage, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	if clients < 1 || clients > cfg.Keys.Count {
		return nil, fmt.Errorf("invalid number of clients %d: must be 1 to %d, because each needs its own key", clients, cfg.Keys.Count)
	}
	if cfg.Window > maxWindow {
		return nil, fmt.Errorf("invalid window %d: must be 1 to %d", cfg.Window, maxWindow)
	}
	// A value must have room for its number.
	cfg.Keys.ValueBytes = max(cfg.Keys.ValueBytes, keyspace.ValueHeadBytes)
	o := &Outage{cfg: cfg, stop: make(chan struct{}), causes: map[string]int64{}, lostClients: map[string]int{}}
	o.SetReplyTimeout(outageReply)
	for i := range clients {
		w := &writer{outage: o, key: uint32(i), at: i % len(cfg.Servers)}
		w.client.Access, w.client.SessionTimeout = cfg.Access, cfg.SessionTimeout
		if err := w.client.Dial(cfg.Servers[w.at], cfg.ReplyTimeout); err != nil {
			servers := len(cfg.Servers)
			err = wire.ExplainConnLimit(err, cfg.Servers[w.at], i/servers, (clients-w.at+servers-1)/servers)
			return nil, errors.Join(err, o.Stop())
		}
		o.writers = append(o.writers, w)
	}
	if prepare != nil {
		prepare(o)
	}
	o.Mark()
	for i, w := range o.writers {
		o.wait.Go(func() {
			if err := w.run(); err != nil {
				o.fail(w, fmt.Errorf("client %d: %w", i, err))
			}
		})
	}
	return o, nil
}

// SetReplyTimeout sets how long a client waits for each further reply before it gives up its connection. The default is 5 seconds.
func (o *Outage) SetReplyTimeout(timeout time.Duration) { o.replyTimeout.Store(int64(timeout)) }

// SetRoundTrip specifies the round trip between the servers, which is 0 by default. Clients then allow more time for resuming a session.
func (o *Outage) SetRoundTrip(roundTrip time.Duration) { o.roundTrip.Store(int64(roundTrip)) }

func (o *Outage) roundTrips(n int64) time.Duration { return time.Duration(n * o.roundTrip.Load()) }

// Mark starts the clock: what happens now may cause an outage.
func (o *Outage) Mark() { o.MarkExcept(-1) }

// MarkExcept is like Mark, but Recovered ignores the clients that started on the server with the given index. At least one client must
// have started on another server.
func (o *Outage) MarkExcept(server int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.mark, o.took, o.up = time.Now(), make([]time.Duration, len(o.writers)), make(chan struct{})
	for client := range o.took {
		if client%len(o.cfg.Servers) == server {
			o.took[client] = notAwaited
		}
	}
	if o.fatal != nil {
		close(o.up)
	}
}

// acknowledged notes a write that a client began at that time.
func (o *Outage) acknowledged(w *writer, begun time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	w.trouble = nil
	w.counts.Writes++
	if o.tracker != nil {
		o.tracker.wrote(int(w.key), time.Now())
	}
	if o.took[w.key] != 0 || begun.Before(o.mark) {
		return
	}
	o.took[w.key] = time.Since(o.mark)
	if o.fatal == nil && !slices.Contains(o.took, 0) {
		close(o.up)
	}
}

// stopped records that a client has completed or given up its last write.
func (o *Outage) stopped(w *writer) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.tracker != nil {
		o.tracker.stop(int(w.key), time.Now(), w.trouble == nil)
	}
}

// fail notes that a client cannot go on.
func (o *Outage) fail(w *writer, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if errors.Is(err, wire.ErrWrongAnswer) {
		w.counts.WrongReplies++
		o.impact.WrongReplies++
	}
	up := o.fatal != nil || !slices.Contains(o.took, 0)
	if o.fatal = errors.Join(o.fatal, err); !up {
		close(o.up)
	}
}

// Recovered waits until every client has had a write acknowledged that it began
// after the last mark. The error says that this took longer than the limit, or
// that a client lost its session.
func (o *Outage) Recovered(ctx context.Context, limit time.Duration) (Times, error) {
	o.mu.Lock()
	up := o.up
	o.mu.Unlock()
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-up:
	case <-ctx.Done():
		return Times{}, ctx.Err()
	case <-timer.C:
		return Times{}, fmt.Errorf("not every client could write within %v: %w", limit, o.troubles())
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.fatal != nil {
		return Times{}, o.fatal
	}
	took := o.awaited()
	return Times{Any: slices.Min(took), All: slices.Max(took)}, nil
}

// awaited returns the times of the clients that the last mark includes. The caller must hold the lock.
func (o *Outage) awaited() []time.Duration {
	return slices.DeleteFunc(slices.Clone(o.took), func(took time.Duration) bool { return took == notAwaited })
}

// troubles joins what kept each client from writing last.
func (o *Outage) troubles() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	able, awaited := 0, o.awaited()
	for _, took := range awaited {
		if took != 0 {
			able++
		}
	}
	all := fmt.Errorf("%d of %d clients could write", able, len(awaited))
	for _, w := range o.writers {
		all = errors.Join(all, w.trouble)
	}
	return all
}

// Stop stops the clients. The error reports that a client lost its session, received a wrong reply or could not read its key back.
func (o *Outage) Stop() error {
	close(o.stop)
	o.wait.Wait()
	for _, w := range o.writers {
		if w.client.IsOpen() {
			w.client.Close()
		}
	}
	return o.fatal
}
