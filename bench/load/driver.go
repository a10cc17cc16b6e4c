//go:build unix

package load

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/machine"
	"github.com/troupekeeper/troupe/bench/internal/socket"
	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/wire"
)

// run is one execution of a scenario.
type run struct {
	cfg      Config
	scenario Scenario
	phase    atomic.Int32
	loops    []*loop
	wait     sync.WaitGroup
	began    time.Time
	marks    struct{ start, from, to machine.Snapshot }

	bystanders   *machine.Meter // nil if other processes are not measured individually
	bystanderCPU time.Duration

	observed func(*Result) // see Config.Observe; may be nil

	warmed      bool   // the load ran before the measured time
	windowLimit string // what limits an open loop whose windows are full
}

// Run executes a scenario and returns what it measured. When ctx is cancelled
// it ends early with the results so far, marked as interrupted. The error is
// for what made measuring impossible; refused, lost and wrong answers are in
// the result, and [Result.Err] tells of them.
func Run(ctx context.Context, cfg Config, scenario Scenario) (*Result, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	if scenario.Check != nil {
		if err := scenario.Check(cfg); err != nil {
			return nil, fmt.Errorf("%s: %w", scenario.Name, err)
		}
	}
	if scenario.Prepare != nil && !cfg.SkipPrepare {
		if err := scenario.Prepare(ctx, cfg); err != nil {
			return nil, fmt.Errorf("%s: %w", scenario.Name, err)
		}
	}
	if err := socket.EnoughFiles(cfg.Sessions); err != nil {
		return nil, err
	}
	r := &run{cfg: cfg, scenario: scenario, began: time.Now()}
	if cfg.Rate > 0 {
		r.cfg.Window, r.windowLimit = openWindow(cfg, scenario)
	}
	if err := r.prepare(); err != nil {
		return nil, err
	}
	// Each loop keeps one of Go's processors busy, even while it waits.
	socket.AddProcessors(len(r.loops))
	defer socket.AddProcessors(-len(r.loops))

	r.marks.start = machine.Take(cfg.ServerPIDs)
	for _, l := range r.loops {
		r.wait.Go(l.run)
	}
	interrupted, err := r.direct(ctx)
	r.phase.Store(int32(phaseDrain))
	r.bystanderCPU = r.bystanders.Stop()
	r.wait.Wait()
	if err != nil {
		return nil, err
	}
	res := r.result(interrupted)
	r.addOpenLoop(res)
	_ = res.Judge() // the result keeps the failures
	if r.observed != nil {
		r.observed(res)
	}
	return res, nil
}

// RunClean runs a scenario and accepts only a complete run without errors.
func RunClean(ctx context.Context, cfg Config, scenario Scenario) (*Result, error) {
	r, err := Run(ctx, cfg, scenario)
	if err != nil {
		return nil, err
	}
	if r.Interrupted {
		return nil, fmt.Errorf("%s: %w", scenario.Name, ctx.Err())
	}
	if err := r.Err(); err != nil {
		return nil, err
	}
	return r, nil
}

// prepare makes the loops and deals the sessions out to them.
func (r *run) prepare() error {
	var addrs []*net.TCPAddr
	for _, server := range r.cfg.Servers {
		addr, err := net.ResolveTCPAddr("tcp", server)
		if err != nil {
			return fmt.Errorf("server %q: %w", server, err)
		}
		addrs = append(addrs, addr)
	}
	threads := min(r.cfg.Threads, r.cfg.Sessions)
	var skewed *keyspace.Zipf
	if r.cfg.Distribution.Name == "zipf" {
		skewed = keyspace.NewZipf(r.cfg.Keys.Count, r.cfg.Distribution.Exponent)
	}
	for i := range threads {
		load := r.scenario.Load(Part{
			Loop: i, Loops: threads, Window: r.cfg.Window, Keys: r.cfg.Keys.Count,
			Random: keyspace.NewRandom(rand.Uint64()), Keyspace: r.cfg.Keys, zipf: skewed,
		})
		l, err := newLoop(&r.cfg, i, load, &r.phase, r.began)
		if err != nil {
			return err
		}
		l.hangUp, l.round, l.pingAtEnd = r.scenario.HangUp, r.scenario.Round, r.scenario.Name == "idle"
		l.share = share(r.cfg.Requests, i, threads)
		if r.cfg.Rate > 0 {
			if l.pace, err = paceLoad(&r.cfg, r.scenario.Name, load, threads); err != nil {
				return err
			}
		}
		r.loops = append(r.loops, l)
	}
	for i := range r.cfg.Sessions {
		r.loops[i%threads].addSession(i, r.cfg.Servers[i%len(addrs)], addrs[i%len(addrs)])
	}
	return nil
}

