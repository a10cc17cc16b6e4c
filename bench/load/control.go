//go:build unix

package load

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/machine"
	"github.com/troupekeeper/troupe/bench/internal/socket"
	"github.com/troupekeeper/troupe/bench/wire"
)

// Control gives a caller direct control of one event loop, for loads that have several measurements on the same sessions or that move
// sessions between connections. Its methods may be called only from the function that was passed to [Drive], and not from the load's
// callbacks, except for Now, Open, Refuse and Lose.
type Control struct {
	run   *run
	loop  *loop
	addrs []*net.TCPAddr

	expected time.Duration // of the current measurement
	tolerant bool          // only wrong replies make Poll fail
}

// Consumer is a load that checks large replies to [Session.Call] while they arrive, so that the loop does not have to buffer them.
type Consumer interface {
	// Consume is called with the received part of the record of the session's oldest request. It returns the number of leading bytes
	// that it has processed. Those bytes are omitted from later calls and from [Session.Answer].
	Consume(s *Session, record []byte) int
}

// Drive creates an event loop with cfg.Sessions unopened sessions and calls direct on the loop's thread. It closes all sessions when
// direct returns. The load's Start method is called whenever a session has been opened or resumed.
func Drive(cfg Config, load Load, direct func(*Control) error) error {
	if err := cmp.Or(cfg.Validate(), socket.EnoughFiles(cfg.Sessions)); err != nil {
		return err
	}
	r := &run{cfg: cfg, began: time.Now()}
	c := &Control{run: r}
	for _, server := range cfg.Servers {
		addr, err := net.ResolveTCPAddr("tcp", server)
		if err != nil {
			return fmt.Errorf("server %q: %w", server, err)
		}
		c.addrs = append(c.addrs, addr)
	}
	l, err := newLoop(&r.cfg, 0, load, &r.phase, r.began)
	if err != nil {
		return err
	}
	for i := range cfg.Sessions {
		l.addSession(i, cfg.Servers[i%len(c.addrs)], c.addrs[i%len(c.addrs)])
	}
	l.toOpen, l.started, l.controlled = nil, true, true
	l.consumer, _ = load.(Consumer)
	r.loops, c.loop = []*loop{l}, l

	socket.AddProcessors(1)
	defer socket.AddProcessors(-1)
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	defer socket.BeOnTime()()
	defer l.poll.Close()
	defer l.logins.end()
	l.cpu = machine.ThreadCPU()
	l.clock()
	r.marks.start = machine.Take(cfg.ServerPIDs)
	err = direct(c)
	l.maxWait = waitMS * time.Millisecond
	l.closeAll()
	return err
}

// Session returns the session with the given index. Sessions are assigned to the servers round-robin.
func (c *Control) Session(index int) *Session { return c.loop.sessions[index] }

// Now returns the loop's clock, which is updated once per read call.
func (c *Control) Now() time.Duration { return c.loop.now }

// Open opens a new session in place of s, which must not be connected. A timeout of 0 requests the Config's session timeout.
func (c *Control) Open(s *Session, timeout time.Duration) {
	s.requested, s.resume = timeout, false
	c.loop.toOpen = append(c.loop.toOpen, s)
}

// Disconnect closes the connection of an open session without closing the session, which then expires.
func (c *Control) Disconnect(s *Session) {
	if s.state == stateOpen || s.state == stateClosing {
		c.loop.live--
		c.loop.release(s)
	}
}

// Reconnect closes the connection of an open session and resumes the session on a new connection to the same server.
func (c *Control) Reconnect(s *Session) {
	if s.state == stateOpen {
		c.Disconnect(s)
		s.resume = true
		c.loop.toOpen = append(c.loop.toOpen, s)
	}
}

// Supervise leaves the counting to the caller, which reports replies and handshakes with [Session.Record], and errors with Refuse and
// Lose. The loop counts only wrong replies. It calls dropped, which must not send on the session, before it closes a failed connection.
// If tolerant is true, refused and lost requests do not make Poll fail.
func (c *Control) Supervise(dropped func(*Session, error), tolerant bool) {
	c.loop.dropped, c.tolerant = dropped, tolerant
}

