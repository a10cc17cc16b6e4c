package subtree_test

import (
	"net"
	"sync/atomic"
	"testing"
)

// proxy forwards connections to a server. It can drop requests and then close the connection, like a leader that dies.
type proxy struct {
	address string
	lose    atomic.Int64 // bytes of requests to drop before closing the connection; 0 disables this
}

func newProxy(t *testing.T, server string) *proxy {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	l := &proxy{address: listener.Addr().String()}
	t.Cleanup(func() { listener.Close() })
	go func() {
		for {
			near, err := listener.Accept()
			if err != nil {
				return
			}
			far, err := net.Dial("tcp", server)
			if err != nil {
				near.Close()
				continue
			}
			go l.carry(far, near, true)
			go l.carry(near, far, false)
		}
	}()
	return l
}

func (l *proxy) carry(to, from net.Conn, requests bool) {
	defer to.Close()
	defer from.Close()
	buf := make([]byte, 256)
	for {
		n, err := from.Read(buf)
		if err != nil {
			return
		}
		if requests && l.lose.Load() > 0 {
			if l.lose.Add(int64(-n)) <= 0 {
				l.lose.Store(0)
				return
			}
			continue
		}
		if _, err := to.Write(buf[:n]); err != nil {
			return
		}
	}
}
