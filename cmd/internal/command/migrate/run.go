package migrate

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// window is the maximum number of tasks in flight.
const window = 64

const (
	progressInterval = 200 * time.Millisecond
	retryBackoff     = 100 * time.Millisecond // delay after a lost connection; the client waits longer if necessary
)

// ErrNothing indicates that neither service has the starting node.
var ErrNothing = errors.New("neither A nor B has this node")

// ErrLimit indicates that a walk stopped because it reached Options.Limit.
var ErrLimit = errors.New("reached the limit on differences")

// Comparison is a walk over two connected services.
type Comparison struct {
	o        Options
	walk     *Walk
	sides    [2]*side
	inFlight []*flight // in the order in which they were sent
	pace     readPace
	before   int64 // differences found by earlier runs
	total    int64 // node count of the larger side; 0 if unknown
	began    time.Time
	shown    time.Time // when Options.Progress was last called
	lost     time.Time // time of the first failure since the last reply; zero if there is none
}

// flight is a task in flight.
type flight struct {
	task  *Task
	calls [2][]*client.Call
}

// pending returns a channel to wait on, or nil if all replies have arrived.
func (f *flight) pending() <-chan struct{} {
	for _, calls := range f.calls {
		for _, c := range calls {
			select {
			case <-c.Done:
			default:
				return c.Done
			}
		}
	}
	return nil
}

// ConnectComparison opens a session with each service. The caller must call Close.
func ConnectComparison(ctx context.Context, o Options) (*Comparison, error) {
	o, err := o.complete()
	if err != nil {
		return nil, err
	}
	c := &Comparison{o: o, walk: newWalk(o), sides: [2]*side{newSide("A", o.A), newSide("B", o.B)}, pace: readPace{rate: float64(o.Rate)}}
	c.before = c.walk.sum.Differences
	for _, s := range c.sides {
		if err := s.connect(ctx); err != nil {
			c.Close()
			return nil, err
		}
	}
	if o.Path == messages.RootPath {
		for _, s := range c.sides {
			c.total = max(c.total, s.total(ctx))
		}
	}
	return c, nil
}

// Close closes the sessions.
func (c *Comparison) Close() {
	for _, s := range c.sides {
		s.close()
	}
}

// Position returns the walk's current position. It may be called after Run has returned, or from Options.Progress.
func (c *Comparison) Position() *Position { return c.walk.Position() }

// Progress returns the counts so far and an estimate of the fraction completed.
func (c *Comparison) Progress() Progress {
	p := Progress{Counts: c.walk.sum, Done: c.walk.done, Took: time.Since(c.began)}
	if c.total > 0 {
		p.Done = float64(p.Nodes) / float64(c.total)
	}
	p.Done = min(p.Done, 1)
	return p
}

// Run compares the trees and returns nil when it has finished, whether or not it found differences. After an error, Position returns
// the point to resume from.
func (c *Comparison) Run(ctx context.Context) error {
	c.began = time.Now()
	timer := time.NewTimer(0)
	defer timer.Stop()
	for !c.walk.Finished() {
		if err := c.collect(ctx); err != nil {
			return err
		}
		now := time.Now()
		if now.Sub(c.shown) > progressInterval {
			c.shown = now
			c.o.Progress(c.Progress())
		}
		wait := c.pace.wait(now)
		if wait == 0 && len(c.inFlight) < window {
			var t *Task
			if t, wait = c.walk.Next(now); t != nil {
				c.send(t)
				continue
			}
		}
		if wait == 0 {
			wait = progressInterval
		}
		timer.Reset(wait)
		var answer <-chan struct{}
		if len(c.inFlight) > 0 {
			answer = c.inFlight[0].pending()
		}
		if answer == nil && len(c.inFlight) > 0 {
			continue
		}
		select {
		case <-answer:
		case <-timer.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	if c.walk.startMissing {
		return fmt.Errorf("%w: %s", ErrNothing, c.o.Path)
	}
	return nil
}

func (c *Comparison) send(t *Task) {
	f := &flight{task: t}
	for i, s := range c.sides {
		f.calls[i] = s.send(t, c.walk.what(t.Path))
	}
	c.inFlight = append(c.inFlight, f)
	c.pace.spend(1)
}

// collect processes the replies that have arrived, oldest first.
func (c *Comparison) collect(ctx context.Context) error {
	for len(c.inFlight) > 0 && c.inFlight[0].pending() == nil {
		f := c.inFlight[0]
		c.inFlight[0] = nil
		c.inFlight = c.inFlight[1:]
		if s, err := c.take(f); err != nil {
			c.walk.GiveBack(f.task)
			if err := c.recover(ctx, s, err); err != nil {
				return err
			}
			continue
		}
		c.lost = time.Time{}
		if c.o.Limit > 0 && c.walk.sum.Differences-c.before >= c.o.Limit && !c.walk.Finished() {
			return ErrLimit
		}
	}
	return nil
}

// take passes a task's replies to the walk, or returns the side that failed and its error.
func (c *Comparison) take(f *flight) (*side, error) {
	bytes := 0
	for _, calls := range f.calls {
		n := 0
		for _, call := range calls {
			n += len(call.Body)
		}
		bytes = max(bytes, n)
	}
	c.pace.spend(float64(bytes) / bytesOfNode)
	if f.task.List {
		var names [2]Names
		for i, s := range c.sides {
			var err error
			if names[i], err = s.names(f.calls[i]); err != nil {
				return s, err
			}
		}
		c.walk.Listed(f.task, names[0], names[1])
		return nil, nil
	}
	var nodes [2]*Node
	for i, s := range c.sides {
		var err error
		if nodes[i], err = s.node(f.calls[i], f.task.Denied[i]); err != nil {
			return s, err
		}
	}
	c.walk.Looked(f.task, nodes[0], nodes[1], time.Now())
	return nil, nil
}

// recover is called for each task that failed on one side. The client reconnects automatically as long as its session is alive.
func (c *Comparison) recover(ctx context.Context, s *side, cause error) error {
	if c.lost.IsZero() {
		c.lost = time.Now()
		c.o.Lost(s.name, cause)
	}
	if err := s.c.Err(); errors.Is(err, client.ErrAuthFailed) {
		return fmt.Errorf("%s: %w", s.name, err)
	}
	if time.Since(c.lost) > c.o.Patience {
		return fmt.Errorf("%s: %w", s.name, cause)
	}
	c.pace.pause(time.Now(), retryBackoff)
	if s.c.Err() == nil {
		return nil
	}
	limited, stop := context.WithDeadline(ctx, c.lost.Add(c.o.Patience))
	defer stop()
	old := s.o
	defer func() { s.o = old }()
	s.o.Wait = true
	s.c.Abandon()
	return s.connect(limited)
}
