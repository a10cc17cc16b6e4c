package engine

import (
	"errors"
	"net/netip"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// polledSocket is the Transport of an actor whose loop waits for its sockets itself. It reads on that loop, between the
// turns of actors, and needs no goroutine. All methods are called on the loop, and so are received and done.
//
// Events are edges: after a read that returned less than it asked for, the next event is waited for, unless this event told
// of the other side's end, which is told only once.
type polledSocket struct {
	fd       int   // -1: closed
	loop     *Loop // nil: it was accepted, but has no actor yet
	remote   string
	received func(chunk []byte, err error)
	paused   bool // the actor doesn't want to read
	unread   bool // there may be something to read
	ended    bool // received was told of the end of the stream
	closing  bool // closed by this side: what still comes is dropped
	lends    bool // received doesn't own its chunks, which are valid during the call alone
	full     bool // the socket had no room: an event tells when it has some
	rest     []byte
	done     func(err error)
	linger   *time.Timer // ends a close that waits for the other side
}

// onLoop moves a connection that isn't started yet to the loop of its actor, if that loop waits for sockets.
func onLoop(t Transport, loop *Loop) Transport {
	waits := loop != nil && loop.poll != nil
	switch t := t.(type) {
	case *polledSocket:
		if waits {
			t.loop = loop
			return t
		}
		return t.leaveToGo()
	case *tcpTransport:
		if !waits {
			return t
		}
		fd, err := t.take()
		if err != nil {
			return t
		}
		return &polledSocket{fd: fd, loop: loop, remote: t.remote}
	}
	return t
}

// take takes the socket from Go's poller, which must no longer watch it.
func (t *tcpTransport) take() (fd int, err error) {
	if fd, err = duplicate(t.raw); err == nil {
		_ = t.conn.Close()
	}
	return fd, err
}

// duplicate makes a descriptor for a socket that package net or os knows nothing of.
func duplicate(raw syscall.RawConn) (fd int, err error) {
	controlErr := raw.Control(func(old uintptr) { fd, err = unix.FcntlInt(old, unix.F_DUPFD_CLOEXEC, 0) })
	return fd, errors.Join(controlErr, err)
}

// lend makes it deliver chunks that are valid during the call alone, and returns the loop where all calls are made.
func (s *polledSocket) lend() *Loop {
	s.lends = true
	return s.loop
}

// CopiesChunks is for ChunkReleaser.
func (s *polledSocket) CopiesChunks() bool { return true }

// Remote implements Transport.
func (s *polledSocket) Remote() string { return s.remote }

func (s *polledSocket) local() string {
	address, _ := unix.Getsockname(s.fd) // nil if the socket is closed
	switch a := address.(type) {
	case *unix.SockaddrInet4:
		return netip.AddrPortFrom(netip.AddrFrom4(a.Addr), uint16(a.Port)).String()
	case *unix.SockaddrInet6:
		return netip.AddrPortFrom(netip.AddrFrom16(a.Addr).Unmap(), uint16(a.Port)).String()
	}
	return ""
}

// peek reports whether a read would return immediately, and whether the other side has ended the stream. It is called before Start.
func (s *polledSocket) peek() (input, ended bool) {
	state := []unix.PollFd{{Fd: int32(s.fd), Events: unix.POLLIN | unix.POLLRDHUP}}
	_, _ = unix.Poll(state, 0) // after a failure, the socket counts as silent
	return state[0].Revents != 0, state[0].Revents&^unix.POLLIN != 0
}

// Start implements Transport.
func (s *polledSocket) Start(received func(chunk []byte, err error)) {
	if s.fd < 0 {
		return
	}
	s.received = received
	if err := s.loop.poll.add(s); err != nil {
		s.end(err)
	}
}

// ready is what the loop's poller calls.
func (s *polledSocket) ready(events uint32) {
	if events&unix.EPOLLOUT != 0 {
		if s.full = false; s.rest != nil {
			s.writeRest()
		}
	}
	if s.fd >= 0 && events&^unix.EPOLLOUT != 0 {
		s.unread = true
		s.readUntil(events&(unix.EPOLLRDHUP|unix.EPOLLHUP|unix.EPOLLERR) != 0)
	}
}

// read continues where the socket was stopped to let others have their turn.
func (s *polledSocket) read() { s.readUntil(true) }

// nextTurn is for NextTurn.
func (s *polledSocket) nextTurn(fn func()) bool {
	s.loop.poll.turns.Add(socketTurn{s, fn})
	return true
}

// readUntil reads one buffer. If the buffer isn't full, and the other side hasn't ended the stream, the next event comes
// when there is more to read. Otherwise the loop reads again after it has served other sockets.
func (s *polledSocket) readUntil(end bool) {
	if s.fd < 0 || s.ended || !s.unread || (s.paused && !s.closing) {
		return
	}
	reads := &s.loop.reads
	began := reads.Begin()
	buf := s.loop.poll.buf
	n, errno := transfer(unix.SYS_READ, s.fd, buf)
	switch {
	case errno == unix.EAGAIN:
		s.unread = false
	case errno != 0:
		s.end(errno)
	case n == 0:
		s.end(nil)
	default:
		if s.unread = end || n == len(buf); s.unread {
			s.loop.poll.more = append(s.loop.poll.more, s)
		}
		switch {
		case s.closing:
		case s.lends:
			s.received(buf[:n], nil)
		default:
			s.received(CopyChunk(buf[:n]), nil)
		}
	}
	reads.Kind.Ended(began)
}

// end reports that nothing more will come. After Close this completes the close.
func (s *polledSocket) end(err error) {
	s.ended = true
	if s.closing {
		s.release()
		return
	}
	s.received(nil, err)
}

// TryWrite implements Transport. A socket that takes only a part has no more room.
func (s *polledSocket) TryWrite(b []byte) (n int, err error) {
	if s.fd < 0 || s.closing {
		return 0, unix.EPIPE
	}
	n, errno := transfer(unix.SYS_WRITE, s.fd, b)
	return s.wrote(n, errno, len(b))
}

// tryWriteParts is for TryWriteParts.
func (s *polledSocket) tryWriteParts(parts [][]byte) (n int, err error) {
	if s.fd < 0 || s.closing {
		return 0, unix.EPIPE
	}
	vectors, size := make([]unix.Iovec, len(parts)), 0
	for i, part := range parts {
		vectors[i].Base = unsafe.SliceData(part)
		vectors[i].SetLen(len(part))
		size += len(part)
	}
	n, errno := call(unix.SYS_WRITEV, s.fd, unsafe.Pointer(unsafe.SliceData(vectors)), len(vectors))
	return s.wrote(n, errno, size)
}

func (s *polledSocket) wrote(n int, errno unix.Errno, of int) (int, error) {
	s.full = errno == unix.EAGAIN || errno == 0 && n < of
	if errno != 0 && errno != unix.EAGAIN {
		return 0, errno
	}
	return n, nil
}

// WriteRest implements Transport.
func (s *polledSocket) WriteRest(b []byte, done func(err error)) {
	s.rest, s.done = b, done
	if !s.full {
		s.writeRest()
	}
}

func (s *polledSocket) writeRest() {
	n, err := s.TryWrite(s.rest)
	if s.rest = s.rest[n:]; len(s.rest) > 0 && err == nil {
		return
	}
	done := s.done
	s.rest, s.done = nil, nil
	done(err)
}

// Pause implements Transport.
func (s *polledSocket) Pause(stop bool) {
	if s.paused = stop; !stop && s.unread && s.fd >= 0 {
		s.loop.poll.more = append(s.loop.poll.more, s)
	}
}

// Close implements Transport. What the other side has sent is read before the socket is closed, see linger.
func (s *polledSocket) Close() {
	if s.closing || s.fd < 0 {
		return
	}
	s.closing = true
	s.rest, s.done = nil, nil
	if s.ended || s.received == nil {
		s.release()
		return
	}
	_, _, _ = unix.RawSyscall(unix.SYS_SHUTDOWN, uintptr(s.fd), unix.SHUT_WR, 0)
	if s.unread { // otherwise an event will come
		s.loop.poll.more = append(s.loop.poll.more, s)
	}
	s.linger = time.AfterFunc(linger, func() { s.loop.post(s.release) })
}

// release closes the socket for good.
func (s *polledSocket) release() {
	if s.fd < 0 {
		return
	}
	if s.loop != nil {
		s.loop.poll.remove(s)
	}
	if s.linger != nil {
		s.linger.Stop()
	}
	_, _, _ = unix.RawSyscall(unix.SYS_CLOSE, uintptr(s.fd), 0, 0) // it doesn't wait, see call
	s.fd = -1
}

// transfer reads from or writes to a socket.
func transfer(number uintptr, fd int, b []byte) (int, unix.Errno) {
	return call(number, fd, unsafe.Pointer(unsafe.SliceData(b)), len(b))
}

// call makes a system call with a socket, which never blocks. It doesn't tell Go's scheduler of the call, as that would cost as much as
// the call.
func call(number uintptr, fd int, data unsafe.Pointer, size int) (int, unix.Errno) {
	for {
		n, _, errno := unix.RawSyscall(number, uintptr(fd), uintptr(data), uintptr(size))
		if errno == 0 {
			return int(n), 0
		}
		if errno != unix.EINTR {
			return 0, errno
		}
	}
}
