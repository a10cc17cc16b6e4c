//go:build unix

package load

import (
	"cmp"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/socket"
	"github.com/troupekeeper/troupe/bench/wire"
)

// How sessions come and go: opened a few at a time, dropped on the first error,
// closed in good order at the end of a run.

// openMore starts to connect sessions that wait for it.
func (l *loop) openMore() {
	for len(l.toOpen) > 0 && l.opening < openingMax && !l.draining {
		s := l.toOpen[0]
		l.toOpen = l.toOpen[1:]
		if err := l.open(s); err != nil {
			l.opening--
			l.lose(s, 1, err)
			l.giveUp(err)
			return
		}
	}
	if l.opening == 0 && len(l.toOpen) == 0 {
		l.signalOpened()
	}
}

// signalOpened tells the driver that this loop's sessions are open.
func (l *loop) signalOpened() {
	select {
	case <-l.opened:
	default:
		l.accepted = l.countOpen()
		close(l.opened)
	}
}

// giveUp ends the opening phase with an error: a run with fewer sessions than
// asked for would measure something else. After a refused connection, the phase ends only when the handshakes in flight have finished,
// because a refusal can arrive before the replies to connections that the server accepted earlier.
func (l *loop) giveUp(err error) {
	if l.started || l.openErr != nil {
		return
	}
	l.openErr, l.toOpen = err, nil
	if !wire.ClosedByConnLimit(err) {
		l.signalOpened()
	}
}

// open starts to connect one session.
func (l *loop) open(s *Session) error {
	l.opening++
	s.dialed = l.now
	s.wantWrite = false
	s.xid, s.heard, s.answered, s.partial, s.need = 0, 0, 0, nil, 0
	if !s.resume {
		s.zxid, s.greeting = 0, wire.ConnectResponse{}
	}
	s.waiting.clear()
	clear(s.armed)
	s.number = -1
	if l.logins != nil {
		return l.openSecured(s)
	}
	fd, err := socket.Dial(s.addr)
	if err != nil {
		return err
	}
	if err := l.poll.Add(fd, true); err != nil {
		socket.Close(fd)
		return err
	}
	s.fd, s.state, s.wantWrite = fd, stateDialing, true
	l.keepFD(s)
	s.out = wire.AppendReconnectRequest(nil, s.requestedMS(), s.zxid, s.greeting.WithReasons())
	return nil
}

// requestedMS returns the session timeout to request, in milliseconds.
func (s *Session) requestedMS() int32 {
	return int32(cmp.Or(s.requested, s.loop.options.SessionTimeout) / time.Millisecond)
}

// keepFD lets the events of a session's socket find it.
func (l *loop) keepFD(s *Session) {
	for len(l.byFD) <= s.fd {
		l.byFD = append(l.byFD, nil)
	}
	l.byFD[s.fd] = s
}

// greeted handles the answer to the handshake.
func (l *loop) greeted(s *Session, body []byte) error {
	c, err := wire.ParseConnectResponse(body)
	if err != nil {
		return fmt.Errorf("open a session with %v: %w", s.addr, err)
	}
	if s.resume && c.SessionID != s.greeting.SessionID {
		return fmt.Errorf("resume session %#x with %v: the server returned session %#x", s.greeting.SessionID, s.addr, c.SessionID)
	}
	l.welcome(s, c)
	return nil
}

// welcome goes on with a session that is open.
func (l *loop) welcome(s *Session, c wire.ConnectResponse) {
	l.opening--
	l.live++
	s.state, s.greeting = stateOpen, c
	s.timeout = time.Duration(c.TimeoutMS) * time.Millisecond
	if l.started {
		s.took = l.now - s.dialed
		if l.dropped == nil {
			l.rec.done(wire.OpConnect, s.took)
		}
		l.load.Start(s)
	} else {
		l.rec.opened(l.now - s.dialed)
	}
}

// drop closes a session that failed and accounts for what it leaves open.
func (l *loop) drop(s *Session, err error) {
	if s.state.opening() {
		err = l.markRefusal(s, err)
		l.opening--
		l.lose(s, 1, err)
		l.giveUp(err)
	} else {
		l.live--
		// A session that breaks while it waits for nothing is lost as well.
		l.lose(s, max(1, s.waiting.size), s.explainSize(err))
	}
	l.release(s)
}

// lose counts the requests of a failed connection, unless a [Control]'s caller does so.
func (l *loop) lose(s *Session, requests int, err error) {
	if l.dropped != nil {
		l.dropped(s, err)
	} else {
		l.rec.lose(requests, err)
	}
}

// explainSize adds the likely cause to err if the server has closed the connection after a large request.
func (s *Session) explainSize(err error) error {
	const large = 1_000_000
	if size := s.largestOutstanding(); size >= large && wire.ClosedByConnLimit(err) {
		return fmt.Errorf("%w; a request of %d bytes may be too large for the server's jute.maxbuffer (just under 1 MiB by default)", err, size)
	}
	return err
}

// hungUp handles the end of a session that the load closed.
func (l *loop) hungUp(s *Session) {
	l.live--
	l.release(s)
	if !l.draining && l.sent < l.quota && l.load.Closed(s) {
		l.toOpen = append(l.toOpen, s)
	}
}

// release gives the socket back.
func (l *loop) release(s *Session) {
	if s.fd >= 0 { // otherwise a goroutine has it
		l.byFD[s.fd] = nil
		l.poll.Remove(s.fd)
		socket.Close(s.fd)
	}
	s.fd, s.state, s.out, s.partial, s.need = -1, stateClosed, nil, nil, 0
	s.raw, s.secured = nil, nil
	s.waiting.clear()
}

// closeAll closes every session as a good client does, so that the server does
// not have to wait for them to expire, and waits a moment for it to hang up.
func (l *loop) closeAll() {
	l.draining = true
	l.signalOpened()
	for _, s := range l.sessions {
		if s.state == stateOpen && l.hangUp {
			l.live--
			l.release(s)
		} else if s.state == stateOpen {
			s.Close()
			if err := s.flush(); err != nil {
				l.drop(s, err)
			}
		} else if s.state.opening() {
			l.opening--
			l.release(s)
		}
	}
	l.clock()
	for deadline := l.now + closeGrace; l.live > 0 && l.now < deadline; {
		if !l.step() {
			break
		}
	}
	for _, s := range l.sessions {
		if s.state != stateClosed {
			l.release(s)
		}
	}
	if !l.idleSent {
		l.idleSent = true
		close(l.idle)
	}
}
