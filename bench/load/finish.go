//go:build unix

package load

import (
	"cmp"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/wire"
)

// This file ends a measurement. Work that was begun or due in the measured time is completed and counted, however late, because
// leaving it out would omit exactly the slowest operations.

const (
	// noRound is the zero value of [Scenario.Round].
	noRound = wire.OpGet
	// notablePause is the delay at the end of a run above which the result has a warning.
	notablePause = time.Second
)

// finish limits the load to the work that remains from the measured time. The loop calls it in each iteration after that time.
func (l *loop) finish() {
	if l.pingAtEnd && l.rec.active && l.rec.stopped == 0 {
		for _, s := range l.sessions[:min(len(l.sessions), len(l.options.Servers))] {
			s.Ping()
			if err := s.flush(); err != nil {
				l.drop(s, err)
			}
		}
	}
	l.stop()
	switch {
	case !l.rec.active || l.halted():
	case l.round != noRound && l.lastRound <= l.rec.stopped && l.sent < l.quota:
		if limit := 2 * l.options.ReplyTimeout; l.now-l.rec.stopped > limit {
			l.rec.lose(1, fmt.Errorf("no %s was completed within %v after the end of the run", l.round, limit))
		}
	case !l.pace.catchingUp(l.rec):
		l.quota = l.sent
	}
}

// stop records the state of the schedule at the planned end of the measured time. Only the first call counts.
func (l *loop) stop() {
	if !l.rec.active || l.rec.stopped > 0 {
		return
	}
	l.rec.stopped = l.now
	if p := l.pace; p != nil {
		l.markBacklog(1)
		p.behind, p.sentAtStop = min(p.backlog(l.now), max(0, l.quota-l.sent)), l.sent
		l.quota = l.sent + p.behind
	}
}

// catchingUp reports whether overdue operations are still to be sent. A backlog that is large enough to miss the rate is not sent, because
// that could take arbitrarily long.
func (p *pace) catchingUp(r *recorder) bool {
	return p != nil && p.due != 0 && p.due <= r.stopped && !p.tooFarBehind(r)
}

func (p *pace) tooFarBehind(r *recorder) bool {
	return float64(p.behind) > toleratedBacklog(1/p.interval.Seconds(), (r.stopped-r.from).Seconds())
}

// halted reports whether an error has ended a load whose sessions depend on each other. The load is then no longer called, so that it
// cannot report the consequences of the error as wrong replies.
func (l *loop) halted() bool { return l.round != noRound && l.rec.failed() > 0 }

// endMeasure closes the measured time. Only the first call counts.
func (l *loop) endMeasure() {
	if !l.rec.active {
		return
	}
	l.stop()
	if p := l.pace; p != nil {
		l.unsent = max(0, p.behind-(l.sent-p.sentAtStop))
	}
	l.cpuSpent[1] = l.cpu()
	l.measured = l.traffic
	l.rec.end(l.now)
}

// measuredTime returns the time from the first loop's start to the last loop's end.
func (r *run) measuredTime() time.Duration {
	var from, to time.Duration
	for _, l := range r.loops {
		if l.rec.to > 0 {
			from, to = min(cmp.Or(from, l.rec.from), l.rec.from), max(to, l.rec.to)
		}
	}
	return to - from
}

// warnOfPauses adds warnings about delays that the latencies and the duration do not make obvious.
func (r *run) warnOfPauses(res *Result) {
	warn := func(format string, args ...any) { res.Warnings = append(res.Warnings, fmt.Sprintf(format, args...)) }
	var overtime time.Duration
	for _, l := range r.loops {
		overtime = max(overtime, l.rec.to-l.rec.stopped)
		if pause := l.rec.to - max(l.rec.from, l.lastRound); l.round != noRound && pause > notablePause {
			warn("no %s was completed in the last %.1f s; its latencies omit that pause", l.round, pause.Seconds())
		}
	}
	if overtime > notablePause {
		warn("requests were outstanding for %.1f s after the end of the duration; the results include that time", overtime.Seconds())
	}
	for _, l := range res.Latency {
		if l.MaxUS >= float64(figure.LatencyMax.Microseconds()) {
			warn("latencies of %s above %v are counted as %v", l.Op, figure.LatencyMax, figure.LatencyMax)
		}
	}
}
