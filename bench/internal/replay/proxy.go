//go:build unix

package replay

import (
	"bufio"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/bench/wire"
)

const (
	dialTimeout   = 2 * time.Second
	answerTimeout = 3 * time.Second
	acceptBackoff = 50 * time.Millisecond
)

// Proxy forwards client connections to servers and records their traffic.
type Proxy struct {
	servers []string
	journal *journal
}

// NewProxy creates a proxy for the given servers, and writes the header of the recording to out.
func NewProxy(servers []string, out io.Writer) (*Proxy, error) { return newProxy(servers, out, false) }

// NewCompressedProxy is like New, but writes gzip data.
func NewCompressedProxy(servers []string, out io.Writer) (*Proxy, error) {
	return newProxy(servers, out, true)
}

func newProxy(servers []string, out io.Writer, compress bool) (*Proxy, error) {
	j := &journal{out: out, started: time.Now(), limit: maxQueueBytes, wake: make(chan struct{}, 1)}
	j.lines = bufio.NewWriterSize(j, 256<<10)
	if compress {
		j.zip = gzip.NewWriter(j)
		j.lines.Reset(j.zip)
	}
	if err := errors.Join(WriteHeader(j.lines, j.started), j.flush(false)); err != nil {
		return nil, fmt.Errorf("write the recording: %w", err)
	}
	return &Proxy{servers: servers, journal: j}, nil
}

// Status returns the current counts.
func (p *Proxy) Status() (status ProxyStatus) {
	p.journal.update(func(s *ProxyStatus) { status = *s })
	return status
}

// Serve accepts connections until ctx is canceled. It then closes the listener and all connections, and completes the recording.
func (p *Proxy) Serve(ctx context.Context, listener net.Listener) {
	var writer, connections sync.WaitGroup
	writer.Go(p.journal.drain)
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	for turn := 0; ; turn++ {
		client, err := listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			break
		}
		if err != nil { // for example, no file descriptor is free; the open connections must not suffer
			p.journal.update(func(s *ProxyStatus) { s.Unaccepted.add(err) })
			time.Sleep(acceptBackoff)
			continue
		}
		connections.Go(func() { p.forward(ctx, client, turn) })
	}
	connections.Wait()
	p.journal.add(&Entry{Type: End, At: p.journal.now()})
	writer.Wait()
}

// dial connects to the first reachable server, starting at the one whose turn it is.
func (p *Proxy) dial(ctx context.Context, turn int) (conn net.Conn, err error) {
	dialer := net.Dialer{Timeout: dialTimeout}
	for i := range p.servers {
		previous := err
		if conn, err = dialer.DialContext(ctx, "tcp", p.servers[(turn+i)%len(p.servers)]); err == nil {
			if previous != nil {
				p.journal.update(func(s *ProxyStatus) { s.Diverted.add(previous) })
			}
			break
		}
	}
	return conn, err
}

func (p *Proxy) forward(ctx context.Context, client net.Conn, turn int) {
	server, err := p.dial(ctx, turn)
	if err != nil {
		if wire.ClosedByConnLimit(err) { // the reset of a refused connection can arrive before the dial returns
			p.journal.update(func(s *ProxyStatus) { s.Refused.add(err) })
		} else if ctx.Err() == nil {
			p.journal.update(func(s *ProxyStatus) { s.Unreachable.add(err) })
		}
		_ = client.Close()
		return
	}
	closeBoth := func() { _, _ = client.Close(), server.Close() }
	defer context.AfterFunc(ctx, closeBoth)()
	p.journal.update(func(s *ProxyStatus) { s.Connections++ })
	c := &conversation{journal: p.journal}
	began := time.Now()
	var requested, answered, clientLeft atomic.Bool
	silence := time.AfterFunc(answerTimeout, func() {
		if requested.Load() && !answered.Load() {
			p.journal.update(func(s *ProxyStatus) {
				s.Unanswered.add(fmt.Errorf("%s sent nothing for %v", server.RemoteAddr(), answerTimeout))
			})
		}
	})
	defer silence.Stop()
	var requests sync.WaitGroup
	requests.Go(func() {
		clientLeft.Store(relay(server, client, func(b []byte) { requested.Store(true); c.fromClient(b) }))
		// A client may close its sending side and still wait for the reply, as nc does with a four-letter word.
		if tcp, ok := server.(*net.TCPConn); !ok || tcp.CloseWrite() != nil {
			_ = server.SetReadDeadline(time.Now().Add(dialTimeout))
		}
	})
	relay(client, server, func(b []byte) { answered.Store(true); c.fromServer(b) })
	// A server at its limit may close the connection before the client has sent anything. Closing an idle one later is no refusal.
	if !answered.Load() && !clientLeft.Load() && ctx.Err() == nil && (requested.Load() || time.Since(began) < dialTimeout) {
		p.journal.update(func(s *ProxyStatus) {
			s.Refused.add(fmt.Errorf("%s closed the connection without a reply", server.RemoteAddr()))
		})
	}
	closeBoth()
	requests.Wait()
	c.finish()
	p.journal.update(func(s *ProxyStatus) { s.Connections-- })
}

// relay copies until either side fails. It calls observe first, so that a request is known before its reply can arrive.
func relay(to io.Writer, from io.Reader, observe func([]byte)) (sourceEnded bool) {
	buf := make([]byte, 16<<10)
	for {
		n, err := from.Read(buf)
		if n > 0 {
			observe(buf[:n])
			if _, err := to.Write(buf[:n]); err != nil {
				return false
			}
		}
		if err != nil {
			return true
		}
	}
}
