package status

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

const (
	// inspectFor is how long the actors are timed after a request.
	inspectFor = 15 * time.Second
	// Rates cover about fullWindow while requests keep arriving. The first request waits for minWindow.
	minWindow, fullWindow = time.Second, 5 * time.Second
	// sampleSpacing is the minimum time between two stored samples. It bounds their number.
	sampleSpacing = 250 * time.Millisecond
	// maxGap is the longest time between two samples that may end a window. A stall that begins between them shows in only one.
	maxGap = 2500 * time.Millisecond
)

// total is the sum and the number of the values in a summary.
type total struct{ sum, count int64 }

func totalOf(s *engine.Summary) total {
	sum, count := s.Totals()
	return total{sum, count}
}

// minus returns the values after an earlier reading. It returns none if an operator has reset the summary in between.
func (t total) minus(earlier total) total {
	if t.count < earlier.count {
		return total{}
	}
	return total{max(t.sum-earlier.sum, 0), t.count - earlier.count}
}

// mean returns the average of values that are durations in the given unit, or 0 if there are none.
func (t total) mean(unit time.Duration) time.Duration {
	return time.Duration(float64(t.sum) / float64(max(t.count, 1)) * float64(unit))
}

// actorSample is a reading of everything that Actors is computed from.
type actorSample struct {
	us      int64 // monotonic microseconds
	state   State
	serving bool
	lapsed  bool // see Facts.LeaseLapsed
	self    messages.ServerID
	leader  messages.ServerID
	voters  int
	leading zab.LeaderStatus

	tree   []engine.ActorInfo
	actors map[string]engine.ActorInfo // by ActorNode.ID, without children
	stages []stageSample               // in the configured order

	outstanding int64            // unanswered requests of this server's clients
	limitWaits  int64            // waits for a client limit so far
	limited     bool             // a client waits for a limit
	pausedUs    int64            // time so far in which the process did not run
	socketUs    int64            // time spent reading sockets
	connLoops   int              // number of loops that connections run on
	requests    map[string]int64 // requests or transactions so far, by ActorNode.ID
	acks        map[string]total // milliseconds from the creation of a transaction to its acknowledgment, by server id
	quorum      total            // the same until a quorum has acknowledged it
	// The rest is in microseconds. See engine.Metrics.
	latency, fsync, logged, prepQueue, writes, reads total
}

// stageSample is a reading of a custom or built-in stage.
type stageSample struct {
	Stage
	load      custom.Load
	shown     int64
	ordered   bool // each of its failures is also a panic of its wrapper
	failure   string
	failureMs int64
	rejected  int64
	latest    []custom.Rejection // newest first
}

// actorSamples holds the samples of the current inspection, oldest first. Only requests take samples.
type actorSamples struct {
	mu     sync.Mutex
	list   []*actorSample
	lastUs int64 // time of the last request
}

// add stores a new sample, and returns the samples from the start of the window to the new one.
func (h *actorSamples) add(take func() *actorSample) []*actorSample {
	h.mu.Lock()
	defer h.mu.Unlock()
	s := take()
	if s.us-h.lastUs >= inspectFor.Microseconds() { // the actors were not timed all along
		h.list = nil
	}
	h.lastUs = s.us
	for len(h.list) > 1 && s.us-h.list[1].us >= fullWindow.Microseconds() {
		h.list = slices.Delete(h.list, 0, 1)
	}
	window := append(slices.Clone(h.list), s)
	if len(h.list) == 0 || s.us-h.list[len(h.list)-1].us >= sampleSpacing.Microseconds() {
		h.list = append(h.list, s)
	}
	return window
}

// measureActors returns samples that span at least minWindow, without those that precede the call by more than maxAge.
func (c *Collector) measureActors(ctx context.Context, maxAge time.Duration) (actorWindow, error) {
	from := c.env.Runtime.Clock.MonoUs() - max(maxAge, sampleSpacing).Microseconds()
	for {
		w := actorWindow(c.actorSamples.add(c.sampleActors))
		w = slices.DeleteFunc(w, func(s *actorSample) bool { return s.us < from })
		wait := w.missing(maxAge)
		if wait <= 0 {
			return w, nil
		}
		due := make(chan struct{})
		timer := c.env.Runtime.Clock.After(wait, func() { close(due) })
		select {
		case <-due:
		case <-ctx.Done():
			timer.Stop()
			return nil, ctx.Err()
		}
	}
}

func (c *Collector) sampleActors() *actorSample {
	rt := c.env.Runtime
	s := &actorSample{
		tree: rt.Inspect(inspectFor), us: rt.Clock.MonoUs(), state: State(c.env.State()), serving: c.env.View() != nil,
		actors: map[string]engine.ActorInfo{}, outstanding: max(rt.Outstanding(), 0),
		limited: slices.ContainsFunc(rt.Conns.All(), func(c engine.ConnEntry) bool { return c.Stats.Limited.Load() }),
	}
	if e, ok := c.env.Ensemble(); ok {
		s.self, s.leader, s.leading = e.ID, e.Leader, e.LeaderStatus
		s.lapsed = e.LeaseLapsed
		s.voters = len(e.Members.Voters())
	}
	for i := range s.tree {
		if a := &s.tree[i]; strings.HasPrefix(a.Kind, wrapperPrefix) { // a background task, which must not be mistaken for a stage
			a.Kind = "status-" + a.Kind
		}
	}
	s.addActors(s.tree)
	s.addMetrics(rt.Metrics)
	list, _ := c.stages()
	board := custom.BoardOf(rt).All()
	for i := range list {
		one := stageSample{Stage: list[i], ordered: c.env.Stages[i].Class == engine.Ordered}
		if at := slices.IndexFunc(board, func(b *custom.Stats) bool { return b.ID == one.ID }); at >= 0 {
			status := board[at].Status()
			one.load, one.shown = board[at].Load(s.us), board[at].Shown.Load()
			one.failure, one.failureMs = status.LastFailure, status.LastFailureMs
			one.rejected = board[at].Refused.Load()
			one.latest = status.Rejections
		}
		s.stages = append(s.stages, one)
	}
	return s
}

