//go:build full

package subtree_test

import (
	"context"
	"net"
	"sync/atomic"
)

// lossyLine dials connections that can drop requests and then close, like a leader that dies.
type lossyLine struct {
	lose atomic.Int64 // bytes of requests to drop before closing the connection; 0 disables this
}

func (l *lossyLine) dial(ctx context.Context, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return lossyConn{conn, l}, nil
}

type lossyConn struct {
	net.Conn
	line *lossyLine
}

func (c lossyConn) Write(data []byte) (int, error) {
	if c.line.lose.Load() == 0 {
		return c.Conn.Write(data)
	}
	if c.line.lose.Add(int64(-len(data))) <= 0 {
		c.line.lose.Store(0)
		return len(data), c.Close()
	}
	return len(data), nil
}
