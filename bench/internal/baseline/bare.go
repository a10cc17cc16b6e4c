//go:build unix

package baseline

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"runtime"
	"strconv"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/troupekeeper/troupe/bench/internal/socket"
	"github.com/troupekeeper/troupe/bench/keyspace"
)

// BareServer answers the generator with the least work that the protocol and the
// disk demand, so what it reaches is the limit of this machine for a row of a
// comparison. It has no access control, no session expiry and no log that could be read
// again, and it trusts its input.
//
// One goroutine looks at all sockets, reads what has arrived, makes the sets among
// it durable with one write and one sync, and sends the answers.
type BareServer struct {
	listener int
	Address  string
	keys     keyspace.Keyspace
	poll     *socket.Poller
	disk     *bareDisk
	conns    []*bareConn // by socket
	touched  []*bareConn // have answers to be sent since this look
	values   [][]byte    // by key, as they were set; nil for the first one
	watchers map[uint32][]*bareConn
	zxid     uint64
	input    []byte
	stopped  atomic.Bool
	done     chan struct{}
	err      error // why it ended by itself, once done is closed

	nodes             map[string]*bareNode   // by path, with "" for the root; nil if the server has a keyspace
	ephemerals        map[uint64][]*bareNode // by session
	sessions, changes uint64                 // counts so far
	result            []byte                 // reused for the record of a reply

	tls     *tls.Config // nil for plaintext
	records []byte      // reused for encrypted output
}

// bareConn is one connection.
type bareConn struct {
	fd        int // -1 when it is closed
	greeted   bool
	closing   bool // once all is sent
	touched   bool
	waits     bool // an answer in out has to wait for the disk
	wantWrite bool
	in        []byte   // input that ends within a frame
	out       []byte   // answers not sent yet
	queue     [][]byte // unsent output that precedes out
	session   uint64
	notified  uint64   // the last change for which the connection received an event
	tls       *bareTLS // nil for plaintext
}

const (
	// bareInputBytes is what one read call takes in at most.
	bareInputBytes = 128 << 10
	// bareWait bounds how long the server waits, so that it notices its end.
	bareWait = 10 * time.Millisecond
	// shareBytes is the size from which replies refer to a value or a child list instead of copying it.
	shareBytes = 16 << 10
)

var errBareRequest = errors.New("the bare server does not support this request")

// StartBare starts a bare server on a free port of the loopback interface. Every key already has a value. Sets are written to a temporary
// file in dir. With a keyspace of zero keys, the server instead stores the nodes that its clients create, as workloads require. It accepts
// only TLS connections, unless config is nil.
func StartBare(dir string, keys keyspace.Keyspace, config *tls.Config) (*BareServer, error) {
	b := &BareServer{
		listener: -1, keys: keys, values: make([][]byte, keys.Count), watchers: make(map[uint32][]*bareConn),
		input: make([]byte, bareInputBytes), done: make(chan struct{}), tls: config,
	}
	if keys.Count == 0 {
		b.nodes, b.ephemerals = map[string]*bareNode{"": {}}, make(map[uint64][]*bareNode)
	}
	err := b.listen()
	if err == nil {
		b.disk, err = newBareDisk(dir)
	}
	if err != nil {
		b.release()
		return nil, fmt.Errorf("start the bare server: %w", err)
	}
	// As a loop of the generator does, it keeps a processor of Go's.
	socket.AddProcessors(1)
	go b.run()
	return b, nil
}

// listen opens the socket for connections.
func (b *BareServer) listen() (err error) {
	if b.poll, err = socket.NewPoller(); err != nil {
		return err
	}
	if b.listener, err = unix.Socket(unix.AF_INET, unix.SOCK_STREAM, 0); err != nil {
		return err
	}
	unix.CloseOnExec(b.listener)
	const backlog = 4096
	err = errors.Join(unix.SetNonblock(b.listener, true),
		unix.Bind(b.listener, &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}), unix.Listen(b.listener, backlog))
	if err != nil {
		return err
	}
	name, err := unix.Getsockname(b.listener)
	if err != nil {
		return err
	}
	b.Address = net.JoinHostPort("127.0.0.1", strconv.Itoa(name.(*unix.SockaddrInet4).Port))
	return b.poll.Add(b.listener, false)
}

// Stop ends it and returns why it had ended before, if it had.
func (b *BareServer) Stop() error {
	b.stopped.Store(true)
	<-b.done
	socket.AddProcessors(-1)
	return b.err
}

// release gives back everything that is open.
func (b *BareServer) release() {
	for _, c := range b.conns {
		if c != nil {
			socket.Close(c.fd)
		}
	}
	if b.listener >= 0 {
		socket.Close(b.listener)
	}
	if b.poll != nil {
		b.poll.Close()
	}
	if b.disk != nil {
		b.disk.close()
	}
}

func (b *BareServer) run() {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	defer close(b.done)
	defer b.release() // After a failure, clients must not wait for their timeouts.
	for !b.stopped.Load() && b.err == nil {
		b.err = b.look()
	}
}

