//go:build full && unix

package tests

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/failover"
	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/internal/findrate"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/server/servertest"
)

// precision allows for the rounding of the histograms.
const precision = 0.99

func startServer(t *testing.T) *servertest.Member {
	t.Helper()
	return servertest.Standalone(t, "maxClientCnxns=0", "maxSessionTimeout=60000", "forceSync=no")
}

// eachFault runs a parallel subtest with its own server for each fault.
func eachFault(t *testing.T, test func(*testing.T, *servertest.Member, fault), more ...fault) {
	t.Helper()
	for _, f := range append(more, onlyDelay, stall, refusal, cut, silence) {
		t.Run(string(f), func(t *testing.T) {
			t.Parallel()
			test(t, startServer(t), f)
		})
	}
}

func TestReportMatchesProxy(t *testing.T) {
	t.Parallel()
	eachFault(t, func(t *testing.T, server *servertest.Member, f fault) {
		for _, k := range kinds() {
			// The age of a queue item begins with a reply, which the stall may hold too.
			if f != lateEvents || k.round != "" && k.round != "take" {
				t.Run(k.name, func(t *testing.T) { k.check(t, server, f) })
			}
		}
	}, lateEvents)
}

func (k kind) check(t *testing.T, server *servertest.Member, f fault) {
	r, pause := k.runUntilFault(t, server, f)
	result := r.result(t)
	r.checkCounts(t, k, result)
	r.checkVerdict(t, f, result)
	if k.name != "churn" { // its last close may not be part of the load
		r.checkTimes(t, k, result)
	}
	if longest := merged(t, result, k.round); f == stall && longest.MaxUS < precision*us(pause) {
		t.Errorf("the maximum latency is %v us despite a stall of %v", longest.MaxUS, pause)
	}
}

func us(d time.Duration) float64 { return float64(d.Microseconds()) }

func (r run) result(t *testing.T) *load.Result {
	t.Helper()
	if bytes.HasPrefix(r.json, []byte("{")) {
		var breakdown struct {
			Result *load.Result `json:"result"`
		}
		r.decode(t, &breakdown)
		if breakdown.Result == nil {
			t.Fatal("the report has no result")
		}
		return breakdown.Result
	}
	var results []*load.Result
	r.decode(t, &results)
	return results[0]
}

func row(result *load.Result, op string) figure.Latency {
	if i := slices.IndexFunc(result.Latency, func(l figure.Latency) bool { return l.Op == op }); i >= 0 {
		return result.Latency[i]
	}
	return figure.Latency{}
}

// merged combines the rows of requests, which excludes handshakes, events and the given round.
func merged(t *testing.T, result *load.Result, round string) figure.Latency {
	t.Helper()
	h := figure.NewHistogram()
	for _, l := range result.Latency {
		if slices.Contains([]string{"connect", "reconnect", "event", round}, l.Op) {
			continue
		}
		if err := l.AddTo(h); err != nil {
			t.Fatal(err)
		}
	}
	return figure.Summarise("", h)
}

func (r run) checkCounts(t *testing.T, k kind, result *load.Result) {
	t.Helper()
	replies, want := merged(t, result, k.round).Count, int64(len(r.latencies))
	if k.name == "churn" && replies == want-1 {
		want--
	}
	if replies != want || result.Answers-row(result, "connect").Count != want {
		t.Errorf("the report has %d latencies and %d replies, want %d", replies, result.Answers, want)
	}
	got, wantErrors := [3]int64{result.Refused, result.Lost, result.Wrong}, [3]int64{r.refused, r.unanswered(), 0}
	if k.name == "replay" { // an error code is a difference from the recording
		wantErrors[0], wantErrors[2] = 0, r.refused
	}
	for _, m := range result.Messages {
		if k.name != "churn" && strings.HasPrefix(m.Text, "lost: close request") { // a busy machine can exceed the short reply timeout
			wantErrors[1] += m.Count
		}
	}
	if got != wantErrors {
		t.Errorf("refused, lost and wrong are %v, want %v", got, wantErrors)
	}
	var inSeries int64
	for _, interval := range result.Series {
		inSeries += interval.Answers
	}
	if inSeries != result.Answers || math.Abs(result.PerSecond*result.Seconds-float64(result.Answers)) > 0.01 {
		t.Errorf("%d replies do not match %d in the series, or %v/s for %v s", result.Answers, inSeries, result.PerSecond, result.Seconds)
	}
}

