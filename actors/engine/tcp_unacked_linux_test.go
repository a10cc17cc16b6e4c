package engine

import (
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestLimitUnackedReachesTheSocket(t *testing.T) {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Close(fd) })
	transport := &tlsTransport{inner: &polledSocket{fd: fd}}
	for _, ms := range []int{4000, 0} {
		transport.LimitUnacked(time.Duration(ms) * time.Millisecond)
		if got, err := unix.GetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT); got != ms || err != nil {
			t.Errorf("the limit is %d ms (%v), want %d", got, err, ms)
		}
	}
}
