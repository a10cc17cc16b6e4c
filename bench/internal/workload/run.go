//go:build unix

package workload

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/internal/owned"
	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
)

const progressInterval = 250 * time.Millisecond

// runner is the state of one run. It is the load of the event loop.
type runner struct {
	load.Quiet
	w       *Workload
	cfg     load.Config
	control *load.Control
	report  *Report
	random  *keyspace.Random

	root    string
	created *owned.Tree // nil until the root may exist
	trees   []*tree
	byPath  map[string]*node
	clients []*client   // by session index: first one probe per server, then the groups
	groups  [][]*client // by group index
	serial  uint32      // numbers the values and the names that clients create
	record  []byte      // reused to encode requests

	watchLists [listCount][]byte // reused to encode setWatches requests

	busy          int       // outstanding requests, and sessions that are connecting or closing
	reacting      int       // outstanding requests that are reactions to events
	owed          int       // one-shot watches that have been triggered, but whose events have not arrived
	subscribers   []*client // clients that have had persistent watches
	deferred      []*client // clients whose next operation cannot start in a callback
	ending        endings
	lastProgress  time.Duration
	stopped       bool // the phases are over, and callbacks are ignored
	latency       [kindCount]*hdrhistogram.Histogram
	delays        *hdrhistogram.Histogram // see load.OpenLoop.SendDelay
	replies       int64
	stage         load.Progress
	began, showed time.Time // of the stage, and of its last progress report

	measuring    bool             // a measured phase is running
	succeeded    bool             // an operation of the phase has succeeded
	halted       bool             // the run is ending early, and sends no more requests
	disturbed    bool             // a request or connection has failed
	fatal        error            // ends the run at the next poll
	notes        map[string]int64 // see note
	floorZxid    int64            // a server with this zxid has applied the writes of all earlier phases
	avoidUntil   []time.Duration  // by server; see nextServer
	phaseEnd     time.Duration    // when the duration of the running phase is over
	lastRecovery time.Duration    // when an outage of a client last ended
	nextSweep    time.Duration
	suspected    time.Duration // the value of lastProgress for which suspectServers has sent requests

	probingExpiry bool                   // a request of probeExpiry is outstanding
	missing       int                    // events whose absence has ended the run
	failedKinds   kindSet                // operations that were lost or refused in the running phase
	failed        map[*phaseSpec]kindSet // the same for each measured phase
}

// Run creates the workload's tree below cfg.Keys.Root, runs its phases and removes the tree, even if ctx is canceled. Of cfg it uses
// the servers, access, timeouts, server processes, StartAt, Progress and Observe.
//
// The error reports that the run was interrupted or failed, for example because of a wrong reply; the report then holds
// the results so far. Thresholds and rates do not affect the error; [Report.Err] covers all failures.
func Run(ctx context.Context, cfg load.Config, w *Workload) (*Report, error) {
	defaults := load.DefaultConfig()
	cfg.Sessions, cfg.Window, cfg.Threads = len(cfg.Servers)+w.clients(), 1, 1
	cfg.Keys = keyspace.Keyspace{Root: cfg.Keys.Root, Count: max(1, w.nodes())}
	cfg.Warmup, cfg.Duration, cfg.Requests, cfg.Rate, cfg.Distribution = 0, 0, 0, 0, defaults.Distribution
	r := newRunner(cfg, w)
	if err := cfg.Validate(); err != nil {
		return r.report, err
	}
	// The loop derives from the Config's session timeout how often it checks for sessions that need a ping.
	for _, g := range w.groups {
		if g.timeout > 0 {
			cfg.SessionTimeout = min(cfg.SessionTimeout, g.timeout)
		}
	}
	err := r.setUp(ctx)
	if err != nil && errors.Is(err, ctx.Err()) {
		err = fmt.Errorf("interrupted while creating nodes: %w", err)
	}
	if err == nil {
		err = load.Drive(cfg, r, func(c *load.Control) error { return r.runPhases(ctx, c) })
	}
	if err != nil {
		err = fmt.Errorf("%s: %w", w.Name, err)
	}
	remains, cleanErr := r.cleanUp(context.WithoutCancel(ctx))
	switch {
	case cleanErr != nil:
		r.report.Warnings = append(r.report.Warnings, fmt.Sprintf("%s was not removed: %v", r.root, cleanErr))
		cleanErr = fmt.Errorf("%s: remove the workload's nodes: %w", w.Name, cleanErr)
	case remains:
		r.report.Warnings = append(r.report.Warnings, r.root+" remains on the server, because another client has created nodes in it")
	}
	r.conclude(err, cleanErr)
	return r.report, errors.Join(err, cleanErr)
}

