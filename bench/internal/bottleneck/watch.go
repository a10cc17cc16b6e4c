//go:build unix

package bottleneck

import (
	"context"
	"math"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

const (
	pollInterval, requestTimeout = time.Second, 5 * time.Second
	// MinRun is the length below which a measurement is not worth the second that a server needs for its diagnosis.
	MinRun = 250 * time.Millisecond
	// maxOverrun is the factor by which the period of a member's usage may exceed the measured time.
	maxOverrun = 1.1
	// NeedsRole is the advice after a denied request.
	NeedsRole = "Repeat the run as a user with the role viewer (see `troupe help security`), which adds the servers' diagnosis."
	tooShort  = "Measure for several seconds, so that the servers can give their diagnosis."
)

// Watcher collects the servers' diagnoses of consecutive measurements. Its methods must be called from one goroutine.
type Watcher struct {
	Ports []*adminport.Port
	// Unreached is the number of servers under load that have no port.
	Unreached int
	// Disconnect, if not nil, is called after each poll, to leave the connection to other clients at this address.
	Disconnect func()
	// Missing is the advice for obtaining a diagnosis if there are no ports.
	Missing string
	// MaxConnections is the number of connections of a load from which a server has none left for polling; 0 if there is no limit.
	MaxConnections int
	// Delay is the time from the start of a measurement to the first poll.
	Delay time.Duration
	// Duration is the planned length of a measurement; 0 if it is unknown.
	Duration time.Duration

	polls   sync.WaitGroup
	turn    sync.Mutex // held while one measurement is polled, so that each server needs only one connection
	watched map[*load.Result]*diagnoses
}

// diagnoses holds the responses of all servers during one measurement.
type diagnoses struct {
	servers []server
	missing string // the advice if no server has responded

	usage        []load.MemberUsage
	roundTripsUS map[int]float64 // to the leader, by server id
}

type server struct {
	polls  []diagnosis
	limits []limit // at the end of the measurement
	denied bool
	failed bool // it has stopped responding

	before, after []member // its readings at the start and the end of the measurement
}

func (s server) responded() bool { return len(s.polls) > 0 && !s.failed }

type diagnosis struct {
	load.Bottleneck
	Node       string
	DelayUS    float64 `json:"delay_us"`
	Paused     bool
	latencyUS  float64 // the mean time of a request inside the server; infinite if it is unknown
	background bool    // no client waits for the node
	leads      bool
	member     int // its id
	members    int // of the server's ensemble; 0 if it is standalone
}

type limit struct {
	Rate    float64
	Block   bool
	Delayed int64
}

// Observe returns the value for [load.Config.Observe]. The servers measure their actors only while they are polled.
func (w *Watcher) Observe(ctx context.Context) func(int) func(*load.Result) {
	w.watched = map[*load.Result]*diagnoses{}
	return func(connections int) func(*load.Result) {
		d, ended := &diagnoses{missing: w.Missing}, make(chan struct{})
		if w.MaxConnections > 0 && connections >= w.MaxConnections {
			d.missing = "Raise maxClientCnxns or maxCnxns, so that a connection is left for the servers' diagnosis."
		} else if len(w.Ports) > 0 {
			w.polls.Go(func() { w.watch(ctx, d, ended) })
		}
		return func(r *load.Result) {
			close(ended)
			w.watched[r] = d
		}
	}
}

// Conclude waits for the last responses, and sets the bottlenecks and the conclusion of a result. missed reports that the run has
// missed a goal that is not among its failures.
func (w *Watcher) Conclude(r *load.Result, missed bool) {
	w.polls.Wait()
	d := w.watched[r]
	if d == nil || r.Seconds == 0 {
		return // nothing was measured
	}
	delete(w.watched, r)
	for _, s := range d.servers {
		if s.responded() {
			r.Bottlenecks = append(r.Bottlenecks, s.polls[len(s.polls)-1].Bottleneck)
		}
	}
	// A reading after the end of a short run would dilute the rates with idle time.
	r.Members = slices.DeleteFunc(d.usage, func(u load.MemberUsage) bool { return u.Seconds > maxOverrun*r.Seconds })
	r.Conclusion = conclude(r, *d, missed)
}

func (w *Watcher) watch(ctx context.Context, d *diagnoses, ended <-chan struct{}) {
	began := time.Now()
	w.turn.Lock()
	defer w.turn.Unlock()
	if w.Delay > 0 && !wait(w.Delay, ended) {
		d.missing = tooShort
		return
	}
	defer w.disconnect()
	d.servers, d.missing = make([]server, len(w.Ports)+w.Unreached), "Check the servers with `troupe status`."
	var all sync.WaitGroup
	for i, port := range w.Ports {
		all.Go(func() {
			s := &d.servers[i]
			s.before = w.fetchMembers(ctx, port)
			w.poll(ctx, s, port, began, ended)
			if !s.failed {
				s.after = w.fetchMembers(ctx, port)
			}
		})
	}
	all.Wait()
	var before, after []member
	for _, s := range d.servers {
		before = append(before, s.before...)
		after = append(after, s.after...)
	}
	d.addMembers(before, after)
	if slices.ContainsFunc(d.servers, func(s server) bool { return s.denied }) {
		d.missing = NeedsRole
	}
}

func (w *Watcher) disconnect() {
	if w.Disconnect != nil {
		w.Disconnect()
	}
}

// wait reports whether the time has passed before the end of the measurement.
func wait(d time.Duration, ended <-chan struct{}) bool {
	select {
	case <-time.After(d):
		return true
	case <-ended:
		return false
	}
}

// poll continues after a failed request, because a server that was paused reports that afterward.
func (w *Watcher) poll(ctx context.Context, s *server, port *adminport.Port, began time.Time, ended <-chan struct{}) {
	for running := true; running; {
		err := s.fetch(ctx, port, time.Since(began))
		s.failed = err != nil && ctx.Err() == nil
		s.denied = adminport.Denied(err)
		if s.denied {
			return
		}
		w.disconnect()
		running = wait(pollInterval, ended)
	}
	ctx, cancel := context.WithTimeout(ctx, pollInterval)
	defer cancel()
	if s.fetch(ctx, port, time.Since(began)) != nil {
		return
	}
	s.failed = false
	var list struct{ Limits []limit }
	if port.Get(ctx, "/limits", nil, &list) == nil {
		s.limits = list.Limits
	}
}

// fetch adds the server's diagnosis of at most the given period, if it has one.
func (s *server) fetch(ctx context.Context, port *adminport.Port, period time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	type node struct{ ID, Place string }
	var actors struct {
		Problem, State string
		Member         int
		Members        []int
		Nodes          []node
		LatencyUS      float64   `json:"latency_us"`
		Bottleneck     diagnosis // null leaves it unchanged
	}
	actors.LatencyUS = math.Inf(1)
	d := &actors.Bottleneck
	d.Bottleneck = load.Bottleneck{Server: port.String(), Cause: causeNone, Reason: "No part of this server is slow or saturated."}
	err := port.Get(ctx, "/actors", url.Values{"last_ms": {strconv.FormatInt(period.Milliseconds(), 10)}}, &actors)
	if err == nil && actors.Problem == "" && actors.State != "looking" {
		d.latencyUS = actors.LatencyUS
		d.background = slices.Contains(actors.Nodes, node{d.Node, "after-commit"})
		d.leads = actors.State == "leader"
		d.member = actors.Member
		d.members = len(actors.Members)
		s.polls = append(s.polls, *d)
	}
	return err
}