// Redial connects s, which must not be connected, to the server with the given index. It resumes the session or opens a new one.
func (c *Control) Redial(s *Session, server int, resume bool) {
	s.server, s.addr, s.resume = c.run.cfg.Servers[server], c.addrs[server], resume
	c.loop.toOpen = append(c.loop.toOpen, s)
}

// Lose counts requests that will receive no reply.
func (c *Control) Lose(requests int, cause error) {
	c.loop.rec.lost += int64(requests)
	c.loop.rec.note("lost: " + cause.Error())
}

// Refuse counts the reply that is being delivered as refused. what names the request.
func (c *Control) Refuse(what string, code int32) { c.loop.rec.refuse(what, code, c.loop.record) }

// Congested reports whether the socket of s has not accepted all earlier requests yet.
func (c *Control) Congested(s *Session) bool { return s.wantWrite }

// Flush writes the requests that were sent on s outside of its callbacks.
func (c *Control) Flush(s *Session) {
	if err := s.flush(); err != nil {
		c.loop.drop(s, err)
	}
}

// Poll waits at most for the given time and handles all ready sockets. It returns an error if a reply has been wrong, refused or lost
// since the last call of Begin.
func (c *Control) Poll(wait time.Duration) error {
	l := c.loop
	l.maxWait = max(0, min(wait, waitMS*time.Millisecond))
	l.openMore()
	l.step()
	if l.rec.failed() == 0 || c.tolerant && l.rec.wrong == 0 {
		return nil
	}
	if refused, ok := errors.AsType[*refusedError](l.reopenErr); ok && !c.tolerant {
		// A refusal can arrive before the replies to connections that the server accepted earlier.
		l.maxWait = waitMS * time.Millisecond
		for working := true; working && l.opening > 0; {
			working = l.step()
		}
		l.accepted = l.countOpen()
		return c.run.explainRefusal(refused)
	}
	texts := slices.Sorted(maps.Keys(l.rec.messages))
	slices.Reverse(texts) // "wrong" sorts after "lost", but is its cause
	if l.rec.wrong > 0 {
		return fmt.Errorf("%w: %s", wire.ErrWrongAnswer, strings.TrimPrefix(texts[0], "wrong: "))
	}
	return errors.New(strings.Join(texts[:min(len(texts), 2)], "; "))
}

// Begin starts a measurement. Its expected duration, which may be 0, determines the resolution of the time series.
func (c *Control) Begin(expected time.Duration) {
	l := c.loop
	c.expected = expected
	c.run.watchBystanders()
	c.run.began = time.Now()
	c.run.marks.from = machine.Take(c.run.cfg.ServerPIDs)
	l.rec, l.rollStep = newRecorder(), max(progressInterval, expected/intervalsMax)
	l.clock()
	l.waited = 0
	l.traffic = traffic{}
	l.rec.begin(l.now)
	l.cpuSpent[0] = l.cpu()
}

// End stops the measurement and returns its result under the given name and title.
func (c *Control) End(name, title string, interrupted bool) *Result {
	c.loop.clock()
	c.loop.endMeasure()
	c.run.marks.to = machine.Take(c.run.cfg.ServerPIDs)
	c.run.bystanderCPU = c.run.bystanders.Stop()
	c.run.scenario = Scenario{Name: name, Title: title}
	return c.run.result(interrupted)
}

// consume offers an incomplete reply to the load's Consumer. It returns the frame without the consumed bytes, or nil if the load has
// consumed nothing.
func (l *loop) consume(s *Session, frame []byte) []byte {
	const head = 4 + wire.ReplyHeaderBytes
	p, ok := s.waiting.oldest()
	if l.consumer == nil || !ok || p.op != wire.OpRecipe || len(frame) <= head {
		return nil
	}
	if h, _, err := wire.ParseReplyHeader(frame[4:]); err != nil || h.Xid != p.xid || h.Code != wire.CodeOK {
		return nil
	}
	n := l.consumer.Consume(s, frame[head:])
	if n == 0 {
		return nil
	}
	s.heard = l.now
	be.PutUint32(frame, be.Uint32(frame)-uint32(n))
	copy(frame[n:], frame[:head])
	return frame[n:]
}
