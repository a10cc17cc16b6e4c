package link

import (
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// maxRetransmitMs limits TCP's backoff, which otherwise keeps a link silent for up to twice the length of an outage. It is the lowest value
// that Linux accepts. Kernels before 6.15 lack the option.
const maxRetransmitMs = 1000

func setUnackedLimit(c *net.TCPConn, limit time.Duration) {
	raw, err := c.SyscallConn()
	if err != nil {
		return
	}
	_ = raw.Control(func(fd uintptr) {
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(limit.Milliseconds()))
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_RTO_MAX_MS, maxRetransmitMs)
	})
}
