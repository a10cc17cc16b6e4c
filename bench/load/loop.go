//go:build unix

package load

import (
	"fmt"
	"math"
	"net"
	"runtime"
	"strings"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/internal/machine"
	"github.com/troupekeeper/troupe/bench/internal/socket"
	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/wire"
)

// phase is how far a run has come. The driver sets it, the loops follow.
type phase int32

const (
	phaseOpen    phase = iota // sessions are being opened
	phaseWait                 // sessions are open and idle until the start time
	phaseWarm                 // the load runs, nothing counts yet
	phaseMeasure              // answers count
	phaseFinish               // the duration has passed; work that was begun or due is completed
	phaseDrain                // no new requests; outstanding ones are awaited and counted
)

const (
	// inputBytes is what one read call takes in at most. Larger frames get a
	// buffer of their own.
	inputBytes = 128 << 10
	// waitMS bounds how long a loop waits, so that it notices a new phase.
	waitMS = 10
	// openingMax is how many sessions a loop opens at the same time.
	openingMax = 64
	// closeGrace is how long a loop waits for servers to hang up at the end.
	closeGrace = 2 * time.Second
	// intervalsMax is about how many intervals a run of given length has.
	intervalsMax = 400
)

// loop drives a part of the sessions on one goroutine, which is bound to its
// thread so that the CPU it uses can be told.
type loop struct {
	poll     *socket.Poller
	load     Load
	consumer Consumer      // the load, if it checks replies while they arrive
	maxWait  time.Duration // for sockets, in one step
	rec      *recorder
	record   []byte // of the reply that is being delivered
	keys     keyspace.Keyspace
	options  *Config
	phase    *atomic.Int32
	base     time.Time // zero of the loop's clock
	now      time.Duration
	lastTick time.Duration
	lastScan time.Duration

	sessions []*Session
	byFD     []*Session
	toOpen   []*Session
	logins   *logins // nil where connections are open to anybody
	opening  int
	live     int
	seq      uint64        // numbers the values written
	stamp    time.Duration // when requests sent now count as sent: now, or when they were due
	sent     int64         // requests so far, and how many may be sent
	quota    int64
	share    int64 // of Config.Requests; 0 for no limit
	pace     *pace // nil in a closed loop
	rollStep time.Duration
	touched  []*Session // sent on during a tick, to be flushed after it
	ticking  bool
	draining bool
	hangUp   bool // at the end, without asking to close
	started  bool
	openErr  error

	pingAtEnd  bool          // the load sends too rarely to notice that a server has stopped
	sentByLoad int64         // requests until the loop began to close the sessions
	round      wire.Op       // see Scenario.Round; noRound if there is none
	lastRound  time.Duration // when a round was last completed

	accepted   map[string]int // open sessions per server; set before opened is closed
	controlled bool           // a Control opens the sessions, so there is no opening phase
	reopenErr  error          // the first refusal of a connection after the opening phase

	dropped func(*Session, error) // see Control.Supervise; usually nil

	traffic  traffic // since the measured time began
	measured traffic // its value when that time ended

	input   []byte
	scratch []byte

	answered atomic.Int64 // for the progress line
	failed   atomic.Int64
	p50, p99 atomic.Int64  // of the last interval, in nanoseconds
	opened   chan struct{} // closed when every session is open, or openErr set
	idle     chan struct{} // closed when the load is done
	idleSent bool
	cpu      func() time.Duration // of this loop's thread, set while it runs
	unsent   int64                // requests that were due in the measured time and never sent
	waited   time.Duration        // measured time without work
	cpuSpent [2]time.Duration     // at the beginning and end of measured time
}

func newLoop(cfg *Config, number int, load Load, ph *atomic.Int32, base time.Time) (*loop, error) {
	poll, err := socket.NewPoller()
	if err != nil {
		return nil, err
	}
	l := &loop{
		poll: poll, load: load, rec: newRecorder(), keys: cfg.Keys, options: cfg, phase: ph, base: base,
		// Values of different loops and runs must differ, so each has its own range.
		seq:   uint64(number)<<56 | uint64(base.UnixNano())&(1<<56-1),
		quota: math.MaxInt64, rollStep: max(progressInterval, cfg.Duration/intervalsMax),
		input: make([]byte, inputBytes), scratch: make([]byte, 0, inputBytes),
		opened: make(chan struct{}), idle: make(chan struct{}), maxWait: waitMS * time.Millisecond,
	}
	if !cfg.Access.Open() {
		l.logins, err = newLogins(poll)
	}
	return l, err
}

// addSession gives the loop a session to open.
func (l *loop) addSession(index int, server string, addr *net.TCPAddr) {
	s := &Session{loop: l, index: index, server: server, addr: addr, fd: -1}
	l.sessions = append(l.sessions, s)
	l.toOpen = append(l.toOpen, s)
}

// run opens the sessions, drives them through the phases and closes them.
func (l *loop) run() {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	defer l.poll.Close()
	defer l.logins.end()
	if l.pace != nil {
		defer socket.BeOnTime()()
	}
	l.cpu = machine.ThreadCPU()
	l.clock()
	drained := false
	for !drained {
		l.openMore()
		if !l.step() {
			break
		}
		drained = l.follow(phase(l.phase.Load()))
	}
	l.sentByLoad = l.sent
	l.closeAll()
}