// addActors sums up the actors of each kind, wherever they are in the tree.
func (s *actorSample) addActors(list []engine.ActorInfo) {
	for _, a := range list {
		s.addActors(a.Children)
		id := nodeID(a.Kind, a.Member)
		sum := s.actors[id]
		sum.Kind, sum.Member, sum.Loop = a.Kind, a.Member, a.Loop
		sum.Count += a.Count
		sum.Working += a.Working
		sum.Mailbox += a.Mailbox
		sum.Waiting += a.Waiting
		sum.Handled += a.Handled
		sum.BusyUs += a.BusyUs
		sum.Failures += a.Failures
		if a.Failures > 0 && a.LastFailureMs >= sum.LastFailureMs {
			sum.LastFailure, sum.LastFailureMs = a.LastFailure, a.LastFailureMs
		}
		s.actors[id] = sum
	}
}

func (s *actorSample) addMetrics(m *engine.Metrics) {
	s.latency, s.fsync, s.logged = totalOf(&m.Latency), totalOf(&m.FsyncTime), totalOf(&m.SyncTotalTime)
	s.prepQueue, s.quorum = totalOf(&m.PrepQueueTime), totalOf(&m.QuorumAckLatency)
	s.writes, s.reads = totalOf(&m.WriteCommitTime), totalOf(&m.ReadCommitTime)
	s.limitWaits, s.pausedUs = m.LimitWaits.Load(), m.PausedUs.Load()
	s.acks = map[string]total{}
	for server, summary := range m.AckLatency.Each() {
		s.acks[server] = totalOf(summary)
	}
	for kind, busy := range m.Busy.Each() {
		switch kind {
		case "socket-reads":
			s.socketUs = busy.Load()
		case nodeConnection:
			s.connLoops = m.Busy.Loops(busy)
		}
	}
	s.requests = map[string]int64{
		nodeConnection: m.PacketsReceived.Load(), nodePrep: m.PrepRequests.Load(), nodeProposal: m.Proposals.Load(),
		nodeSync: totalOf(&m.SyncBatch).sum, nodeLeader: m.CommitsDecided.Load(), nodeLearner: m.LearnerCommits.Load(),
	}
}

func nodeID(kind string, member messages.ServerID) string {
	if member == 0 {
		return kind
	}
	return kind + "-" + strconv.Itoa(int(member))
}

// actorWindow is a series of at least one sample, oldest first.
type actorWindow []*actorSample

func (w actorWindow) first() *actorSample { return w[0] }
func (w actorWindow) last() *actorSample  { return w[len(w)-1] }

func (w actorWindow) length() time.Duration { return micros(w.last().us - w.first().us) }

// missing returns how much longer the window must get. Only a caller that asks about a past period accepts one that ends with a gap.
func (w actorWindow) missing(maxAge time.Duration) time.Duration {
	from := len(w) - 1
	for from > 0 && (maxAge != anyAge || micros(w[from].us-w[from-1].us) <= maxGap) {
		from--
	}
	return minWindow - w[from:].length()
}

func micros(n int64) time.Duration { return time.Duration(n) * time.Microsecond }

// rate returns the increase of a counter per second.
func (w actorWindow) rate(increase int64) float64 {
	return float64(max(increase, 0)) / w.length().Seconds()
}

// share returns the part of the window that a time in microseconds takes up.
func (w actorWindow) share(us int64) float64 { return min(w.rate(us)/1e6, 1) }

// queued returns the average length of a queue from the total time that its items have waited (Little's law).
func (w actorWindow) queued(waits total) int64 { return int64(w.rate(waits.sum)/1e6 + 0.5) }

// stalled returns how long a condition has held up to the last sample, or 0 if that is less than minWindow.
func (w actorWindow) stalled(holds func(*actorSample) bool) time.Duration {
	from := len(w)
	for from > 0 && holds(w[from-1]) {
		from--
	}
	if from == len(w) || w[from:].length() < minWindow {
		return 0
	}
	return w[from:].length()
}

// inOneCall returns how long an actor has at least been handling the same message, or 0.
func (w actorWindow) inOneCall(id string) time.Duration {
	handled := w.last().actors[id].Handled
	return w.stalled(func(s *actorSample) bool { return s.actors[id].Working > 0 && s.actors[id].Handled == handled })
}

// busy returns the share of the window in which the actors of a kind were in a turn.
func (w actorWindow) busy(id string) float64 {
	us := w.last().actors[id].BusyUs - w.first().actors[id].BusyUs
	if id == nodeConnection {
		us = (us + w.last().socketUs - w.first().socketUs) / int64(max(w.last().connLoops, 1))
	}
	// A turn that started before the inspection is not timed. It can be stuck, or span many fsyncs.
	if id == nodeSync {
		us = max(us, w.last().fsync.minus(w.first().fsync).sum)
	}
	return w.share(max(us, w.inOneCall(id).Microseconds()))
}
