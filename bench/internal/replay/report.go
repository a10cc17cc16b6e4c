//go:build unix

package replay

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/messages"
)

const (
	// maxKinds limits the differences and the reasons for skipping that a report lists.
	maxKinds = 20
	// The series has seriesPoints intervals at most, unless the replay takes longer than expected.
	seriesPoints      = 400
	minSeriesInterval = 250 * time.Millisecond
)

// Report is the outcome of a replay. Result.Wrong is the number of differences.
type Report struct {
	*load.Result
	Replay Summary `json:"replay"`
}

// Summary describes how the recording was played. Counts of the recording's contents are per copy.
type Summary struct {
	Root         string           `json:"root"`
	Speed        float64          `json:"speed"` // 0 means as fast as possible
	Copies       int              `json:"copies"`
	Requests     int64            `json:"recorded_requests"`
	Seconds      float64          `json:"recorded_seconds"`
	InitialNodes int64            `json:"initial_nodes"`
	Adjustments  int64            `json:"unrecorded_changes"`
	Expired      int64            `json:"expired_sessions"`
	Skipped      map[string]int64 `json:"skipped,omitempty"`
	Dropped      int64            `json:"dropped_entries,omitempty"`
	Truncated    bool             `json:"truncated,omitempty"`
	Events       int64            `json:"checked_events"`
	LagSeconds   float64          `json:"max_lag_seconds"`
	Differences  []Difference     `json:"differences,omitempty"` // the first ones
}

// Difference is a result that differs from the recorded one.
type Difference struct {
	Copy     int    `json:"copy"`
	Session  string `json:"session"` // empty for a write that the replay added
	AtUS     int64  `json:"at_us"`
	Op       string `json:"op"`
	Path     string `json:"path"` // as recorded
	Expected string `json:"expected"`
	Actual   string `json:"actual"`
}

func (d Difference) String() string {
	origin := fmt.Sprintf("session %s at %.3f s", d.Session, float64(d.AtUS)/1e6)
	if d.Session == "" {
		origin = "added by the replay"
	}
	return messages.Printable(fmt.Sprintf("%s: expected %s, got %s (%s, copy %d)",
		strings.TrimSpace(d.Op+" "+d.Path), d.Expected, d.Actual, origin, d.Copy))
}

// Text returns the lines that follow the table of results.
func (r *Report) Text() string {
	var b strings.Builder
	line := func(show bool, format string, args ...any) {
		if show {
			b.WriteString("replay: " + messages.Printable(fmt.Sprintf(format, args...)) + "\n")
		}
	}
	s := &r.Replay
	line(true, "the recording has %d requests in %.1f s; nodes that existed before it: %d", s.Requests, s.Seconds, s.InitialNodes)
	line(s.Adjustments > 0, "writes added for changes that the proxy did not see (other clients, containers, TTLs): %d", s.Adjustments)
	line(s.Expired > 0, "sessions that expired in the recording and were closed instead: %d", s.Expired)
	for _, reason := range slices.Sorted(maps.Keys(s.Skipped)) {
		line(true, "skipped %d: %s", s.Skipped[reason], reason)
	}
	line(s.Dropped > 0, "the recording lacks %d entries, because the recorder could not write fast enough", s.Dropped)
	line(s.Truncated && !r.Interrupted && r.Lost == 0, "the recording has no end mark: the recorder was killed, failed or is still running")
	line(s.LagSeconds >= 1, "requests were sent up to %.1f s late; the server or this machine did not keep up with --speed", s.LagSeconds)
	line(true, "checked %d replies and %d watch events; differences: %d", r.Answers, s.Events, r.Wrong)
	return b.String()
}

// A tally collects the measurements of all copies.
type tally struct {
	mu          sync.Mutex
	began       time.Time
	interval    time.Duration
	latency     map[messages.OpCode]*hdrhistogram.Histogram
	opening     *hdrhistogram.Histogram
	current     *hdrhistogram.Histogram // all latencies since the last interval of the series
	rolled      time.Duration
	failed      int64 // since the last interval
	series      []load.Interval
	answers     int64
	events      int64
	wrong       int64
	lag         time.Duration
	differences []Difference
}

func (t *tally) answered(s *step, latency time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.events += int64(len(s.events)); !s.measured {
		return
	}
	if t.latency[s.code] == nil {
		t.latency[s.code] = figure.NewHistogram()
	}
	value := int64(min(latency, figure.LatencyMax))
	_, _ = t.latency[s.code].RecordValue(value), t.current.RecordValue(value) // the value is in range
	t.answers++
	if now := time.Since(t.began); now-t.rolled >= t.interval {
		t.roll(now)
	}
}

func (t *tally) roll(now time.Duration) {
	t.series = append(t.series, load.Interval{
		AtSeconds: now.Seconds(), Seconds: (now - t.rolled).Seconds(), Answers: t.current.TotalCount(), Failed: t.failed,
		P50US: float64(t.current.ValueAtQuantile(50)) / 1e3, P99US: float64(t.current.ValueAtQuantile(99)) / 1e3,
	})
	t.current.Reset()
	t.rolled, t.failed = now, 0
}

func (t *tally) opened(latency time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	_ = t.opening.RecordValue(int64(min(latency, figure.LatencyMax))) // the value is in range
}

func (t *tally) late(by time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lag = max(t.lag, by)
}

func (t *tally) differs(d Difference) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.wrong++
	t.failed++
	if len(t.differences) < maxKinds {
		t.differences = append(t.differences, d)
	}
}

func (t *tally) counts() (answers, wrong int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.answers, t.wrong
}

// report returns the measurements. All sessions must have stopped.
func (t *tally) report(summary Summary, elapsed time.Duration) *Report {
	if elapsed > t.rolled {
		t.roll(elapsed)
	}
	r := &load.Result{
		Scenario: "replay", Began: t.began.UTC().Format(time.RFC3339), Sessions: int(t.opening.TotalCount()), Threads: 1,
		Seconds: elapsed.Seconds(), Answers: t.answers, PerSecond: float64(t.answers) / max(elapsed.Seconds(), 1e-9),
		Series: t.series, Opening: figure.Summarise("connect", t.opening), Wrong: t.wrong, ForeignCores: -1,
	}
	for _, op := range slices.Sorted(maps.Keys(t.latency)) {
		r.Latency = append(r.Latency, figure.Summarise(op.String(), t.latency[op]))
	}
	slices.SortStableFunc(r.Latency, func(a, b figure.Latency) int { return int(b.Count - a.Count) })
	for _, d := range t.differences {
		r.Messages = append(r.Messages, load.Message{Text: d.String(), Count: 1})
	}
	summary.Events, summary.LagSeconds, summary.Differences = t.events, t.lag.Seconds(), t.differences
	return &Report{Result: r, Replay: summary}
}
