package servertest

import (
	"bufio"
	"bytes"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// Proxy forwards TCP connections to a server and injects faults into them. Its methods may be called on any goroutine.
type Proxy struct {
	listener  net.Listener
	target    string
	dialer    net.Dialer
	intercept func(*ProxyConn) Hooks // nil if the proxy does not decode frames

	requests, replies gate
	delay             atomic.Int64 // in nanoseconds
	cutAtRequest      atomic.Bool

	mu       sync.Mutex
	refusing bool
	open     map[net.Conn]bool
	accepted int
}

// NewProxy starts a proxy for the host:port address target. It stops when the test ends.
func NewProxy(t testing.TB, target string) *Proxy {
	t.Helper()
	return NewFrameProxy(t, target, nil)
}

func newProxy(target string, resolver *net.Resolver, intercept func(*ProxyConn) Hooks) (*Proxy, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	p := &Proxy{listener: listener, target: target, dialer: net.Dialer{Resolver: resolver}, intercept: intercept, open: map[net.Conn]bool{}}
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go p.serve(conn)
		}
	}()
	return p, nil
}

// Address returns the host:port on which the proxy listens.
func (p *Proxy) Address() string { return p.listener.Addr().String() }

// Connections returns the number of connections that the proxy has forwarded so far.
func (p *Proxy) Connections() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.accepted
}

// Hold stops forwarding in the given directions, and resumes it in the others. As with TCP across a broken link, neither side gets an
// error, and the data arrives later.
func (p *Proxy) Hold(requests, replies bool) {
	p.requests.set(requests)
	p.replies.set(replies)
}

// Slow delays all data by the given time in each direction. Zero removes the delay.
func (p *Proxy) Slow(delay time.Duration) { p.delay.Store(int64(delay)) }

// Refuse makes the proxy close new connections immediately, or forward them again.
func (p *Proxy) Refuse(refusing bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.refusing = refusing
}

// Cut resets all open connections. Data that is being held is lost.
func (p *Proxy) Cut() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for conn := range p.open {
		if tcp, ok := conn.(*net.TCPConn); ok {
			_ = tcp.SetLinger(0)
		}
		_ = conn.Close()
	}
}

// CutAtNextRequest calls Cut when a client next sends data, which the server does not receive.
func (p *Proxy) CutAtNextRequest() { p.cutAtRequest.Store(true) }

func (p *Proxy) close() {
	_ = p.listener.Close()
	p.Refuse(true)
	p.Cut()
	p.Hold(false, false)
}

func (p *Proxy) serve(near net.Conn) {
	defer near.Close()
	far, err := p.dialer.Dial("tcp", p.target)
	if err != nil {
		return
	}
	defer far.Close()
	p.mu.Lock()
	if p.refusing {
		p.mu.Unlock()
		return
	}
	p.accepted++
	p.open[near], p.open[far] = true, true
	p.mu.Unlock()

	if requests := bufio.NewReader(near); p.intercept != nil && isClientProtocol(requests) {
		p.forwardFrames(near, far, requests)
	} else {
		var both sync.WaitGroup
		both.Go(func() { p.forward(far, requests, &p.requests) })
		both.Go(func() { p.forward(near, far, &p.replies) })
		both.Wait()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.open, near)
	delete(p.open, far)
}

// forward copies one direction, and then closes the destination.
func (p *Proxy) forward(to net.Conn, from io.Reader, direction *gate) {
	buf := make([]byte, 32<<10)
	read := func() ([]byte, error) {
		size, err := from.Read(buf)
		return bytes.Clone(buf[:size]), err
	}
	// Only the opposite direction may report that the destination has closed, because that direction may be held.
	p.pump(read, direction, func(data []byte) { _, _ = to.Write(data) })
	_ = to.Close()
}

// pump passes the results of read to write until read fails. The end of the stream is delayed and held like data.
func (p *Proxy) pump(read func() ([]byte, error), direction *gate, write func([]byte)) {
	type chunk struct {
		data []byte
		due  time.Time
	}
	chunks := make(chan chunk, 64) // reading continues during a delay, so that the delays of consecutive chunks overlap
	go func() {
		defer close(chunks)
		for {
			data, err := read()
			chunks <- chunk{data, time.Now().Add(time.Duration(p.delay.Load()))}
			if err != nil {
				return
			}
		}
	}()
	for c := range chunks {
		time.Sleep(time.Until(c.due))
		direction.pass()
		if len(c.data) == 0 {
			continue
		}
		if direction == &p.requests && p.cutAtRequest.Swap(false) {
			p.Cut()
		}
		write(c.data)
	}
}
