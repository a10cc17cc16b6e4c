//go:build unix

package replay

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	benchclient "github.com/troupekeeper/troupe/bench/client"
	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/internal/machine"
	"github.com/troupekeeper/troupe/bench/internal/owned"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

const (
	// The window holds the steps that are planned and not yet retired.
	windowSteps      = 8192
	windowBytes      = 64 << 20
	progressInterval = 200 * time.Millisecond
)

// Config specifies a replay.
type Config struct {
	Servers      []string
	Access       benchclient.Access
	Root         string  // must not exist; its parent must
	Speed        float64 // 0 means as fast as possible
	Copies       int
	Keep         bool // do not delete Root afterwards
	Truncated    bool // the file is known to be cut, even if it has the end entry
	ReplyTimeout time.Duration
	ServerPIDs   []int
	Progress     *screen.Progress
	Observe      func(connections int) func(*load.Result) // see load.Config.Observe
}

var errForeignNodes = errors.New("another client has created nodes below the root")

type run struct {
	connections connectionCounts
	traffic     traffic
	paused      time.Duration // see measurePauses

	cfg     Config
	ctx     context.Context
	abort   context.CancelFunc
	workers sync.WaitGroup
	survey  survey
	planner *planner
	players []*player
	window  []*step
	weight  int
	tally   tally
}

// Run replays the recording that open returns; it calls open twice. The report is nil if the replay did not start. A report and an
// error together mean that the replay was cut short or that its nodes could not be deleted. The report's Outcome has those
// failures and all others, such as differences.
func Run(ctx context.Context, cfg Config, open func() io.Reader) (*Report, error) {
	r := &run{cfg: cfg, survey: survey{initial: map[string]int32{}, resumed: map[string]bool{}}}
	defer cfg.Progress.Done()
	if err := r.scan(open()); err != nil {
		return nil, fmt.Errorf("read the recording: %w", err)
	}
	created, err := r.createRoots(ctx)
	var report *Report
	if err == nil {
		report, err = r.play(ctx, open())
	}
	if created && !cfg.Keep {
		err = errors.Join(err, r.deleteRoot(context.WithoutCancel(ctx)))
	}
	if report != nil {
		report.Outcome = load.NewOutcome(errors.Join(err, report.failures()), report.Interrupted)
	}
	return report, err
}

// scan is the first pass. It also finds a damaged line before anything is sent.
func (r *run) scan(in io.Reader) error {
	s, p := &r.survey, newPlanner(&r.survey, 0, nil)
	digest := sha256.New()
	open := 0
	err := readSorted(io.TeeReader(in, digest), func(e *Entry) error {
		if e.Type == Request || e.Type == Connect {
			if s.first == 0 || e.At < s.first {
				s.first = e.At
			}
			s.last = max(s.last, e.At)
		}
		switch e.Type {
		case Connect:
			open++
			s.connections = max(s.connections, open)
		case Disconnect:
			open--
		}
		if e.Type == Request {
			s.requests++
			r.cfg.Progress.Show("reading the recording: %d requests", s.requests)
		}
		p.visit(e)
		return nil
	})
	s.truncated, s.digest = p.summary.Truncated || r.cfg.Truncated, digest.Sum(nil)
	if err == nil && s.requests == 0 && s.truncated {
		return errors.New("it is truncated, and has no requests before the cut")
	}
	if err == nil && s.requests == 0 {
		return errors.New("it has no requests; clients must connect to the proxy's address, without TLS")
	}
	return err
}

func (r *run) connect(ctx context.Context, servers []string, timeout time.Duration, notify func(client.Event)) (*client.Client, error) {
	ctx, cancel := context.WithTimeout(ctx, r.cfg.ReplyTimeout)
	defer cancel()
	a := r.cfg.Access
	return client.Connect(ctx, client.Options{
		Servers: servers, Timeout: timeout, TLS: a.TLS, SASL: a.SASL, Auth: a.Auth, NoReasons: true, OnEvent: notify, KeepSession: true,
		Dial: r.traffic.dial, LookupHost: net.DefaultResolver.LookupHost,
	})
}

