//go:build unix

package baseline

import (
	"crypto/tls"
	"errors"
	"net"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/socket"
)

// bareTLS is the socket below a TLS connection. After the handshake, it collects records in a buffer that all connections share.
type bareTLS struct {
	*socket.Conn
	secured *tls.Conn
	records *[]byte
	blocked bool // Conn holds records that the socket has not accepted
}

// handshake blocks the server's only thread, so the server performs one handshake at a time.
func (b *BareServer) handshake(fd int) (*bareTLS, error) {
	t := &bareTLS{Conn: socket.NewConn(fd, &net.TCPAddr{})}
	t.secured = tls.Server(t, b.tls)
	err := errors.Join(t.SetDeadline(time.Now().Add(10*time.Second)), t.secured.Handshake())
	t.Share()
	t.records = &b.records
	return t, err
}

func (t *bareTLS) Write(record []byte) (int, error) {
	if t.records == nil {
		return t.Conn.Write(record)
	}
	*t.records = append(*t.records, record...)
	return len(record), nil
}

func (c *bareConn) read(b []byte) (int, error) {
	if c.tls == nil {
		return socket.Read(c.fd, b)
	}
	return c.tls.secured.Read(b)
}

// sendSecured encrypts and writes output until none is left or the socket is full.
func (c *bareConn) sendSecured() (err error) {
	const maxBytes = 128 << 10 // of one write; the records stay in the CPU's cache
	t := c.tls
	if t.blocked {
		t.blocked, err = t.Flush()
	}
	out := c.out
	c.queue, c.out = append(c.queue, out), out[len(out):]
	for err == nil && !t.blocked && len(c.queue) > 0 {
		*t.records = (*t.records)[:0]
		for len(c.queue) > 0 && len(*t.records) < maxBytes {
			n, err := t.secured.Write(c.queue[0][:min(len(c.queue[0]), maxBytes)])
			if err != nil {
				return err
			}
			c.consume(n)
		}
		var n int
		n, err = socket.Write(c.fd, *t.records)
		t.blocked = n < len(*t.records)
		_, _ = t.Conn.Write((*t.records)[n:]) // only buffers
	}
	if len(c.queue) == 0 {
		c.out = out[:0]
	}
	return err
}