func (r run) checkTimes(t *testing.T, k kind, result *load.Result) {
	t.Helper()
	if len(r.latencies) == 0 {
		return
	}
	if span := r.last.Sub(r.first); result.Seconds < span.Seconds() || result.Seconds > r.took.Seconds() {
		t.Errorf("the report covers %v s, but the load lasted %v and the command %v", result.Seconds, span, r.took)
	}
	h := figure.NewHistogram()
	for _, d := range r.latencies {
		if err := h.RecordValue(int64(d)); err != nil {
			t.Fatal(err)
		}
	}
	values := func(l figure.Latency) []float64 { return []float64{l.MinUS, l.MeanUS, l.P50US, l.P99US, l.MaxUS} }
	got, least := values(merged(t, result, k.round)), values(figure.Summarise("", h))
	if !slices.EqualFunc(got, least, func(got, least float64) bool { return got >= precision*least && precision*got <= us(r.took) }) {
		t.Errorf("minimum, mean, p50, p99 and maximum are %v, but the proxy measured %v in a run of %v", got, least, r.took)
	}
}

func (r run) checkVerdict(t *testing.T, f fault, result *load.Result) {
	t.Helper()
	failed := f == silence || (f == refusal || f == cut) && !result.ErrorsAllowed || result.RateErr() != nil
	if (r.err != nil) != failed || (result.Verdict == load.VerdictFailed) != failed || (len(result.Failures) > 0) != failed {
		t.Errorf("got the error %v and the outcome %+v, want a failure: %v", r.err, result.Outcome, failed)
	}
	const code = "throttled"
	if f == refusal && (!bytes.Contains(bytes.ToLower(r.json), []byte(code)) || !strings.Contains(strings.ToLower(r.output), code)) {
		t.Error("the text or the JSON does not name the error code")
	}
}

func TestFailoverReportMatchesProxy(t *testing.T) {
	t.Parallel()
	k := kind{command: "failover -c 6 -d $D --longer-than 20ms --session-timeout 39s", at: 1}
	eachFault(t, func(t *testing.T, server *servertest.Member, f fault) {
		r, pause := k.runUntilFault(t, server, f)
		var report failover.Report
		r.decode(t, &report)
		if got, want := report.Impact.Surviving.FailedRequests, r.refused+r.unanswered(); got != want {
			t.Errorf("got %d failed requests, want %d", got, want)
		}
		if report.Writes != r.sets {
			t.Errorf("got %d writes, want %d", report.Writes, r.sets)
		}
		covers := func(b failover.Break) bool { return b.AllMS*1e3 >= us(pause) }
		if (f == stall || f == silence) && !slices.ContainsFunc(report.Breaks, covers) {
			t.Errorf("no outage covers the pause of %v: %+v", pause, report.Breaks)
		}
		failed := f == silence || slices.ContainsFunc(report.Breaks, func(b failover.Break) bool { return b.Lasting })
		if (r.err != nil) != failed || (report.Verdict == load.VerdictFailed) != failed {
			t.Errorf("got the error %v and the outcome %+v after %d writes", r.err, report.Outcome, report.Writes)
		}
		if f == refusal && !strings.Contains(r.output, "Throttled") {
			t.Error("the report does not name the error code")
		}
	})
}

