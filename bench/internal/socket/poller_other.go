//go:build unix && !linux

package socket

import (
	"errors"
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

// Event says what a socket is ready for. An error or a hang-up counts as
// readable: the read call tells the rest.
type Event struct {
	FD                 int
	Readable, Writable bool
}

// Poller waits for many sockets at once with poll(2), which every Unix has. It
// costs time for each watched socket, so figures from here are not for
// publishing; Linux uses epoll.
type Poller struct {
	fds   []unix.PollFd
	index map[int]int
	ready []Event
}

// NewPoller returns a poller that watches no socket yet.
func NewPoller() (*Poller, error) { return &Poller{index: make(map[int]int)}, nil }

// Add watches a socket for input and, if asked, for room to write.
func (p *Poller) Add(fd int, write bool) error {
	p.index[fd] = len(p.fds)
	p.fds = append(p.fds, unix.PollFd{Fd: int32(fd)})
	return p.Modify(fd, write)
}

// Modify changes whether room to write is watched for.
func (p *Poller) Modify(fd int, write bool) error {
	i, ok := p.index[fd]
	if !ok {
		return fmt.Errorf("cannot modify socket %d: it was not added to the poller", fd)
	}
	p.fds[i].Events = unix.POLLIN
	if write {
		p.fds[i].Events |= unix.POLLOUT
	}
	return nil
}

// Remove forgets a socket that is about to be closed.
func (p *Poller) Remove(fd int) {
	i, ok := p.index[fd]
	if !ok {
		return
	}
	last := len(p.fds) - 1
	p.fds[i] = p.fds[last]
	p.index[int(p.fds[i].Fd)] = i
	p.fds = p.fds[:last]
	delete(p.index, fd)
}

// Wait returns the sockets that are ready, at the latest after the timeout. The
// slice is valid until the next call.
func (p *Poller) Wait(timeout time.Duration) ([]Event, error) {
	p.ready = p.ready[:0]
	n, err := unix.Poll(p.fds, int((timeout+time.Millisecond-1)/time.Millisecond))
	if err != nil && !errors.Is(err, unix.EINTR) {
		return nil, fmt.Errorf("wait for sockets: %w", err)
	}
	for i := 0; i < len(p.fds) && n > 0; i++ {
		if got := p.fds[i].Revents; got != 0 {
			p.ready = append(p.ready, Event{
				FD:       int(p.fds[i].Fd),
				Readable: got&^unix.POLLOUT != 0,
				Writable: got&unix.POLLOUT != 0,
			})
			n--
		}
	}
	return p.ready, nil
}

// Close ends the poller, but none of its sockets.
func (p *Poller) Close() {}

// Read reads what has arrived; 0 bytes mean that the other side closed.
func Read(fd int, b []byte) (int, error) { return transfer(unix.Read, fd, b) }

// Write writes as much as there is room for.
func Write(fd int, b []byte) (int, error) { return transfer(unix.Write, fd, b) }

func transfer(call func(int, []byte) (int, error), fd int, b []byte) (int, error) {
	for {
		n, err := call(fd, b)
		switch {
		case err == nil:
			return n, nil
		case errors.Is(err, unix.EINTR):
		case errors.Is(err, unix.EAGAIN):
			return 0, ErrAgain
		default:
			return 0, err
		}
	}
}

// Accept takes the next connection that waits, as a non-blocking socket.
func Accept(listener int) (fd int, err error) {
	fd, _, err = unix.Accept(listener)
	if err != nil {
		return -1, err
	}
	unix.CloseOnExec(fd)
	return fd, unix.SetNonblock(fd, true)
}

// BeOnTime does nothing here.
func BeOnTime() (undo func()) { return func() {} }
