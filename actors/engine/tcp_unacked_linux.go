package engine

import (
	"time"

	"golang.org/x/sys/unix"
)

// LimitUnacked makes the connection fail when the peer has not acknowledged data for that long. Zero restores the kernel's own limit,
// which is many minutes. Only Linux's transports have this method.
func (t *tcpTransport) LimitUnacked(limit time.Duration) {
	_ = t.raw.Control(func(fd uintptr) { limitUnacked(int(fd), limit) }) // it fails only if the socket is closed
}

// LimitUnacked is the same as for tcpTransport.
func (s *polledSocket) LimitUnacked(limit time.Duration) {
	if s.fd >= 0 {
		limitUnacked(s.fd, limit)
	}
}

// LimitUnacked is the same as for tcpTransport.
func (t *tlsTransport) LimitUnacked(limit time.Duration) {
	if inner, ok := t.inner.(interface{ LimitUnacked(time.Duration) }); ok {
		inner.LimitUnacked(limit)
	}
}

func limitUnacked(fd int, limit time.Duration) {
	_ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(limit.Milliseconds())) // the kernel's limit remains otherwise
}
