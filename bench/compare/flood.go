//go:build unix

package compare

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/bench/wire"
)

// The tags of the requests that are sent as [wire.OpRecipe].
const (
	tagSmallWrite = iota
	tagWatch
)

// batchBytes bounds the values in one write call, because a session copies the bytes that its socket does not accept.
const batchBytes = 64 << 10

// FloodResult holds the measurements of one run.
type FloodResult struct {
	Read, Write figure.Latency // of the quiet client
	Flood       *load.Result   // successful requests only
	// QuietFailed and FloodFailed count requests. FloodLost counts connections, including failed attempts to open one.
	QuietFailed, FloodFailed, FloodLost FloodFailures
}

// FloodFailures counts failures of one kind, including those before and after the measured time.
type FloodFailures struct {
	Count int
	First error
}

func (f *FloodFailures) add(n int, err error) {
	f.Count += n
	f.First = cmp.Or(f.First, err)
}

// RunFlood measures a quiet client during the flood l. All clients connect to the first server of cfg, which must have the keys of cfg.
func RunFlood(ctx context.Context, cfg load.Config, l Flood) (*FloodResult, error) {
	cfg.Servers, cfg.Sessions, cfg.Window = cfg.Servers[:1], l.sessions, l.window
	f := &flood{
		Flood: l, quiet: &quietClient{cfg: cfg}, open: make([]bool, l.sessions), sent: make([]int, l.sessions),
		small: cfg.Keys, smallWrite: appendSet(nil, cfg.Keys, uint32(cfg.Keys.Count-1)), opening: make(map[*load.Session]bool),
	}
	root := fmt.Sprintf("%s/%dx%d", cfg.Keys.Root, l.keys, l.valueBytes)
	cfg.Keys = keyspace.Keyspace{Root: root, Count: l.keys, ValueBytes: l.valueBytes, PerDir: keyspace.KeysMax}
	if err := scenario.Prepare(ctx, cfg); err != nil {
		return nil, err
	}
	if err := load.Drive(cfg, f, func(c *load.Control) error { return f.run(ctx, c, cfg) }); err != nil {
		return nil, err
	}
	return &f.result, nil
}

// flood keeps the window of each session full, as far as its socket accepts requests.
type flood struct {
	load.Quiet
	Flood
	control    *load.Control
	quiet      *quietClient
	small      keyspace.Keyspace // the quiet client's keys
	smallWrite []byte
	open       []bool // by session, like sent
	sent       []int
	toOpen     []*load.Session
	opening    map[*load.Session]bool
	started    int // sessions so far
	draining   bool
	result     FloodResult
}

func (f *flood) run(ctx context.Context, c *load.Control, cfg load.Config) error {
	f.control = c
	c.Supervise(f.dropped, true)
	for i := range f.sessions {
		f.toOpen = append(f.toOpen, c.Session(i))
	}
	var quiet sync.WaitGroup
	defer quiet.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	quiet.Go(func() {
		if err := f.quiet.run(ctx, &f.result); err != nil {
			cancel(err)
		}
	})
	if err := f.pollUntil(ctx, func() bool { return c.Now() >= cfg.Warmup && f.started+f.result.FloodLost.Count >= f.sessions }); err != nil {
		return err
	}
	c.Begin(cfg.Duration)
	f.quiet.end.Store(new(time.Now().Add(cfg.Duration)))
	err := f.pollUntil(ctx, f.quiet.done.Load)
	f.result.Flood = c.End("neighbor", f.Name, err != nil)
	if err != nil {
		return err
	}
	f.draining = true
	return f.pollUntil(ctx, f.drained)
}

func (f *flood) pollUntil(ctx context.Context, done func() bool) error {
	for ctx.Err() == nil && !done() {
		if err := f.control.Poll(time.Second); err != nil {
			return err
		}
		for i := range f.sessions {
			f.fill(f.control.Session(i))
		}
	}
	return context.Cause(ctx)
}

func (f *flood) fill(s *load.Session) {
	i := s.Index()
	ready := func() bool { return !f.draining && f.open[i] && s.Outstanding() < f.window }
	for ready() && !f.control.Congested(s) {
		for size := 0; size < batchBytes && ready(); size += f.valueBytes {
			f.send(f, s, f.sent[i])
			f.sent[i]++
		}
		f.control.Flush(s)
	}
}

// drained reports whether every request and handshake has completed or failed.
func (f *flood) drained() bool {
	for i := range f.sessions {
		if f.control.Session(i).Outstanding() > 0 {
			return false
		}
	}
	return len(f.opening) == 0
}

// Tick opens the missing sessions. Waiting for a tick limits the rate of attempts while the server is down.
func (f *flood) Tick(time.Duration, []*load.Session) {
	for _, s := range f.toOpen {
		f.Closed(s)
	}
	f.toOpen = nil
}

// Closed opens a new session in place of s.
func (f *flood) Closed(s *load.Session) bool {
	if !f.draining {
		f.opening[s] = true
		f.control.Open(s, 0)
	}
	return false
}

// Start lets fill send on a new session.
func (f *flood) Start(s *load.Session) {
	delete(f.opening, s)
	f.open[s.Index()], f.sent[s.Index()] = true, 0
	f.started++
}

// Expected leaves all error codes to Answered.
func (f *flood) Expected(wire.Op, int32) bool { return true }

// Answered counts a reply toward the rate or as a failure.
func (f *flood) Answered(s *load.Session, op wire.Op, tag uint32, code int32) {
	want := int32(wire.CodeOK)
	if op == wire.OpRecipe && tag == tagWatch {
		want = wire.CodeNoNode
	} else if op == wire.OpRecipe && code == wire.CodeOK {
		if err := wire.CheckStat(s.Answer(), f.small.ValueBytes); err != nil {
			s.Fail(err)
		}
	}
	if code == want {
		s.Record(op, s.Reply().Latency)
	} else {
		f.result.FloodFailed.add(1, fmt.Errorf("%s returned %s", op, wire.CodeName(code)))
	}
}

func (f *flood) dropped(s *load.Session, err error) {
	f.result.FloodLost.add(1, err)
	f.result.FloodFailed.add(s.Outstanding(), err)
	delete(f.opening, s)
	f.open[s.Index()] = false
	f.toOpen = append(f.toOpen, s)
}
