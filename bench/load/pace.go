//go:build unix

package load

import (
	"fmt"
	"math"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/troupekeeper/troupe/bench/figure"
)

// Open loops: requests are due at fixed times, whether or not the server has
// answered the ones before. A closed loop waits when the server does, and so
// leaves out just those requests that would have had to wait; here each one's
// latency runs from the time it was due, which corrects for that.

const (
	// An automatic window holds the operations of autoWindowTime. The two limits, which apply to all sessions together, bound the
	// memory that a stalled server costs and the time that an overloaded server needs to drain.
	autoWindowTime     = time.Second
	autoWindowRequests = 16_384
	autoWindowBytes    = 64 << 20
	autoWindowMin      = 4
	// amplePipeline is a number of outstanding requests that saturates a server. With that many, a full window is not the limit.
	amplePipeline = 2048
	// batchBytes is the size at which a session's batch of overdue requests is written.
	batchBytes = 64 << 10
)

// openWindow returns the window of an open loop, and the limit to report if full windows keep it from reaching its rate.
func openWindow(cfg Config, scenario Scenario) (window int, limit string) {
	total := min(cfg.Rate*autoWindowTime.Seconds(), autoWindowRequests, autoWindowBytes/float64(max(1, cfg.Keys.ValueBytes)))
	auto := max(autoWindowMin, int(math.Ceil(total/float64(cfg.Sessions))))
	window, limit = cfg.Window, LimitWindow
	if cfg.AutoWindow {
		window, limit = auto, LimitKeys
		if scenario.MaxWindow != nil {
			window = max(1, min(auto, scenario.MaxWindow(cfg)))
		}
	}
	if window >= auto || window*cfg.Sessions >= amplePipeline {
		limit = LimitServer
	}
	return window, limit
}

// Pacer is a load that can send one operation at a time when told to, as an
// open loop needs it.
type Pacer interface {
	Load
	// Pace is called once, before Start, and makes the load send nothing by
	// itself.
	Pace()
	// Next sends one operation.
	Next(s *Session)
}

// pace is the timetable of one loop.
type pace struct {
	load     Pacer
	interval time.Duration
	window   int
	due      time.Duration // of the next request, by the loop's clock; 0 before the start
	turn     int           // session that comes next
	stuck    bool          // what is due waits for an answer: no session has room
	auto     bool          // the window is automatic, so a session whose socket is full has no room either
	freed    time.Duration // when the windows last had room again after being full

	// These fields cover the measured time.
	blocked    time.Duration           // time without work in which the schedule was stuck
	unanswered [2]int64                // operations that were due and had no reply, at the beginning and at the end
	behind     int64                   // the unsent part of unanswered[1]
	sentAtStop int64                   // requests sent until the end
	delays     *hdrhistogram.Histogram // see OpenLoop.SendDelay
}

// paceLoad makes a timetable for a load. The rate is that of all loops.
func paceLoad(cfg *Config, name string, load Load, loops int) (*pace, error) {
	p, ok := load.(Pacer)
	if !ok {
		return nil, fmt.Errorf("invalid rate %v: scenario %s does not support an open loop, so the rate must be 0", cfg.Rate, name)
	}
	p.Pace()
	interval := time.Duration(float64(time.Second) * float64(loops) / cfg.Rate)
	return &pace{load: p, interval: max(1, interval), window: cfg.Window, auto: cfg.AutoWindow, delays: figure.NewHistogram()}, nil
}

// untilDue is how long the loop may wait for sockets.
func (p *pace) untilDue(l *loop, limit time.Duration) time.Duration {
	if p == nil || p.due == 0 || l.draining {
		return limit
	}
	if p.stuck || l.sent >= l.quota {
		return limit
	}
	return min(limit, max(0, p.due-l.now)) // what has become due since sendDue must not wait for a socket
}

// backlog counts the requests that are due and not sent.
func (p *pace) backlog(now time.Duration) int64 {
	if p == nil || p.due == 0 || p.due > now {
		return 0
	}
	return int64((now-p.due)/p.interval) + 1
}

// countWait accounts for time in which the loop waited for sockets.
func (l *loop) countWait(d time.Duration) {
	l.waited += d
	if l.pace != nil && l.pace.stuck {
		l.pace.blocked += d
	}
}

// markBacklog records the unanswered operations at the beginning (0) or the end (1) of the measured time.
func (l *loop) markBacklog(mark int) {
	if l.pace != nil {
		l.pace.unanswered[mark] = l.pace.backlog(l.now) + int64(l.outstanding())
	}
}

// sendDue sends what is due on the sessions in turn, as far as they have room.
// What is late leaves in batches, as many for a session as it has room for.
func (l *loop) sendDue() {
	p := l.pace
	if p == nil || !l.started || l.draining {
		return
	}
	l.clock()
	if p.stuck {
		p.stuck, p.freed = false, l.now
	}
	for p.due <= l.now && l.sent < l.quota {
		s := p.room(l.sessions)
		if s == nil {
			p.stuck = true
			break
		}
		for p.due <= l.now && l.sent < l.quota && s.waiting.size < p.window && (!p.auto || len(s.out) < batchBytes) {
			if l.rec.active && p.due > p.freed {
				_ = p.delays.RecordValue(int64(min(l.now-p.due, figure.LatencyMax))) // in range, so it cannot fail
			}
			l.stamp = p.due
			p.load.Next(s)
			p.due += p.interval
		}
		if err := s.flush(); err != nil {
			l.drop(s, err)
		}
	}
	l.stamp = l.now
}

// room returns the next session with fewer requests outstanding than its window.
func (p *pace) room(sessions []*Session) *Session {
	for range sessions {
		s := sessions[p.turn]
		if p.turn++; p.turn == len(sessions) {
			p.turn = 0
		}
		if s.state == stateOpen && s.waiting.size < p.window && (!p.auto || !s.wantWrite) {
			return s
		}
	}
	return nil
}
