package guarantees

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
)

// scripted is an ensemble of three voters. Writes commit while two of the working servers are left.
type scripted struct {
	now     time.Duration
	working []int
	answer  func(now time.Duration, a *Answer) // changes the answer of server 1 from that of a healthy ensemble
}

func (s *scripted) Now() time.Duration { return s.now }

func (s *scripted) Probe(d time.Duration) []int {
	if s.now += d; len(s.working) < 2 {
		return nil
	}
	return slices.Clone(s.working)
}

func (s *scripted) Ask() []Answer {
	all := []int{1, 2, 3}
	a := Answer{Server: 1, Verdict: "ok", Writable: true, Survives: true, Leader: 2, Voters: all, HeardAll: true, Ready: true, Approvals: all}
	s.answer(s.now, &a)
	return []Answer{a}
}

func (s *scripted) Stop(servers []int, _ bool) {
	s.working = slices.DeleteFunc(s.working, func(id int) bool { return slices.Contains(servers, id) })
}

func TestCheckStatus(t *testing.T) {
	const detection = 10 * time.Second
	type change = func(time.Duration, *Answer)
	always := func(f func(*Answer)) change { return func(_ time.Duration, a *Answer) { f(a) } }
	degraded := func(a *Answer) { a.Verdict, a.Survives, a.Approvals = "degraded", false, nil }
	down := func(a *Answer) { *a = Answer{Server: 1, Verdict: "down", Voters: a.Voters} }
	downAfter := func(delay time.Duration) change {
		return func(now time.Duration, a *Answer) {
			if now > delay {
				down(a)
			}
		}
	}
	healthy, two, others, one := []int{1, 2, 3}, []int{1, 2}, []int{2, 3}, []int{1}
	for _, c := range []struct {
		name    string
		working []int
		answer  change
		want    string // part of the error; empty if the answers are true
	}{
		{"healthy", healthy, always(func(*Answer) {}), ""},
		{"degraded", two, always(degraded), ""},
		{"down", one, always(down), ""},
		{"down is noticed in time", one, downAfter(detection), ""},
		{"down is noticed late", one, downAfter(2 * detection), "server 1 is ready, but"},
		{"an isolated member cannot tell", others, always(func(a *Answer) { down(a); a.Verdict = "unknown" }), ""},
		{"an isolated member reports down", others, always(down), "but writes commit"},
		{"the command prints down", two, always(func(a *Answer) { degraded(a); a.Printed = "down" }), "but writes commit"},
		{"degraded and not writable", two, always(func(a *Answer) { degraded(a); a.Writable = false }), "but writes commit"},
		{"degraded without writes", one, always(func(a *Answer) { down(a); a.Verdict = "degraded" }), "but no write commits"},
		{"a serving member cannot tell", two, always(func(a *Answer) { down(a); a.Verdict, a.Ready = "unknown", true }), "no health status"},
		{"it hears all and cannot tell", one, always(func(a *Answer) { down(a); a.Verdict, a.HeardAll = "unknown", true }), "hears every"},
		{"ready without serving", others, always(degraded), "is ready, but"},
		{"serving without being ready", two, always(func(a *Answer) { degraded(a); a.Ready = false }), "is not ready, but"},
		{"ok without a spare voter", two, always(func(a *Answer) { a.Approvals = nil }), "survive the failure of 1"},
		{"degraded without a spare voter", two, always(func(a *Answer) { degraded(a); a.Survives = true }), "survive the failure of 1"},
		{"ok contradicts itself", two, always(func(a *Answer) { a.Survives = false }), "but also"},
		{"a needed server may stop", two, always(func(a *Answer) { degraded(a); a.Approvals = []int{1, 3} }), "approved the stop of server 1"},
		{"a useless server may stop", two, always(func(a *Answer) { degraded(a); a.Approvals = []int{3} }), ""},
		{"healthy and degraded", healthy, always(func(a *Answer) { a.Verdict = "degraded" }), "does not report ok"},
		{"healthy and no approval", healthy, always(func(a *Answer) { a.Approvals = two }), "refuses a stop"},
	} {
		for _, stopLeader := range []bool{false, true} {
			err := CheckStatus(&scripted{working: slices.Clone(c.working), answer: c.answer}, StatusOptions{
				Detection: detection, Interval: time.Second, Recovery: time.Minute, Healthy: len(c.working) == 3,
				StopLeader: stopLeader, Rand: rand.New(rand.NewPCG(1, 1)), Count: func(string) {},
			})
			if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
				t.Errorf("%s: got %v, want %q", c.name, err, c.want)
			}
		}
	}
}
