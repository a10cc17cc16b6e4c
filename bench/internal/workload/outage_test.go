//go:build full && unix

package workload

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestNoOutageMeetsItsLimit(t *testing.T) {
	t.Parallel()
	report, err := Run(t.Context(), serverConfig(t), mustParse(t, carryOn+tenSets+"thresholds: [{op: reconnect, max: 1ns}]"))
	wantError(t, "no outage", errors.Join(err, report.Err()), "")
}

func TestMissedEventsAreListed(t *testing.T) {
	t.Parallel()
	cfg := withFaults(t, serverConfig(t), inTurn(messages.OpAddWatch, mute))
	text := carryOn + oneClient + "phases: [{name: p, run: [{clients: c, steps: [add-watch, set, set, set, reconnect]}]}]"
	report, err := Run(t.Context(), cfg, mustParse(t, text))
	if m := report.Results[0].Messages; err != nil || len(m) != 1 || m[0].Count != 3 || !strings.Contains(m[0].Text, "missed") {
		t.Errorf("got %v, %v", m, err)
	}
}

func TestReconnectDoesNotForgiveOverdueEvents(t *testing.T) {
	t.Parallel()
	direct := serverConfig(t, noDiskWaits)
	servertest.RetrySlower(t, 200*time.Millisecond, func(timeout time.Duration) error {
		watch, syncs := inTurn(messages.OpAddWatch, mute), inTurn(messages.OpSync, pass, pass, loseRequest)
		cfg := withFaults(t, direct, func(op messages.OpCode) fault { return max(watch(op), syncs(op)) })
		cfg.ReplyTimeout = timeout
		stalls := servertest.NewStallMeter(t, timeout/4)
		report, err := Run(t.Context(), cfg, mustParse(t, carryOn+fmt.Sprintf(`
tree: {a: }
clients: {c: {count: 1}, d: {count: 1}}
phases:
- {name: p, duration: %v, run: [{clients: c, repeat: 1, steps: [add-watch, set, set]}, {clients: d, rate: 1, steps: [get]}]}
`, 10*timeout)))
		if hasResult(report) && errors.Is(err, errMissing) && report.Results[0].Lost == 2 {
			return nil
		}
		if slow := slowReply(report, err, timeout/4); slow != nil {
			return slow
		}
		if !hasResult(report) {
			return stalls.Excuse(errors.Join(errNoResult, err))
		}
		return stalls.Excuse(fmt.Errorf("got %q:\n%s", report.Results[0].Failures, report.Results[0].Notes()))
	})
}

// slowReply returns an error that wraps servertest.ErrTooSlow if a reply has timed out or has taken longer than limit. It is for runs
// whose proxy delays no reply. A servertest.StallMeter misses such a delay if only the thread of the server or the proxy had no CPU.
func slowReply(report *Report, err error, limit time.Duration) error {
	notes := fmt.Sprint(err)
	if hasResult(report) {
		r := report.Results[0]
		notes += "\n" + r.Notes()
		for _, l := range r.Latency {
			if took := time.Duration(l.MaxUS) * time.Microsecond; took > limit {
				return fmt.Errorf("%w: %s took %v", servertest.ErrTooSlow, l.Op, took)
			}
		}
	}
	if timedOut(err) || strings.Contains(notes, wire.ErrNoAnswer.Error()) {
		return fmt.Errorf("%w: a reply timed out: %s", servertest.ErrTooSlow, notes)
	}
	return nil
}

func TestLatencyIncludesAFinalOutage(t *testing.T) {
	t.Parallel()
	direct := serverConfig(t, noDiskWaits)
	for _, pacing := range []string{"window: 1", "lockstep: true"} {
		servertest.RetrySlower(t, 200*time.Millisecond, func(timeout time.Duration) error {
			cfg := withFaults(t, direct, inTurn(messages.OpSetData, pass, hang))
			cfg.ReplyTimeout = timeout
			stalls := servertest.NewStallMeter(t, timeout/8)
			report, err := Run(t.Context(), cfg, mustParse(t, carryOn+oneClient+fmt.Sprintf(
				"phases: [{name: p, duration: %v, run: [{clients: c, %s, steps: [set]}]}]\nthresholds: [{op: set, max: %[1]v}]", timeout/2, pacing)))
			if !hasResult(report) {
				return stalls.Excuse(errors.Join(errNoResult, err))
			}
			if got := fmt.Sprint(report.Err()); counts(report)["set"] != 2 || !strings.Contains(got, "max of set: measured") {
				return stalls.Excuse(fmt.Errorf("%s: got %v, %s", pacing, counts(report), got))
			}
			return nil
		})
	}
}

func TestExpiriesAreProbedByDueTime(t *testing.T) {
	var e endings
	for _, due := range []time.Duration{2, 3, 1} {
		e.expect(expiry{due: due})
	}
	if !slices.Equal(e.expired, []expiry{{due: 1}, {due: 2}, {due: 3}}) {
		t.Errorf("got %v", e.expired)
	}
}

func TestOutageStartsWithTheOldestOwedEvent(t *testing.T) {
	changes := &counter{sent: 3, acked: 3, latest: 3, times: []time.Duration{10, 20, 30}}
	for want, c := range map[time.Duration]*client{
		20: {watches: map[*counter]watch{changes: {seen: 1}}},
		30: {subscriptions: map[*counter]*subscription{changes: {active: true, seen: 2}}},
		99: {watches: map[*counter]watch{changes: {seen: 3}}},
	} {
		if got := c.waitingSince(99); got != want {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}
