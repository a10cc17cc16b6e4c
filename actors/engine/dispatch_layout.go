package engine

import (
	"runtime"
	"slices"
	"sync/atomic"
	"time"
)

// layout adapts a server with connection loops to its load. Every hop between loops wakes a thread, which costs more than a request. While
// one CPU is enough, the loops are therefore gathered: the stages' loop hosts the connection loops, whose goroutines have exited. It polls
// their sockets and runs their work in order, so actors and sockets never change their loop. Otherwise the loops are spread, as at startup.
type layout struct {
	host   *Loop
	loops  []*Loop // including the host
	spread atomic.Bool
	since  time.Time // start of the current measurement; it belongs to the host's goroutine
}

// The load is the time that all loops have worked, as a share of one CPU. The two limits and the longer measurement before gathering keep
// the layout from changing back and forth.
const (
	spreadLoad, spreadAfter = 0.8, 100 * time.Millisecond
	gatherLoad, gatherAfter = 0.6, time.Second
)

// setLayout gives a layout to loops that have not started, if there are several and all have pollers.
func setLayout(host *Loop, all []*Loop) {
	if len(all) == 1 || slices.ContainsFunc(all, func(l *Loop) bool { return l.poll == nil }) {
		return
	}
	y := &layout{host: host, loops: all, since: time.Now()}
	y.spread.Store(true)
	for _, l := range all {
		l.layout = y
	}
}

func (y *layout) isSpread() bool { return y != nil && y.spread.Load() }

// countWork adds the time since the last count or wait to the load.
func (l *Loop) countWork() {
	if l.layout == nil {
		return
	}
	now := time.Now()
	l.worked.Add(int64(now.Sub(l.woke)))
	l.woke = now
	if l == l.layout.host {
		l.layout.adapt(now)
	}
}

// endWait excludes the time since countWork from the load.
func (l *Loop) endWait() {
	if l.layout != nil {
		l.woke = time.Now()
	}
}

// adapt changes the layout if a measurement is complete and calls for that. It runs on the host.
func (y *layout) adapt(now time.Time) {
	spread, limit, length := y.spread.Load(), spreadLoad, spreadAfter
	if spread {
		limit, length = gatherLoad, gatherAfter
	}
	elapsed := now.Sub(y.since)
	if elapsed < length {
		return
	}
	var worked int64
	for _, l := range y.loops {
		worked += l.worked.Swap(0)
	}
	y.since = now
	if loaded := float64(worked) > limit*float64(elapsed); loaded != spread {
		y.set(loaded)
	}
}

func (y *layout) set(spread bool) {
	y.spread.Store(spread)
	for _, l := range y.loops {
		switch {
		case l == y.host:
		case spread:
			l.leaveHost()
		default:
			l.post(l.joinHost)
		}
	}
}

// joinHost runs as a turn of a connection loop. It passes the loop's sockets and remaining work to the host, and exits the goroutine.
func (l *Loop) joinHost() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed || l.runner != l || l.layout.isSpread() { // the request is outdated
		return
	}
	host, work := l.layout.host, slices.Concat(l.batch[l.at:], l.queue)
	l.host, l.runner, l.batch, l.at, l.queue = host, host, nil, 0, nil
	host.post(func() {
		if err := host.poll.addGuest(l.poll); err != nil {
			l.leaveHost()
		}
	})
	for _, fn := range work {
		host.post(fn)
	}
	runtime.Goexit()
}

// leaveHost restarts the goroutine of a hosted loop, after the host has run all work that was forwarded to it.
func (l *Loop) leaveHost() {
	l.mu.Lock()
	defer l.mu.Unlock()
	host := l.host
	if host == nil {
		return
	}
	l.host = nil
	host.post(func() {
		host.poll.removeGuest(l.poll)
		l.runner = l
		go l.run()
	})
}