// step waits for sockets and handles those that are ready. It reports false
// when the poller is broken, which ends the loop.
func (l *loop) step() bool {
	l.clock()
	timeout := l.pace.untilDue(l, l.maxWait)
	before := l.now
	events, err := l.poll.Wait(timeout)
	l.clock()
	if l.rec.active && l.rec.stopped == 0 {
		l.countWait(min(l.now-before, timeout))
	}
	if err != nil {
		l.rec.lose(1, err)
		l.giveUp(err)
		return false
	}
	for _, e := range events {
		if l.logins != nil && e.FD == l.logins.wake[0] {
			l.takeLogins()
			continue
		}
		s := l.byFD[e.FD]
		if s == nil {
			continue
		}
		if err := l.handle(s, e); err != nil {
			l.drop(s, err)
		}
	}
	l.sendDue()
	l.answered.Store(l.rec.answered)
	l.failed.Store(l.rec.refused + l.rec.lost + l.rec.wrong)
	if l.now-l.lastTick >= waitMS*time.Millisecond {
		if l.rec.active {
			l.traffic.sample(l.sessions, l.now-max(l.lastTick, l.rec.from))
		}
		l.lastTick = l.now
		l.tick()
	}
	return true
}

// follow acts on the phase and reports whether the loop is through.
func (l *loop) follow(p phase) bool {
	shortest := l.options.Duration / 2 // A loop that a busy machine has started late still measures for this long.
	if (p == phaseMeasure || p == phaseFinish) && !l.rec.active && !l.idleSent {
		l.rec.begin(l.now)
		l.traffic = traffic{}
		l.cpuSpent[0] = l.cpu()
		l.markBacklog(0)
		if l.share > 0 {
			l.quota = l.sent + l.share
		}
	}
	if p >= phaseWarm && !l.started {
		l.started = true
		if l.pace != nil { // The offset keeps requests from being due exactly at the end of a phase.
			l.pace.due = l.now + min(l.maxWait, shortest, l.pace.interval/2)
		}
		l.startAll()
	}
	if p == phaseDrain || (p == phaseFinish && l.now-l.rec.from >= shortest) {
		l.finish()
	}
	l.draining = l.draining || p == phaseDrain
	alone := l.live == 0 && l.opening == 0 && len(l.toOpen) == 0
	if l.started && !l.idleSent && (alone || (l.load.Done() || l.sent >= l.quota || l.draining || l.halted()) && l.outstanding() == 0) {
		l.endMeasure()
		l.idleSent = true
		close(l.idle)
	}
	return l.draining && l.outstanding() == 0
}

// clock reads the time. Once for a batch is enough, and costs less.
func (l *loop) clock() {
	l.now = time.Since(l.base)
	l.stamp = l.now
}

// tick does what is due now and then, away from the hot path.
func (l *loop) tick() {
	if l.started && !l.draining && !l.halted() && (l.round == noRound || l.sent < l.quota) {
		l.ticking = true
		l.load.Tick(l.now, l.sessions)
		l.ticking = false
		for _, s := range l.touched {
			if err := s.flush(); err != nil {
				l.drop(s, err)
			}
		}
		l.touched = l.touched[:0]
	}
	if l.rec.active && l.now-l.rec.rolled >= l.rollStep {
		l.rec.roll(l.now)
		last := l.rec.series[len(l.rec.series)-1]
		l.p50.Store(int64(last.P50US * 1e3))
		if !(figure.Latency{Count: last.Answers}).Supports(99) {
			last.P99US = 0
		}
		l.p99.Store(int64(last.P99US * 1e3))
	}
	if l.now-l.lastScan >= min(time.Second, l.options.SessionTimeout/4, l.options.ReplyTimeout/4) {
		l.lastScan = l.now
		l.scan()
	}
}

// scan gives up who has waited too long, and keeps sessions alive that only listen.
func (l *loop) scan() {
	for _, s := range l.sessions {
		if s.state == stateDialing || s.state == stateGreeting {
			if l.now-s.dialed > l.options.ReplyTimeout {
				l.drop(s, fmt.Errorf("failed to open a session with %v within %v: %w", s.addr, l.options.ReplyTimeout, wire.ErrNoAnswer))
			}
		} else if o, ok := s.waiting.oldest(); ok {
			if l.now-max(o.sent, s.heard) > l.options.ReplyTimeout {
				what := strings.TrimPrefix(o.op.String()+" request", wire.OpRecipe.String()+" ")
				l.drop(s, fmt.Errorf("%s to %v timed out after %v: %w", what, s.addr, l.options.ReplyTimeout, wire.ErrNoAnswer))
			}
		} else if s.state == stateOpen && s.timeout > 0 && l.now-max(s.dialed, s.answered) > s.timeout/2 {
			s.keepAlive()
			if err := s.flush(); err != nil {
				l.drop(s, err)
			}
		}
	}
}

// startAll lets the load begin on every session.
func (l *loop) startAll() {
	for _, s := range l.sessions {
		if s.state != stateOpen {
			continue
		}
		l.load.Start(s)
		if err := s.flush(); err != nil {
			l.drop(s, err)
		}
	}
}

// outstanding counts requests without an answer, and sessions on their way.
func (l *loop) outstanding() int {
	n := l.opening
	for _, s := range l.sessions {
		n += s.waiting.size
	}
	return n
}

// handle serves a socket that is ready. An error means that the session is gone.
func (l *loop) handle(s *Session, e socket.Event) error {
	if s.state == stateDialing {
		if err := socket.ConnectError(s.fd); err != nil {
			return wire.ExplainDial(fmt.Errorf("connect to %v: %w", s.addr, err))
		}
		if !e.Writable {
			return nil
		}
		s.state = stateGreeting
	} else if e.Readable {
		s.partialRecord = s.secured != nil // until receive can decrypt it
		for more := true; more; {
			var err error
			if more, err = l.receive(s); err != nil {
				return err
			}
			if s.state == stateClosed {
				return nil
			}
		}
	}
	return s.flush()
}