func TestRateSearchRejectsAGoalBelowTheDelay(t *testing.T) {
	t.Parallel()
	r, _ := scenarioKind("read -c 6 --rate 250 --find-rate p50=4ms", "").runUntilFault(t, startServer(t), onlyDelay)
	var report findrate.Report
	r.decode(t, &report)
	var replies int64
	for _, step := range report.Steps {
		replies += step.Result.Answers
	}
	if r.err == nil || report.Rate != 0 || report.Verdict != load.VerdictFailed || replies != int64(len(r.latencies)) {
		t.Errorf("got the rate %v, %d replies and the outcome %+v", report.Rate, replies, report.Outcome)
	}
}

func TestGeneratorsSendDifferentKeys(t *testing.T) {
	t.Parallel()
	server := startServer(t)
	for _, k := range []kind{
		{command: "read -c 6 -n 30 --keys 1000 --session-timeout 39s"},
		{command: "run $F", file: `{tree: {t: {children: 1000}}, clients: {c: {count: 6, session-timeout: 39s}},
  phases: [{name: p, run: [{clients: c, repeat: 5, steps: [get]}]}]}`},
	} {
		a, b := k.run(t, server, onlyDelay, 0), k.run(t, server, onlyDelay, 0)
		common := 0
		for path := range a.paths {
			if b.paths[path] {
				common++
			}
		}
		if a.err != nil || b.err != nil || common >= len(a.paths)/2 { // about one is expected
			t.Errorf("%s: %d of %d keys are the same\n%s%s", k.command, common, len(a.paths), a.output, b.output)
		}
	}
}

func TestRunWithoutAReplyFails(t *testing.T) {
	t.Parallel()
	server := startServer(t)
	k := kind{command: "read -c 6 --keys 5 --rate 0.001 --warmup $D -d 10ms"} // the only request belongs to the warm-up
	servertest.RetrySlower(t, 100*time.Millisecond, func(d time.Duration) error {
		stalls := servertest.NewStallMeter(t, d/4)
		r := k.run(t, server, onlyDelay, d)
		result := r.result(t)
		if result.Answers > 0 && r.last.Sub(r.began) >= d {
			return fmt.Errorf("%w: the reply may have arrived after the warm-up", servertest.ErrTooSlow)
		}
		if result.Answers > 0 {
			return stalls.Excuse(errors.New("a reply of the warm-up was counted"))
		}
		if r.err == nil || result.Verdict != load.VerdictFailed {
			t.Errorf("the run passed: %s", r.output)
		}
		return nil
	})
}

// The proxy cannot count operations that are never sent, so this test compares the report with the schedule.
func TestOperationsThatWereDueDuringAFinalStallAreMeasured(t *testing.T) {
	t.Parallel()
	server := startServer(t)
	const due = 3
	for _, k := range []kind{
		{command: "read -c 1 -w 1 --keys 5 --warmup 0s --session-timeout 39s", at: due - 1},
		{command: "run $F", at: due - 1, file: `{tree: {t: }, clients: {c: {count: 1, session-timeout: 39s}},
  phases: [{name: p, duration: 1h, run: [{clients: c, rate: 1, window: 1, steps: [get]}]}]}`},
	} {
		servertest.RetrySlower(t, 400*time.Millisecond, func(d time.Duration) error {
			timed := k
			timed.command += fmt.Sprint(" -d $D --rate ", (due-0.5)/d.Seconds())
			stalls := servertest.NewStallMeter(t, d/10) // the last operation is due almost d/5 before the end
			r := timed.run(t, server, stall, d)
			if result := r.result(t); result.Answers != due || result.Unsent != 0 || result.Main().P50US < us(d) {
				return stalls.Excuse(fmt.Errorf("want %d replies, of which two waited for the stall: %s", due, r.output))
			}
			return nil
		})
	}
}

func TestLostEventsFailTheProductionMix(t *testing.T) {
	t.Parallel()
	k := kind{command: "prod-mix -c 2 -w 32 --keys 2 -n 2000 --session-timeout 39s"}
	if r := k.run(t, startServer(t), lostEvents, 0); r.err == nil || !strings.Contains(r.err.Error(), "event is missing") {
		t.Errorf("got %v: %s", r.err, r.output)
	}
}