func newRunner(cfg load.Config, w *Workload) *runner {
	r := &runner{
		w: w, cfg: cfg, report: &Report{}, random: keyspace.NewRandom(mathrand.Uint64()), byPath: map[string]*node{},
		notes: map[string]int64{}, avoidUntil: make([]time.Duration, len(cfg.Servers)), failed: map[*phaseSpec]kindSet{},
		root: path.Join(cfg.Keys.Root, w.Name+"-"+strings.ToLower(rand.Text()[:8])),
	}
	for _, spec := range w.trees {
		r.trees = append(r.trees, newTree(spec, r.root, r.byPath))
	}
	for range cfg.Servers {
		r.clients = append(r.clients, &client{timeout: cfg.SessionTimeout, probe: true})
	}
	for _, g := range w.groups {
		for range g.count {
			c := &client{timeout: cfg.SessionTimeout}
			if g.timeout > 0 {
				c.timeout = g.timeout
			}
			r.clients = append(r.clients, c)
		}
		r.groups = append(r.groups, r.clients[len(r.clients)-g.count:])
	}
	return r
}

func (r *runner) probes() []*client { return r.clients[:len(r.cfg.Servers)] }

func (r *runner) runPhases(ctx context.Context, control *load.Control) error {
	defer func() { r.stopped = true }()
	r.control = control
	control.Supervise(r.dropped, r.w.continueOnError)
	for i, c := range r.clients {
		c.session, c.server = control.Session(i), i%len(r.cfg.Servers)
	}
	for _, ph := range r.w.phases {
		if err := r.prepare(ctx, ph); err != nil {
			return fmt.Errorf("before phase %s: %w", ph.name, err)
		}
		if ph.measured {
			if err := r.awaitStart(ctx); err != nil {
				return fmt.Errorf("wait for the start time: %w", err)
			}
		}
		if err := r.runPhase(ctx, ph); err != nil {
			return fmt.Errorf("phase %s: %w", ph.name, err)
		}
	}
	if r.disturbed {
		if err := r.audit(ctx); err != nil {
			return fmt.Errorf("after the last phase: %w", err)
		}
	}
	return nil
}

// prepare opens the sessions that a phase needs, and waits until every server has applied all earlier writes.
func (r *runner) prepare(ctx context.Context, ph *phaseSpec) error {
	r.startStage("connecting", 0)
	needed := [][]*client{r.probes()}
	for _, a := range ph.activities {
		if !a.connect {
			needed = append(needed, r.groups[a.group.index])
		}
	}
	for _, clients := range needed {
		for _, c := range clients {
			if c.state == clientClosed {
				r.open(c)
			}
		}
		if err := r.drain(ctx); err != nil {
			return err
		}
	}
	err := r.syncServers(ctx)
	for _, c := range r.clients {
		r.floorZxid = max(r.floorZxid, c.zxid)
	}
	for _, n := range r.byPath {
		n.data.floor = max(n.data.acked, n.version)
		if n.dir != nil {
			n.dir.changes.floor = n.dir.changes.acked
		}
	}
	return err
}

// syncServers waits until the server of each probe has applied all earlier writes.
func (r *runner) syncServers(ctx context.Context) error {
	for _, c := range r.probes() {
		r.sendInternal(c, request{op: syncOp})
	}
	return r.drain(ctx)
}

// drain waits until no request is outstanding.
func (r *runner) drain(ctx context.Context) error {
	for r.busy > 0 || r.halted {
		if err := r.poll(ctx, time.Second); err != nil {
			return err
		}
	}
	return nil
}

func (r *runner) poll(ctx context.Context, wait time.Duration) error {
	if err := r.control.Poll(wait); err != nil {
		return err
	}
	r.showProgress()
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("interrupted: %w", err)
	}
	return r.sweep()
}

func resultName(w *Workload, phase string) string { return w.Name + "/" + phase }