// share divides requests among the loops; the first ones get what is left over.
func share(requests int64, i, loops int) int64 {
	n := requests / int64(loops)
	if int64(i) < requests%int64(loops) {
		n++
	}
	return n
}

// direct leads the loops through the phases up to the end of measured time.
func (r *run) direct(ctx context.Context) (interrupted bool, err error) {
	opened := func(l *loop) <-chan struct{} { return l.opened }
	if r.await(ctx, opened, 0) == waitCancelled {
		return true, fmt.Errorf("interrupted while sessions were being opened: %w", ctx.Err())
	}
	for _, l := range r.loops {
		if errors.Is(l.openErr, wire.ErrNoAnswer) {
			return false, wire.ExplainSilence(l.openErr, r.cfg.Servers...)
		}
		if refused, ok := errors.AsType[*refusedError](l.openErr); ok {
			return false, r.explainRefusal(refused)
		}
		if l.openErr != nil {
			return false, l.openErr
		}
	}
	done := func(l *loop) <-chan struct{} { return l.idle }
	warmup, err := r.awaitStart(ctx)
	if err != nil {
		return true, err
	}
	if r.warmed = warmup > 0; r.warmed {
		r.phase.Store(int32(phaseWarm))
		if r.await(ctx, done, warmup) == waitCancelled {
			interrupted = true
		}
	}
	if r.cfg.Observe != nil {
		connections := r.cfg.Sessions
		if r.scenario.Name == "churn" {
			connections *= 2 // a server also counts those that are still closing
		}
		r.observed = r.cfg.Observe(connections)
	}
	r.watchBystanders()
	r.marks.from = machine.Take(r.cfg.ServerPIDs)
	if !interrupted {
		r.phase.Store(int32(phaseMeasure))
		interrupted = r.await(ctx, done, r.cfg.Duration) == waitCancelled
	}
	if !interrupted {
		r.phase.Store(int32(phaseFinish))
		interrupted = r.await(ctx, done, 0) == waitCancelled
	}
	if interrupted {
		r.phase.Store(int32(phaseDrain))
		r.await(context.WithoutCancel(ctx), done, 0)
	}
	r.marks.to = machine.Take(r.cfg.ServerPIDs)
	return interrupted, nil
}

// waitEnd says why a wait ended.
type waitEnd int

const (
	waitSignalled waitEnd = iota
	waitTimedOut
	waitCancelled
)

// await waits until every loop has closed the channel, the time is over (0: no
// limit) or ctx is cancelled, and reports progress meanwhile.
func (r *run) await(ctx context.Context, signal func(*loop) <-chan struct{}, limit time.Duration) waitEnd {
	began := time.Now()
	var timeout <-chan time.Time
	if limit > 0 {
		timer := time.NewTimer(limit)
		defer timer.Stop()
		timeout = timer.C
	}
	ticker := time.NewTicker(progressInterval)
	defer ticker.Stop()
	last, lastAt := r.count(), began
	for _, l := range r.loops {
		for waiting := true; waiting; {
			select {
			case <-signal(l):
				waiting = false
			case <-timeout:
				return waitTimedOut
			case <-ctx.Done():
				return waitCancelled
			case now := <-ticker.C:
				count := r.count()
				r.report(now.Sub(began), limit, float64(count-last)/now.Sub(lastAt).Seconds())
				last, lastAt = count, now
			}
		}
	}
	return waitSignalled
}

// count returns the number of answers so far.
func (r *run) count() (n int64) {
	for _, l := range r.loops {
		n += l.answered.Load()
	}
	return n
}
