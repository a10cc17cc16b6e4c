//go:build unix

package replay

import (
	"cmp"
	"errors"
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
	"github.com/troupekeeper/troupe/messages/text"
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

	checked int64 // replies to recorded requests, including those that differ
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
	WaitSeconds  float64          `json:"max_wait_seconds"`      // includes handshakes, and added, differing and lost requests
	Refusals     map[string]int64 `json:"refusals,omitempty"`    // the differences that are error codes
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
	return text.Printable(fmt.Sprintf("%s: expected %s, got %s (%s, copy %d)",
		strings.TrimSpace(d.Op+" "+d.Path), d.Expected, d.Actual, origin, d.Copy))
}

// Text returns the lines that follow the table of results.
func (r *Report) Text() string {
	var b strings.Builder
	line := func(show bool, format string, args ...any) {
		if show {
			b.WriteString("replay: " + text.Printable(fmt.Sprintf(format, args...)) + "\n")
		}
	}
	s := &r.Replay
	line(true, "the recording has %s in %.1f s; nodes that existed before it: %d", text.Plural(s.Requests, "request"), s.Seconds,
		s.InitialNodes)
	line(s.Adjustments > 0, "writes added for changes that the proxy did not see (other clients, containers, TTLs): %d", s.Adjustments)
	line(s.Expired > 0, "sessions that expired in the recording and were closed instead: %d", s.Expired)
	for _, reason := range slices.Sorted(maps.Keys(s.Skipped)) {
		line(true, "skipped %d: %s", s.Skipped[reason], reason)
	}
	line(true, "checked %s and %s; differences: %d", text.Plural(r.checked, "reply"), text.Plural(s.Events, "watch event"), r.Wrong)
	return b.String()
}

// failures returns the reasons why the replay has failed, other than ending early.
func (r *Report) failures() (err error) {
	fail := func(applies bool, format string, args ...any) {
		if applies {
			err = errors.Join(err, errors.New(text.Printable(fmt.Sprintf(format, args...))))
		}
	}
	fail(r.Wrong > 0, "%d results differ from the recording; later differences may follow from the first", r.Wrong)
	refused, codes := itemize(r.Replay.Refusals)
	fail(refused > 0, "the server refused %s: %s", text.Plural(refused, "request"), codes)
	skipped, reasons := itemize(r.Replay.Skipped)
	fail(2*skipped > r.Replay.Requests, "most requests were skipped (%d of %d): %s", skipped, r.Replay.Requests, reasons)
	fail(r.Replay.Dropped > r.Replay.Requests, "the recorder dropped most entries (%d, with %d requests left)", r.Replay.Dropped,
		r.Replay.Requests)
	fail(r.checked == 0 && !r.Interrupted, "no request of the recording could be replayed")
	return err
}

// itemize returns the sum of the counts, and a list of them that starts with the largest.
func itemize(counts map[string]int64) (sum int64, list string) {
	names := slices.SortedFunc(maps.Keys(counts), func(a, b string) int {
		return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b))
	})
	for i, name := range names {
		sum += counts[name]
		names[i] = fmt.Sprintf("%s %s", text.Plural(counts[name], "time"), name)
	}
	return sum, strings.Join(names, "; ")
}

// addWarnings adds the limitations that the table of latencies does not show.
func (t *tally) addWarnings(r *Report) {
	warn := func(applies bool, format string, args ...any) {
		if applies {
			r.Warnings = append(r.Warnings, text.Printable(fmt.Sprintf(format, args...)))
		}
	}
	s := &r.Replay
	skipped, _ := itemize(s.Skipped)
	warn(skipped > 0, "%d of %d recorded requests cannot be replayed and were skipped", skipped, s.Requests)
	warn(s.Dropped > 0, "the recording lacks %s, because the recorder could not write fast enough", text.Plural(s.Dropped, "entry"))
	warn(s.Truncated, "the recording is truncated and has no end mark: it was cut, or the recorder was killed, failed or is still running")
	warn(s.LagSeconds >= 1, "requests were sent up to %.1f s late; the server or this machine did not keep up with --speed", s.LagSeconds)
	warn(s.WaitSeconds >= 1, "the longest wait for the server was %.1f s, for %s", s.WaitSeconds, t.waitedFor)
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
	checked     int64
	lost        int64
	losses      map[string]int64
	refusals    map[string]int64
	wait        time.Duration // the longest
	waitedFor   string
	events      int64
	wrong       int64
	lag         time.Duration
	differences []Difference
}