func (r *runner) runPhase(ctx context.Context, ph *phaseSpec) error {
	r.startStage(ph.name, ph.duration)
	r.latency, r.succeeded = [kindCount]*hdrhistogram.Histogram{}, false
	r.delays = figure.NewHistogram()
	observed := func(*load.Result) {}
	if ph.measured && r.cfg.Observe != nil {
		observed = r.cfg.Observe(r.cfg.Sessions)
	}
	r.control.Begin(ph.duration)
	r.measuring, r.phaseEnd = ph.measured, r.control.Now()+ph.duration
	activities := r.startActivities(ph)
	err := r.runActivities(ctx, ph, activities)
	if err != nil && ph.measured {
		r.windDown(activities, ctx.Err() != nil)
	}
	r.measuring, r.phaseEnd = false, 0
	result := r.control.End(resultName(r.w, ph.name), r.w.Description, ctx.Err() != nil)
	observed(result)
	for _, c := range r.clients {
		c.activity = nil
	}
	if !ph.measured {
		return err
	}
	r.failed[ph], r.failedKinds = r.failedKinds, 0
	if errors.Is(err, errMissing) {
		result.Lost += int64(max(1, r.missing))
		result.Messages = append(result.Messages, load.Message{Text: "lost: " + err.Error(), Count: 1})
	}
	r.moveNotes(result)
	r.describe(result, activities)
	if err == nil && r.fruitless(result, activities) {
		err = errors.New("no reply arrived in the measured time")
		if result.Answers > 0 {
			err = errors.New("no operation succeeded")
		}
	}
	r.describeSchedule(result, activities)
	if len(r.report.Results) > 0 { // the start time applies to the first measured phase
		result.Origins[0].StartAt, result.Origins[0].LateSeconds = time.Time{}, 0
	}
	r.report.Results = append(r.report.Results, result)
	r.report.Elapsed += time.Duration(result.Seconds * float64(time.Second))
	return err
}

// fruitless reports whether a phase with activities has completed no operation. A handshake is not an operation.
func (r *runner) fruitless(result *load.Result, activities []*activity) bool {
	issued := slices.ContainsFunc(activities, func(a *activity) bool { return a.issued > 0 })
	return len(activities) > 0 && !r.succeeded && (!issued || result.Lost+result.Refused > 0)
}

// describe replaces the parts of a result that the loop cannot know, because it sees all requests as one kind.
func (r *runner) describe(result *load.Result, activities []*activity) {
	result.Latency, result.Answers, result.Sessions = nil, 0, 0
	for k, h := range r.latency {
		if h == nil {
			continue
		}
		result.Latency = append(result.Latency, figure.Summarise(kind(k).String(), h))
		if kind(k).isReply() {
			result.Answers += h.TotalCount()
		}
	}
	result.PerSecond = float64(result.Answers) / result.Seconds
	for _, c := range r.clients {
		if c.used && !c.probe {
			result.Sessions++
		}
	}
	for _, a := range activities {
		result.Window = max(result.Window, a.window)
		result.Rate += (a.rateFrom + a.rateTo) / 2
		result.Unsent += a.unsent
	}
}

// isReply reports whether a latency of this kind stands for one reply.
func (k kind) isReply() bool { return k != opEvent && k != opReconnect && k != opExpire }

// measure records a latency.
func (r *runner) measure(k kind, since time.Duration) {
	if r.latency[k] == nil {
		r.latency[k] = figure.NewHistogram()
	}
	r.lastProgress = r.control.Now()
	took := max(0, min(r.lastProgress-since, figure.LatencyMax))
	_ = r.latency[k].RecordValue(int64(took)) // the value is in range
	if k.isReply() {
		r.replies++
		r.succeeded = r.succeeded || k != opConnect && k != opSetWatches
		r.clients[0].session.Record(wire.OpRecipe, took) // for the time series, which all sessions share
	}
}

func (r *runner) startStage(name string, limit time.Duration) {
	r.stage = load.Progress{Scenario: r.w.Name, Phase: name, Limit: limit}
	r.began, r.replies = time.Now(), 0
	r.showed = r.began
}

func (r *runner) showProgress() {
	if r.cfg.Progress == nil || time.Since(r.showed) < progressInterval {
		return
	}
	now, p := time.Now(), &r.stage
	p.PerSecond = float64(r.replies-p.Answers) / now.Sub(r.showed).Seconds()
	p.Answers, p.Elapsed, r.showed = r.replies, now.Sub(r.began), now
	p.Left = max(0, p.Limit-p.Elapsed)
	r.cfg.Progress(*p)
}
