//go:build unix

package load

import (
	"fmt"
	"net"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/troupekeeper/troupe/bench/internal/socket"
	"github.com/troupekeeper/troupe/bench/wire"
)

// Connections that use TLS or authentication need several round trips to open. A goroutine performs those round trips, then hands the
// connection to the loop and wakes the loop through a pipe.

// login is the outcome of a goroutine's attempt to open a session.
type login struct {
	session  *Session
	raw      *socket.Conn
	conn     net.Conn // the same as raw, or a TLS connection on top of raw
	greeting wire.ConnectResponse
	err      error
}

// logins tracks the logins of one loop.
type logins struct {
	ready    chan login
	inFlight int
	running  sync.WaitGroup
	wake     [2]int // read and write ends of the wake-up pipe
}

func newLogins(poll *socket.Poller) (*logins, error) {
	w := &logins{ready: make(chan login, openingMax)}
	if err := unix.Pipe(w.wake[:]); err != nil {
		return nil, fmt.Errorf("open a pipe: %w", err)
	}
	for _, fd := range w.wake {
		unix.CloseOnExec(fd)
	}
	err := unix.SetNonblock(w.wake[0], true)
	if err == nil {
		err = poll.Add(w.wake[0], false)
	}
	return w, err
}

// openSecured starts opening a session on a connection that needs TLS or authentication.
func (l *loop) openSecured(s *Session) error {
	fd, err := socket.Dial(s.addr)
	if err != nil {
		return err
	}
	s.state = stateLoggingIn
	l.logins.inFlight++
	access, wait := l.options.Access, l.options.ReplyTimeout
	timeout, done, wake := s.requestedMS(), l.logins.ready, l.logins.wake[1]
	zxid, session := s.zxid, s.greeting
	l.logins.running.Go(func() {
		g := login{session: s, raw: socket.NewConn(fd, s.addr)}
		g.conn, g.greeting, g.err = access.Resume(g.raw, s.server, timeout, wait, zxid, session)
		done <- g
		_, _ = unix.Write(wake, []byte{0}) // if the pipe is full, the loop wakes anyway
	})
	return nil
}

// takeLogins adopts the sessions that goroutines have opened.
func (l *loop) takeLogins() {
	var woken [openingMax]byte
	_, _ = unix.Read(l.logins.wake[0], woken[:])
	for {
		select {
		case g := <-l.logins.ready:
			l.logins.inFlight--
			if err := l.takeLogin(g); err != nil && g.session.state != stateClosed {
				l.drop(g.session, err)
			}
		default:
			return
		}
	}
}

func (l *loop) takeLogin(g login) error {
	s := g.session
	if g.err != nil {
		return g.err // the connection is already closed
	}
	if s.state != stateLoggingIn { // the run has ended
		return g.conn.Close()
	}
	s.fd, s.raw = g.raw.FD(), g.raw
	if g.conn != net.Conn(g.raw) {
		s.secured = g.conn
	}
	s.raw.Share()
	l.keepFD(s)
	if err := l.poll.Add(s.fd, false); err != nil {
		return err
	}
	l.welcome(s, g.greeting)
	return s.flush()
}

// end returns immediately. In the background, it waits for the login goroutines and closes any connections that they have opened.
func (w *logins) end() {
	if w == nil {
		return
	}
	go func() {
		for ; w.inFlight > 0; w.inFlight-- {
			if g := <-w.ready; g.err == nil {
				_ = g.conn.Close()
			}
		}
		w.running.Wait()
		for _, fd := range w.wake {
			socket.Close(fd)
		}
	}()
}