// answered counts a reply. Only a correct one is measured, because a server refuses a request faster than it executes one.
func (t *tally) answered(s *step, latency time.Duration, correct bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.events += int64(len(s.events)); !s.measured {
		return
	}
	if t.checked++; !correct {
		return
	}
	t.advance(time.Since(t.began))
	if t.latency[s.code] == nil {
		t.latency[s.code] = figure.NewHistogram()
	}
	value := int64(min(latency, figure.LatencyMax))
	_, _ = t.latency[s.code].RecordValue(value), t.current.RecordValue(value) // the value is in range
	t.answers++
}

// advance ends the intervals before now, so that a stall appears as intervals without replies.
func (t *tally) advance(now time.Duration) {
	for !t.began.IsZero() && now-t.rolled > t.interval {
		t.roll(t.rolled + t.interval)
	}
}

func (t *tally) begin() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.began = time.Now()
}

func (t *tally) waited(what string, d time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if d > t.wait {
		t.wait, t.waitedFor = d, what
	}
}

func (t *tally) refuse(code messages.ErrCode) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if code != messages.ErrOK {
		countReason(t.refusals, codeText(code), 1)
	}
}

func (t *tally) lose(n int64, cause error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.advance(time.Since(t.began))
	t.lost, t.failed = t.lost+n, t.failed+n
	countReason(t.losses, text.Printable(cause.Error()), n)
}

// countReason adds n to the count of a reason. The reasons after the first maxKinds share one count.
func countReason(counts map[string]int64, reason string, n int64) {
	if len(counts) >= maxKinds && counts[reason] == 0 {
		reason = "other reasons"
	}
	counts[reason] += n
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
	t.advance(time.Since(t.began))
	t.wrong++
	t.failed++
	if len(t.differences) < maxKinds {
		t.differences = append(t.differences, d)
	}
}

func (t *tally) counts() (answers, wrong int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.checked, t.wrong
}

// report returns the measurements. All sessions must have stopped.
func (t *tally) report(summary Summary, elapsed time.Duration) *Report {
	if t.advance(elapsed); elapsed > t.rolled {
		t.roll(elapsed)
	}
	r := &load.Result{
		Scenario: "replay", Began: t.began.UTC().Format(time.RFC3339), Sessions: int(t.opening.TotalCount()), Threads: 1,
		Seconds: elapsed.Seconds(), Answers: t.answers, PerSecond: float64(t.answers) / max(elapsed.Seconds(), 1e-9),
		Series: t.series, Opening: figure.Summarise("connect", t.opening), Wrong: t.wrong, Lost: t.lost, ForeignCores: -1,
	}
	for _, op := range slices.Sorted(maps.Keys(t.latency)) {
		r.Latency = append(r.Latency, figure.Summarise(op.String(), t.latency[op]))
	}
	slices.SortStableFunc(r.Latency, func(a, b figure.Latency) int { return int(b.Count - a.Count) })
	for _, d := range t.differences {
		r.Messages = append(r.Messages, load.Message{Text: d.String(), Count: 1})
	}
	summary.Events, summary.LagSeconds, summary.Differences = t.events, t.lag.Seconds(), t.differences
	summary.WaitSeconds, summary.Refusals = t.wait.Seconds(), t.refusals
	return &Report{Result: r, Replay: summary, checked: t.checked}
}