// createRoots creates the root of the replay and of each copy. It reports whether it has created the former.
func (r *run) createRoots(ctx context.Context) (created bool, err error) {
	c, err := r.connect(ctx, r.cfg.Servers, 0, nil)
	if err != nil {
		return false, fmt.Errorf("%w; is a server running there? Set the address with --servers", err)
	}
	defer func() { _ = c.Close() }()
	create := func(path string) error {
		// An interrupted create would leave it unknown whether the root must be deleted.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), r.cfg.ReplyTimeout)
		defer cancel()
		_, err := c.CreateWith(ctx, path, []byte{}, client.CreateOptions{ACL: openACL})
		return err
	}
	r.cfg.Progress.Done() // the trail may print a line
	owned.TrailOf(ctx).Add(r.cfg.Root)
	if err := create(r.cfg.Root); err != nil {
		if client.OutcomeOf(err) == client.OutcomeUnknown {
			return false, fmt.Errorf("create the root of the replay: no reply: %w", err)
		}
		owned.TrailOf(ctx).Forget(r.cfg.Root)
		return false, fmt.Errorf("create the root of the replay: %w; --root must name a new node below an existing, writable one", err)
	}
	for i := range r.cfg.Copies {
		p := &player{run: r, index: i, root: r.cfg.Root, sessions: map[int]*connection{}, writes: newFifo[*step]()}
		if r.cfg.Copies > 1 {
			p.root += "/" + strconv.Itoa(i+1)
			if err := create(p.root); err != nil {
				return true, fmt.Errorf("create the root of a copy: %w", err)
			}
		}
		r.players = append(r.players, p)
	}
	return true, nil
}

func (r *run) deleteRoot(ctx context.Context) error {
	c := &owned.Conn{
		Servers: r.cfg.Servers, Access: r.cfg.Access, Timeout: r.cfg.ReplyTimeout, Reached: true,
		Progress: func(int) { r.cfg.Progress.Show("cleaning up %s", r.cfg.Root) },
	}
	defer c.Close()
	removed, err := c.Remove(ctx, r.cfg.Root)
	if err != nil {
		return fmt.Errorf("delete the nodes of the replay: %w", err)
	}
	if removed.Foreign > 0 {
		owned.TrailOf(ctx).Add(r.cfg.Root)
		return fmt.Errorf("%s remains on the server: %w, such as %s", r.cfg.Root, errForeignNodes, strings.Join(removed.Examples, ", "))
	}
	return nil
}

// play is the second pass.
func (r *run) play(outer context.Context, in io.Reader) (*Report, error) {
	r.ctx, r.abort = context.WithCancel(outer)
	r.planner = newPlanner(&r.survey, r.cfg.Copies, r.submit)
	recorded := time.Duration(r.survey.last-r.survey.first) * time.Microsecond
	r.tally = tally{
		latency: map[messages.OpCode]*hdrhistogram.Histogram{}, opening: figure.NewHistogram(), current: figure.NewHistogram(),
		interval: minSeriesInterval, losses: map[string]int64{}, refusals: map[string]int64{},
	}
	if r.cfg.Speed > 0 {
		r.tally.interval = max(minSeriesInterval, r.scale(recorded)/seriesPoints)
	}
	for _, p := range r.players {
		r.workers.Go(p.followWrites)
	}
	r.workers.Go(r.showProgress)
	r.planner.seed()
	r.retire(0, 0)
	meter := machine.StartMeter()
	before := machine.Take(r.cfg.ServerPIDs)
	observed := func(*load.Result) {}
	if r.cfg.Observe != nil {
		// Sessions can overlap more than in the recording.
		observed = r.cfg.Observe((2*r.survey.connections + len(r.cfg.Servers)) * r.cfg.Copies)
	}
	r.traffic.reset()
	r.workers.Go(r.measurePauses)
	r.tally.begin()
	readErr := readSorted(in, func(e *Entry) error {
		r.planner.visit(e)
		return r.ctx.Err()
	})
	r.planner.finish()
	r.retire(0, 0)
	if r.ctx.Err() != nil {
		readErr = nil
	}
	interrupted := outer.Err() != nil
	r.abort()
	r.workers.Wait()
	elapsed := time.Since(r.tally.began)
	after := machine.Take(r.cfg.ServerPIDs)
	others := meter.Stop()

	s := r.planner.summary
	s.Truncated = r.survey.truncated
	s.Root, s.Speed, s.Copies, s.Requests, s.Seconds = r.cfg.Root, r.cfg.Speed, r.cfg.Copies, r.survey.requests, recorded.Seconds()
	report := r.tally.report(s, elapsed)
	host, _ := os.Hostname() // without a name, a merge assumes that the runs share a machine
	report.Servers, report.Interrupted, report.Definition = r.cfg.Servers, interrupted, r.definition()
	report.Origins = []load.Origin{{ID: rand.Text(), Host: host, From: r.tally.began.UTC(), ServerPIDs: r.cfg.ServerPIDs}}
	addUsage(report.Result, before, after, len(r.cfg.ServerPIDs) > 0)
	addConditions(report.Result, before, after, others)
	r.addEvidence(report, after.Own-before.Own)
	observed(report.Result)
	r.tally.addWarnings(report)
	failures := []error{readErr}
	for _, cause := range slices.Sorted(maps.Keys(r.tally.losses)) {
		report.Messages = append(report.Messages, load.Message{Text: "lost: " + cause, Count: r.tally.losses[cause]})
		failures = append(failures, errors.New("the replay stopped early: "+cause))
	}
	return report, errors.Join(failures...)
}