// look takes in what has arrived on all sockets and answers it.
func (b *BareServer) look() error {
	events, err := b.poll.Wait(bareWait)
	if err != nil {
		return err
	}
	for _, e := range events {
		if e.FD == b.listener {
			b.accept()
			continue
		}
		c := b.conns[e.FD]
		if c == nil {
			continue
		}
		if e.Writable {
			b.touch(c)
		}
		if e.Readable {
			if err := b.receive(c); err != nil {
				b.drop(c)
				if !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) && !errors.Is(err, unix.ECONNRESET) {
					return err
				}
			}
		}
	}
	return b.answerAll()
}

// answerAll sends what needs no disk, writes the sets, and sends the rest.
func (b *BareServer) answerAll() error {
	for _, c := range b.touched {
		if !c.waits {
			b.flush(c)
		}
	}
	if err := b.disk.commit(); err != nil {
		return err
	}
	for _, c := range b.touched {
		if c.waits {
			b.flush(c)
		}
		c.touched, c.waits = false, false
	}
	b.touched = b.touched[:0]
	return nil
}

// accept takes all connections that wait.
func (b *BareServer) accept() {
	for {
		fd, err := socket.Accept(b.listener)
		if err != nil {
			return
		}
		c := &bareConn{fd: fd}
		err = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NODELAY, 1)
		if err == nil && b.tls != nil {
			c.tls, err = b.handshake(fd)
		}
		if err != nil || b.poll.Add(fd, false) != nil {
			socket.Close(fd)
			continue
		}
		for len(b.conns) <= fd {
			b.conns = append(b.conns, nil)
		}
		b.conns[fd] = c
		if c.tls != nil && b.receive(c) != nil { // The handshake may have read the first request too.
			b.drop(c)
		}
	}
}

// drop closes a connection.
func (b *BareServer) drop(c *bareConn) {
	if c.fd < 0 {
		return
	}
	b.conns[c.fd] = nil
	b.poll.Remove(c.fd)
	socket.Close(c.fd)
	c.fd, c.in, c.out, c.queue = -1, nil, nil, nil
}

// touch has the connection's answers sent after this look.
func (b *BareServer) touch(c *bareConn) {
	if !c.touched {
		c.touched = true
		b.touched = append(b.touched, c)
	}
}

// flush sends the answers, as far as the socket takes them. What is left waits
// until there is room again. A socket that fails is closed: its client knows.
func (b *BareServer) flush(c *bareConn) {
	if c.fd < 0 {
		return
	}
	if err := c.send(); err != nil && !errors.Is(err, socket.ErrAgain) {
		b.drop(c)
		return
	}
	more := len(c.out) > 0 || len(c.queue) > 0 || (c.tls != nil && c.tls.blocked)
	if more != c.wantWrite {
		c.wantWrite = more
		if b.poll.Modify(c.fd, more) != nil {
			b.drop(c)
		}
	}
	if !more && c.closing {
		b.drop(c)
	}
}

// share appends a payload to the output. The caller must not modify a payload of shareBytes or more afterwards.
func (c *bareConn) share(payload []byte) {
	if len(payload) < shareBytes {
		c.out = append(c.out, payload...)
		return
	}
	c.queue, c.out = append(c.queue, c.out, payload), c.out[len(c.out):]
}

// replaceValue returns a copy of value, which reuses the old value's memory unless a reply may share it.
func replaceValue(old, value []byte) []byte {
	if len(old) >= shareBytes {
		old = nil
	}
	return append(old[:0], value...)
}

// send writes output with one system call.
func (c *bareConn) send() error {
	if c.tls != nil {
		return c.sendSecured()
	}
	if len(c.queue) == 0 {
		n, err := socket.Write(c.fd, c.out)
		c.out = c.out[:copy(c.out, c.out[n:])]
		return err
	}
	if len(c.out) > 0 {
		c.queue, c.out = append(c.queue, c.out), c.out[len(c.out):]
	}
	// Larger writes delay the first reply of a burst, and smaller ones lower the throughput.
	const maxBuffers, maxBytes = 16, 1 << 20
	buffers, room := make([][]byte, 0, maxBuffers), maxBytes
	for _, part := range c.queue[:min(len(c.queue), maxBuffers)] {
		part = part[:min(len(part), room)]
		buffers, room = append(buffers, part), room-len(part)
	}
	n, err := unix.SendmsgBuffers(c.fd, buffers, nil, nil, 0)
	if errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EINTR) {
		return socket.ErrAgain
	}
	c.consume(n)
	return err
}

// consume removes n bytes from the front of the queue, and the empty parts that follow them.
func (c *bareConn) consume(n int) {
	for len(c.queue) > 0 && n >= len(c.queue[0]) {
		n, c.queue = n-len(c.queue[0]), c.queue[1:]
	}
	if n > 0 {
		c.queue[0] = c.queue[0][n:]
	}
}
