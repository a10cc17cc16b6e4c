//go:build unix

package socket

import (
	"errors"
	"io"
	"net"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// Conn adapts a socket to net.Conn, for crypto/tls and similar code. Initially its calls block and it can be used on any goroutine.
// After a call to [Conn.Share] they no longer block: Read returns ErrAgain if no data is available, and writes are buffered until
// Flush. The caller then waits with a poller.
type Conn struct {
	fd       int
	addr     *net.TCPAddr
	deadline time.Time
	shared   bool
	drained  bool
	out      []byte
}

// NewConn takes ownership of a socket returned by Dial.
func NewConn(fd int, addr *net.TCPAddr) *Conn { return &Conn{fd: fd, addr: addr} }

// FD returns the socket's file descriptor.
func (c *Conn) FD() int { return c.fd }

// Share switches the connection to non-blocking operation under a poller.
func (c *Conn) Share() { c.shared = true }

// Drained reports whether the last Read found no data, in which case the caller should wait for the poller.
func (c *Conn) Drained() bool { return c.drained }

// notReady wraps ErrAgain as a temporary error, so that crypto/tls allows the call to be retried.
type notReady struct{}

func (notReady) Error() string   { return ErrAgain.Error() }
func (notReady) Unwrap() error   { return ErrAgain }
func (notReady) Timeout() bool   { return true }
func (notReady) Temporary() bool { return true }

// Read implements net.Conn.
func (c *Conn) Read(b []byte) (int, error) {
	for {
		n, err := Read(c.fd, b)
		c.drained = errors.Is(err, ErrAgain)
		switch {
		case c.drained && c.shared:
			return 0, notReady{}
		case c.drained:
			if err := c.wait(unix.POLLIN); err != nil {
				return 0, err
			}
		case err == nil && n == 0 && len(b) > 0:
			return 0, io.EOF
		default:
			return n, err
		}
	}
}

// Write implements net.Conn.
func (c *Conn) Write(b []byte) (int, error) {
	if c.shared {
		c.out = append(c.out, b...)
		return len(b), nil
	}
	for written := 0; ; {
		n, err := Write(c.fd, b[written:])
		written += n
		switch {
		case errors.Is(err, ErrAgain):
			if err := c.wait(unix.POLLOUT); err != nil {
				return written, err
			}
		case err != nil || written == len(b):
			return written, err
		}
	}
}

// Flush writes as much buffered data as the socket accepts and reports whether any remains.
func (c *Conn) Flush() (left bool, err error) {
	n, err := Write(c.fd, c.out)
	if errors.Is(err, ErrAgain) {
		err = nil
	}
	c.out = c.out[:copy(c.out, c.out[n:])]
	return len(c.out) > 0, err
}

func (c *Conn) wait(event int16) error {
	for {
		left := time.Until(c.deadline)
		if left <= 0 {
			return os.ErrDeadlineExceeded
		}
		n, err := unix.Poll([]unix.PollFd{{Fd: int32(c.fd), Events: event}}, int(left/time.Millisecond)+1)
		if n > 0 {
			return nil // poll also returns on a socket error, which the next read or write reports
		}
		if err != nil && !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}

// Close implements net.Conn.
func (c *Conn) Close() error { return unix.Close(c.fd) }

// LocalAddr implements net.Conn. No caller needs it, so it returns an empty address.
func (c *Conn) LocalAddr() net.Addr { return &net.TCPAddr{} }

// RemoteAddr implements net.Conn.
func (c *Conn) RemoteAddr() net.Addr { return c.addr }

// SetDeadline limits how long calls block. Without a deadline, a call that would block fails immediately.
func (c *Conn) SetDeadline(t time.Time) error {
	c.deadline = t
	return nil
}

// SetReadDeadline is the same as SetDeadline.
func (c *Conn) SetReadDeadline(t time.Time) error { return c.SetDeadline(t) }

// SetWriteDeadline is the same as SetDeadline.
func (c *Conn) SetWriteDeadline(t time.Time) error { return c.SetDeadline(t) }