// definition identifies the load, regardless of the file's name and compression.
func (r *run) definition() string {
	speed := "max"
	if r.cfg.Speed > 0 {
		speed = fmt.Sprint(r.cfg.Speed)
	}
	return fmt.Sprintf("recording %.6x, speed %s, copies %d", r.survey.digest, speed, r.cfg.Copies)
}

func addUsage(r *load.Result, before, after machine.Snapshot, hasServer bool) {
	answers, own, server := float64(max(1, r.Answers)), after.Own-before.Own, after.Server.CPU-before.Server.CPU
	r.GeneratorCPUUS = float64(own.Microseconds()) / answers
	if err := errors.Join(before.ServerErr, after.ServerErr); err != nil {
		r.Messages = append(r.Messages, load.Message{Text: err.Error(), Count: 1})
	} else if hasServer && r.Seconds > 0 {
		r.Server = &load.ServerUsage{
			CPUUS: float64(server.Microseconds()) / answers, Cores: server.Seconds() / r.Seconds,
			RSSBefore: before.Server.RSSBytes, RSSAfter: after.Server.RSSBytes,
		}
		if before.MachineOK && after.MachineOK {
			r.ForeignCores = max(0, (after.Machine.Busy-before.Machine.Busy-own-server).Seconds()/r.Seconds)
		}
	}
}

func (r *run) scale(d time.Duration) time.Duration {
	return time.Duration(min(float64(d)/r.cfg.Speed, 1<<62))
}

// due returns when a step is to be sent, or the zero time for immediately.
func (r *run) due(s *step) time.Time {
	if r.cfg.Speed == 0 || s.at == 0 {
		return time.Time{}
	}
	return r.tally.began.Add(r.scale(time.Duration(s.at-r.survey.first) * time.Microsecond))
}

func (r *run) submit(s *step) {
	if r.ctx.Err() != nil {
		return
	}
	for _, p := range r.players {
		p.submit(s)
	}
	r.window, r.weight = append(r.window, s), r.weight+s.weight
	r.retire(windowSteps, windowBytes)
}

// retire waits for the oldest steps until the window is within the given limits.
func (r *run) retire(maxSteps, maxBytes int) {
	for len(r.window) > maxSteps || r.weight > maxBytes {
		s := r.window[0]
		for i := range s.copies {
			if !await(r.ctx, s.copies[i].done) {
				return
			}
		}
		r.planner.order.retire(s)
		r.window[0], r.window, r.weight = nil, r.window[1:], r.weight-s.weight
	}
}

func (r *run) showProgress() {
	ticker := time.NewTicker(progressInterval)
	defer ticker.Stop()
	for {
		select {
		case <-r.ctx.Done():
			return
		case <-ticker.C:
			answers, wrong := r.tally.counts()
			r.cfg.Progress.Show("replaying: %d of %d requests, %d differences", answers, r.survey.requests*int64(r.cfg.Copies), wrong)
		}
	}
}
