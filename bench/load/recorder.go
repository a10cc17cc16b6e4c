package load

import (
	"slices"
	"strings"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/wire"
)

// messagesMax bounds the different error texts that a run keeps.
const messagesMax = 20

// recorder collects what one loop sees. Only its loop touches it while it runs.
type recorder struct {
	// active says that answers count for the figures. Errors always count.
	active   bool
	from, to time.Duration                         // of the measured time, by the loop's clock
	stopped  time.Duration                         // when the measured time was due to end; replies count until to
	latency  [wire.OpCount]*hdrhistogram.Histogram // of the interval that runs
	total    [wire.OpCount]*hdrhistogram.Histogram // of those before it
	opening  *hdrhistogram.Histogram               // handshakes before the measured time
	series   []Interval
	rolled   time.Duration // when the interval began
	failures int64         // until then

	answered int64 // all answers that passed the checks, measured or not
	refused  int64 // answers with an error code that was not expected
	lost     int64 // requests or sessions without an answer
	wrong    int64 // answers that break the protocol or carry wrong data
	messages map[string]int64
}

func newRecorder() *recorder {
	return &recorder{opening: figure.NewHistogram(), messages: make(map[string]int64)}
}

// begin starts the measured time.
func (r *recorder) begin(now time.Duration) {
	r.active, r.from, r.to, r.rolled, r.failures = true, now, now, now, r.failed()
}

// end stops it; only the first call counts.
func (r *recorder) end(now time.Duration) {
	if r.active {
		r.roll(now)
		r.active, r.to = false, now
	}
}

// failed counts what went wrong so far.
func (r *recorder) failed() int64 { return r.refused + r.lost + r.wrong }

// roll ends an interval: its figures join the series, its latencies the totals.
// Doing so a few times a second costs less than a second histogram would for
// every answer.
func (r *recorder) roll(now time.Duration) {
	interval := Interval{
		AtSeconds: (now - r.from).Seconds(), Seconds: (now - r.rolled).Seconds(), Failed: r.failed() - r.failures,
	}
	for op, h := range r.latency {
		if h == nil || h.TotalCount() == 0 {
			continue
		}
		if wire.Op(op).Answered() {
			interval.Answers += h.TotalCount()
		}
		interval.P50US = max(interval.P50US, float64(h.ValueAtQuantile(50))/1e3)
		interval.P99US = max(interval.P99US, float64(h.ValueAtQuantile(99))/1e3)
		if r.total[op] == nil {
			r.total[op] = figure.NewHistogram()
		}
		r.total[op].Merge(h)
		h.Reset()
	}
	r.rolled, r.failures = now, r.failed()
	if interval.Seconds > 0 {
		r.series = append(r.series, interval)
	}
}

// Interval is one step of a run's course.
type Interval struct {
	AtSeconds float64 `json:"at_seconds"` // its end, since the measured time began
	Seconds   float64 `json:"seconds"`    // its length
	Answers   int64   `json:"answers"`
	// P50US and P99US are those of the slowest kind of request, and of the
	// slowest loop if there are several.
	P50US  float64 `json:"p50_us"`
	P99US  float64 `json:"p99_us"`
	Failed int64   `json:"failed,omitempty"`
}

// mergeSeries adds up the intervals of several loops, whose borders are those
// of the longest series to within a tick.
func mergeSeries(all [][]Interval) []Interval {
	if len(all) == 0 {
		return nil
	}
	slices.SortStableFunc(all, func(a, b []Interval) int { return len(b) - len(a) })
	merged := slices.Clone(all[0])
	for _, series := range all[1:] {
		for i, s := range series {
			m := &merged[i]
			m.Answers += s.Answers
			m.Failed += s.Failed
			m.P50US, m.P99US = max(m.P50US, s.P50US), max(m.P99US, s.P99US)
		}
	}
	return merged
}

// done counts an answer.
func (r *recorder) done(op wire.Op, latency time.Duration) {
	r.answered++
	if !r.active {
		return
	}
	h := r.latency[op]
	if h == nil {
		h = figure.NewHistogram()
		r.latency[op] = h
	}
	_ = h.RecordValue(int64(min(latency, figure.LatencyMax))) // in range, so it can't fail
}

// opened counts a handshake.
func (r *recorder) opened(latency time.Duration) {
	_ = r.opening.RecordValue(int64(min(latency, figure.LatencyMax)))
}

// refuse counts an answer with an error code.
func (r *recorder) refuse(what string, code int32, record []byte) {
	r.refused++
	r.note(what + " refused: " + wire.Refusal(code, record))
}

// lose counts n requests that were never answered.
func (r *recorder) lose(n int, why error) {
	r.lost += int64(n)
	r.note("lost: " + why.Error())
}

// fail counts a wrong answer.
func (r *recorder) fail(why error) {
	r.wrong++
	r.note("wrong: " + why.Error())
}

// note counts an error text. The last of the messagesMax entries counts all further texts, except that of the first wrong reply.
func (r *recorder) note(text string) {
	firstWrong := r.wrong == 1 && strings.HasPrefix(text, "wrong: ")
	if _, known := r.messages[text]; !known && !firstWrong && len(r.messages) >= messagesMax-1 {
		text = "further errors with other messages"
	}
	r.messages[text]++
}
