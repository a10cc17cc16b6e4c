package subject

import (
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// timer sleeps on a timerfd. Go's own timers are up to a millisecond late on Linux, because epoll_wait counts in milliseconds.
type timer struct {
	fd   int
	file *os.File // nil if the kernel has refused a timerfd
}

func newTimer() timer {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return timer{}
	}
	return timer{fd: fd, file: os.NewFile(uintptr(fd), "timerfd")}
}

func (t timer) sleep(d time.Duration) {
	if d <= 0 {
		return
	}
	if t.file == nil || unix.TimerfdSettime(t.fd, 0, &unix.ItimerSpec{Value: unix.NsecToTimespec(d.Nanoseconds())}, nil) != nil {
		time.Sleep(d)
		return
	}
	var expirations [8]byte
	_, _ = t.file.Read(expirations[:])
}

func (t timer) close() { _ = t.file.Close() } // Close accepts a nil file.
