//go:build unix

package load

import (
	"fmt"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/bench/figure"
)

// This file decides whether an open loop reached its rate, and what limited it if it did not.

const (
	// An open loop has missed its rate if its backlog grew by more than missedShare of the scheduled operations, and by more than the
	// operations of missedTime. A shorter backlog occurs by chance on a server that keeps up.
	missedShare = 0.05
	missedTime  = 100 * time.Millisecond
	missedCount = 2 // at a very low rate, a single operation in flight exceeds every share
	// saturatedShare is the share of the measured time above which a busy generator is the limit.
	saturatedShare = 0.85
)

// Values of [OpenLoop.LimitedBy].
const (
	LimitServer    = "server"
	LimitWindow    = "window"
	LimitGenerator = "generator"
	LimitKeys      = "keys" // the scenario needs an unused key for each outstanding request
)

// OpenLoop describes how closely a run with a rate followed its schedule.
type OpenLoop struct {
	// LimitedBy names the reason why the run missed its rate. It is empty if the rate was reached. LimitServer stands for
	// everything outside the generator, including the network; [Conclusion] is more precise.
	LimitedBy string `json:"limited_by,omitempty"`
	// AutoWindow reports whether the window was derived from the rate.
	AutoWindow bool `json:"auto_window,omitempty"`
	// Workload reports whether the run is a phase of a workload, whose file sets the window.
	Workload bool `json:"workload,omitempty"`
	// Unanswered counts the operations that were due but had no reply when the measured time ended, whether or not they were sent.
	Unanswered int64 `json:"unanswered"`
	// GeneratorBusy is the share of the measured time, 0 to 1, in which the busiest thread was working or waiting for a CPU.
	GeneratorBusy float64 `json:"generator_busy"`
	// SendDelay is how late the generator sent the operations that did not have to wait for a free slot in a window.
	SendDelay figure.Latency `json:"send_delay"`
}

// paceTotals holds the measurements of all schedules of a run.
type paceTotals struct {
	rate, seconds  float64
	growth, unsent int64   // growth of the backlog in the measured time, and its unsent part at the end
	busy           float64 // share of the measured time
	blocked        float64 // seconds that a loop waited for a free slot
	dropped        bool    // see Schedule.Dropped
	windowLimit    string  // the limit to report if full windows delayed the load
}

// toleratedBacklog returns the number of operations by which a schedule may fall behind without missing its rate.
func toleratedBacklog(rate, seconds float64) float64 {
	return max(missedShare*rate*seconds, rate*missedTime.Seconds(), missedCount)
}

// limit returns the value for [OpenLoop.LimitedBy].
func (t paceTotals) limit() string {
	scheduled := t.rate * t.seconds
	tolerated := toleratedBacklog(t.rate, t.seconds)
	if float64(t.unsent) > max(scheduled/2, missedCount) { // even a run that is shorter than missedTime must send most operations
		tolerated = min(tolerated, scheduled/2)
	}
	lostSeconds := float64(t.growth) / t.rate
	switch {
	case float64(t.growth) <= tolerated && !t.dropped:
		return ""
	case t.busy >= saturatedShare:
		return LimitGenerator
	case t.blocked >= lostSeconds/10:
		return t.windowLimit
	case t.unsent > t.growth/2: // operations were not sent although the windows had room
		return LimitGenerator
	}
	return LimitServer
}

// addOpenLoop adds the analysis of the schedule to the result of an open loop.
func (r *run) addOpenLoop(res *Result) {
	if r.cfg.Rate == 0 {
		return
	}
	o := &OpenLoop{AutoWindow: r.cfg.AutoWindow}
	t := paceTotals{rate: r.cfg.Rate, windowLimit: r.windowLimit}
	delays := figure.NewHistogram()
	for _, l := range r.loops {
		p := l.pace
		o.Unanswered += p.unanswered[1]
		t.seconds = max(t.seconds, (l.rec.stopped - l.rec.from).Seconds())
		t.unsent += p.behind
		t.dropped = t.dropped || p.tooFarBehind(l.rec)
		t.growth += p.unanswered[1] - p.unanswered[0]
		t.blocked = max(t.blocked, p.blocked.Seconds())
		t.busy = max(t.busy, l.busy())
		delays.Merge(p.delays)
	}
	if !r.warmed && res.Main().MinUS < t.seconds*1e6 { // otherwise no reply arrived in time
		t.growth = growthFromEmpty(t.growth, res)
	}
	o.LimitedBy, o.GeneratorBusy, o.SendDelay = t.limit(), t.busy, figure.Summarise("send", delays)
	res.OpenLoop = o
}

// growthFromEmpty returns the part of a backlog that counts against a run that started without one. The backlog grows by one round trip
// even if the server keeps up, but that does not explain operations that were never sent.
func growthFromEmpty(backlog int64, res *Result) int64 {
	return max(backlog-int64(res.Rate*res.Main().MinUS/1e6), min(backlog, res.Unsent))
}

// busy returns the share of the measured time in which the loop did not wait for sockets.
func (l *loop) busy() float64 {
	if l.rec.stopped <= l.rec.from {
		return 0
	}
	return max(0, 1-l.waited.Seconds()/(l.rec.stopped-l.rec.from).Seconds())
}

