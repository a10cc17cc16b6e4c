package clienttest

import (
	"context"
	"errors"
	"net"
	"sync"
)

// A network carries connections through relays, which hold data back while their direction is blocked. As with TCP across a broken
// link, neither side gets an error, and the data arrives if the link recovers in time.
type network struct {
	ctx    context.Context // ends when the network is closed
	cancel context.CancelFunc
	relays sync.WaitGroup

	mu      sync.Mutex    // also guards the state that the conditions of await read
	changed chan struct{} // closed and replaced by each update
}

func newNetwork() *network {
	ctx, cancel := context.WithCancel(context.Background())
	return &network{ctx: ctx, cancel: cancel, changed: make(chan struct{})}
}

// close breaks all connections and waits for their goroutines.
func (n *network) close() {
	n.update(n.cancel)
	n.relays.Wait()
}

// update calls change with the mutex held, and makes waiting goroutines check their conditions again.
func (n *network) update(change func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	change()
	close(n.changed)
	n.changed = make(chan struct{})
}

// await waits until open returns true, and reports whether it had to wait. It calls open with the mutex held.
func (n *network) await(ctx context.Context, open func() bool) (waited bool, err error) {
	for ; ; waited = true {
		n.mu.Lock()
		ok, changed := open(), n.changed
		n.mu.Unlock()
		if n.ctx.Err() != nil {
			return waited, net.ErrClosed
		}
		if ok {
			return waited, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return waited, ctx.Err()
		}
	}
}

// A direction is one half of a relayed connection.
type direction struct {
	open func() bool // reports whether data may pass; called with the network's mutex held
	// filter, if not nil, returns the part of a chunk to deliver, and whether the connection breaks after it. held reports whether the
	// chunk was held back.
	filter func(chunk []byte, held bool) (deliver []byte, last bool)
	done   func() // if not nil, called after the direction has closed its destination
}

// relay takes ownership of far and returns a connection that leads to it. The relay also stops when ctx ends.
func (n *network) relay(ctx context.Context, far net.Conn, outbound, inbound direction) (*net.TCPConn, error) {
	caller, near, err := socketPair()
	if err != nil {
		return nil, errors.Join(err, far.Close())
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.ctx.Err() != nil {
		return nil, errors.Join(net.ErrClosed, far.Close(), near.Close(), caller.Close())
	}
	n.relays.Go(func() {
		defer context.AfterFunc(ctx, func() { _, _ = near.Close(), far.Close() })()
		var other sync.WaitGroup
		other.Go(func() { n.forward(ctx, far, near, outbound) })
		n.forward(ctx, near, far, inbound)
		other.Wait()
	})
	return caller, nil
}

// forward copies one direction. The end of the stream is held back like data.
func (n *network) forward(ctx context.Context, to, from net.Conn, d direction) {
	if d.done != nil {
		defer d.done()
	}
	defer func() { _ = to.Close() }()
	buf := make([]byte, 16<<10)
	for {
		size, readErr := from.Read(buf)
		held, err := n.await(ctx, d.open)
		if err != nil {
			return
		}
		chunk, last := buf[:size], false
		if d.filter != nil {
			chunk, last = d.filter(chunk, held)
		}
		// Only the opposite direction may report that the destination has closed, because that direction may be blocked.
		_, _ = to.Write(chunk)
		if last || readErr != nil {
			return
		}
	}
}

// socketPair returns both ends of a new loopback connection. Unlike net.Pipe, it buffers writes as a real connection does.
func socketPair() (*net.TCPConn, net.Conn, error) {
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = listener.Close() }()
	dialed, err := net.DialTCP("tcp", nil, listener.Addr().(*net.TCPAddr))
	if err != nil {
		return nil, nil, err
	}
	for {
		accepted, err := listener.Accept()
		if err != nil {
			return nil, nil, errors.Join(err, dialed.Close())
		}
		if accepted.RemoteAddr().String() == dialed.LocalAddr().String() {
			return dialed, accepted, nil
		}
		_ = accepted.Close() // a client of an earlier listener on this port
	}
}