// Schedule describes an open loop that the caller of [Drive] has paced, starting without a backlog and awaiting all replies.
type Schedule struct {
	// Backlog counts the operations that were due but not complete when the schedule ended.
	Backlog int64
	// Dropped reports that a part of the load has missed its own rate, so that its backlog was not sent.
	Dropped bool
	// Slots is the total size of the windows if the user chose them and they became full, and otherwise 0.
	Slots int
	// SendDelay becomes [OpenLoop.SendDelay].
	SendDelay figure.Latency
}

// Tolerates reports whether a backlog at the end of the expected duration is too small to miss the rate. The caller must then still send
// it, so that the latencies include it.
func (c *Control) Tolerates(backlog int64, rate float64) bool {
	return float64(backlog) <= toleratedBacklog(rate, c.expected.Seconds())
}

// AddOpenLoop sets res.OpenLoop for the measurement that has just ended. The result's Rate and Unsent must be set.
func (c *Control) AddOpenLoop(res *Result, s Schedule) {
	t := paceTotals{rate: res.Rate, seconds: res.Seconds, unsent: res.Unsent, busy: c.loop.busy(), windowLimit: LimitServer}
	if c.expected > 0 {
		t.seconds = min(t.seconds, c.expected.Seconds())
	}
	t.growth, t.dropped = growthFromEmpty(s.Backlog, res), s.Dropped
	t.blocked = res.Seconds * (1 - t.busy) // operations remain unsent only if the windows are full
	smallWindow := s.Slots > 0 && float64(s.Slots) < min(amplePipeline, res.Rate*autoWindowTime.Seconds())
	if smallWindow {
		t.windowLimit = LimitWindow
	}
	res.OpenLoop = &OpenLoop{
		LimitedBy: t.limit(), AutoWindow: !smallWindow, Workload: true, Unanswered: res.Unsent, GeneratorBusy: t.busy, SendDelay: s.SendDelay,
	}
}

// Remedy returns advice for a run that limit has limited.
func (o *OpenLoop) Remedy(limit string) string {
	switch {
	case limit == LimitWindow && o.Workload:
		return "raise `window` in the workload or omit it"
	case limit == LimitWindow:
		return "raise -w or omit it"
	case limit == LimitKeys:
		return "raise --keys"
	case limit == LimitGenerator && o.Workload:
		return "run several generators with --start-at"
	case limit == LimitGenerator:
		return "raise --threads if CPU cores are idle, or use more machines with --start-at"
	}
	return "--find-rate finds the highest rate that it sustains"
}

// RateErr returns an error if an open loop did not reach its rate. [Result.Err] does not cover this case.
func (r *Result) RateErr() error {
	if r.OpenLoop == nil || r.OpenLoop.LimitedBy == "" {
		return nil
	}
	if r.OpenLoop.Workload { // PerSecond also counts reactions and activities without a rate
		return fmt.Errorf("%s: the rate was not reached: operations fell behind the schedule of %s per second, limited by the %s",
			r.Scenario, figure.Value(r.Rate), r.OpenLoop.LimitedBy)
	}
	return fmt.Errorf("%s: the rate was not reached: %s of %s operations per second, limited by the %s",
		r.Scenario, figure.Value(r.PerSecond), figure.Value(r.Rate), r.OpenLoop.LimitedBy)
}

// rateNotes returns the lines of [Result.Notes] that explain a missed rate.
func (r *Result) rateNotes() string {
	if r.RateErr() == nil {
		if float64(r.Unsent) > r.Rate*missedTime.Seconds() {
			return fmt.Sprintf("%s: %s requests were due but unsent at the end\n", r.Scenario, figure.Count(float64(r.Unsent)))
		}
		return ""
	}
	var b strings.Builder
	rate := figure.Value(r.Rate)
	if !r.OpenLoop.Workload {
		rate = figure.Value(r.PerSecond) + " of " + rate
	}
	fmt.Fprintf(&b, "%s: the rate was NOT reached (%s/s), so the latencies include the backlog", r.Scenario, rate)
	if r.Unsent > 0 {
		fmt.Fprintf(&b, "; %s requests were due but unsent at the end", figure.Count(float64(r.Unsent)))
	}
	if r.Conclusion != nil {
		return b.String() + "\n"
	}
	o, cause := r.OpenLoop, "the server could not keep up with the rate"
	window := fmt.Sprintf("-w %d", r.Window)
	switch {
	case o.LimitedBy == LimitWindow && o.Workload:
		cause = "the window limited the rate"
	case o.LimitedBy == LimitWindow:
		cause = fmt.Sprintf("the window limited the rate: %s allows only %d outstanding requests", window, r.Window*r.Sessions)
	case o.LimitedBy == LimitKeys:
		cause = "the number of keys limited the rate, because each outstanding request needs unused keys"
	case o.LimitedBy == LimitGenerator && !o.AutoWindow && !o.Workload:
		cause = "the load generator was the limit; a larger window than " + window + " reduces its work"
	case o.LimitedBy == LimitGenerator:
		cause = "the load generator was the limit"
	}
	fmt.Fprintf(&b, "\n%s: %s; %s\n", r.Scenario, cause, o.Remedy(o.LimitedBy))
	return b.String()
}
