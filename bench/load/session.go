//go:build unix

package load

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/socket"
	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages/jute"
)

var be = binary.BigEndian

// sessionState is how far a session has come.
type sessionState uint8

const (
	stateClosed    sessionState = iota // no socket
	stateDialing                       // waiting for the connection
	stateGreeting                      // waiting for the answer to the handshake
	stateLoggingIn                     // a goroutine does both, and more
	stateOpen                          // requests may be sent
	stateClosing                       // close was sent; the server will hang up
)

// opening says that the session is on its way.
func (s sessionState) opening() bool {
	return s == stateDialing || s == stateGreeting || s == stateLoggingIn
}

// Session is one connection of the generator with the session it opened. Its
// methods may only be called from the callbacks of the [Load] that drives it.
// Requests leave together when the callback returns.
type Session struct {
	loop    *loop
	addr    *net.TCPAddr
	server  string // as it was named
	index   int    // among all sessions of the run
	fd      int
	raw     *socket.Conn // nil where the loop has opened the session
	secured net.Conn     // TLS over raw, or nil
	state   sessionState

	greeting  wire.ConnectResponse // identifies the session when it is resumed
	resume    bool                 // the next connection resumes the session instead of opening a new one
	requested time.Duration        // session timeout to request; 0 means the Config's

	timeout   time.Duration // as negotiated
	dialed    time.Duration // when the connection attempt began
	wantWrite bool
	xid       int32
	zxid      int64
	heard     time.Duration // when the last frame came
	answered  time.Duration // when the last answer came
	took      time.Duration // its latency
	waiting   queue
	record    []byte            // of the recipe's answer that is being handled
	number    int32             // of the last sequential node created
	armed     map[uint32]uint32 // keys with a watch of this session, and the version that it has read
	partial   []byte            // input that ends within a frame
	need      int               // bytes of that frame
	out       []byte            // requests not yet written

	partialRecord bool // the last input did not complete a TLS record
}

// Index numbers the sessions of a run from 0.
func (s *Session) Index() int { return s.index }

// Timeout is the session timeout that the server granted.
func (s *Session) Timeout() time.Duration { return s.timeout }

// ReplyTimeout is how long the run lets an answer take.
func (s *Session) ReplyTimeout() time.Duration { return s.loop.options.ReplyTimeout }

// Outstanding counts the requests that have no answer yet.
func (s *Session) Outstanding() int { return s.waiting.size }

// Get asks for the data of a key, without a watch.
func (s *Session) Get(key uint32) { s.readKey(wire.OpGet, key, 0) }

// readKey sends a request that consists of a key's path and the watch flag.
func (s *Session) readKey(op wire.Op, key uint32, watch byte) {
	if b, start, ok := s.begin(op, key); ok {
		s.end(append(s.appendKey(b, key), watch), start)
	}
}

// Set gives a key a new value, whatever its version.
func (s *Session) Set(key uint32) {
	b, start, ok := s.begin(wire.OpSet, key)
	if !ok {
		return
	}
	b = s.appendNewValue(s.appendKey(b, key), key)
	s.end(be.AppendUint32(b, ^uint32(0)), start)
}

// Create creates the persistent node of a key, open to everyone.
func (s *Session) Create(key uint32) { s.CreateAs(key, wire.Persistent) }

// Delete deletes the node of a key, whatever its version.
func (s *Session) Delete(key uint32) {
	b, start, ok := s.begin(wire.OpDelete, key)
	if !ok {
		return
	}
	s.end(be.AppendUint32(s.appendKey(b, key), ^uint32(0)), start)
}

// Ping tells the server that the session is alive.
func (s *Session) Ping() {
	if b, start, ok := s.begin(wire.OpPing, 0); ok {
		s.end(b, start)
	}
}

// keepAlive is Ping for the loop itself: neither load nor result know of it.
func (s *Session) keepAlive() {
	if b, start, ok := s.begin(wire.OpPing, 0); ok {
		s.loop.sent--
		s.waiting.newest().own = true
		s.end(b, start)
	}
}

// Echo sends a frame that an echo server returns unchanged. It is laid out so
// that the answer reads as a successful one that carries the key's value.
func (s *Session) Echo(key uint32) {
	b, start, ok := s.begin(wire.OpEcho, key)
	if !ok {
		return
	}
	b = append(b, 0, 0, 0, 0, 0, 0, 0, 0) // second half of the zxid, error code
	s.loop.seq++
	b = keyspace.AppendValue(b, key, s.loop.seq, s.loop.keys.ValueBytes)
	s.end(b, start)
}

// Close closes the session. Its server hangs up after the answer.
func (s *Session) Close() {
	if b, start, ok := s.begin(wire.OpClose, 0); ok {
		s.end(b, start)
		s.state = stateClosing
	}
}

// begin accounts for a request and starts its frame. It reports false when no
// request may be sent, because the run is being wound up or the session closed.
func (s *Session) begin(op wire.Op, key uint32) (b []byte, start int, ok bool) {
	if s.state != stateOpen || s.loop.over(op) {
		return nil, 0, false
	}
	s.loop.sent++
	if s.out == nil {
		// Nearly always everything can be written at once, so one buffer
		// serves all sessions of the loop in turn.
		s.out, s.loop.scratch = s.loop.scratch[:0], nil
		if s.loop.ticking {
			s.loop.touched = append(s.loop.touched, s)
		}
	}
	s.xid++
	if s.xid < 0 {
		s.xid = 1
	}
	xid := s.xid
	if op == wire.OpPing {
		xid = wire.XidPing
	}
	s.waiting.push(outstanding{sent: s.loop.stamp, xid: xid, key: key, op: op})
	b, start = wire.BeginFrame(s.out, xid, op)
	return b, start, true
}

// end completes the frame that begin has started.
func (s *Session) end(b []byte, start int) {
	s.waiting.newest().size = int32(len(b) - start)
	s.out = wire.EndFrame(b, start)
}

// largestOutstanding returns the size in bytes of the largest request that has no reply yet.
func (s *Session) largestOutstanding() (size int) {
	q := &s.waiting
	for i := range q.size {
		size = max(size, int(q.ring[(q.head+i)&(len(q.ring)-1)].size))
	}
	return size
}

// over says that no request of that kind may be sent any more.
func (l *loop) over(op wire.Op) bool {
	if l.draining {
		return op != wire.OpClose
	}
	return l.sent >= l.quota
}

// appendKey appends the path of a key with its length.
func (s *Session) appendKey(b []byte, key uint32) []byte {
	k := &s.loop.keys
	return k.AppendPath(be.AppendUint32(b, uint32(k.PathBytes())), key)
}

// appendNewValue appends a value that no earlier write stored, with its length.
func (s *Session) appendNewValue(b []byte, key uint32) []byte {
	s.loop.seq++
	size := s.loop.keys.ValueBytes
	return keyspace.AppendValue(be.AppendUint32(b, uint32(size)), key, s.loop.seq, size)
}

// flush writes what the session has to say, as far as the socket takes it.
func (s *Session) flush() error {
	if s.secured != nil {
		return s.flushSecured()
	}
	if len(s.out) == 0 || s.state == stateDialing || s.state == stateClosed {
		return nil
	}
	n, err := socket.Write(s.fd, s.out)
	if err != nil && !errors.Is(err, socket.ErrAgain) {
		if s.state == stateGreeting {
			err = wire.ExplainGreeting(err)
		}
		return fmt.Errorf("write to %v: %w", s.addr, err)
	}
	s.loop.traffic.sent += int64(n)
	rest := s.out[n:]
	if len(rest) == 0 {
		s.giveBack()
	} else {
		s.out = s.out[:copy(s.out, rest)]
	}
	return s.watchWrites(len(rest) > 0)
}

// giveBack returns the buffer of requests that have been written.
func (s *Session) giveBack() {
	if s.loop.scratch == nil {
		s.loop.scratch = s.out[:0]
	}
	s.out = nil
}

// flushSecured is flush over TLS, where what the socket doesn't take is encrypted already.
func (s *Session) flushSecured() error {
	if len(s.out) > 0 {
		if _, err := s.secured.Write(s.out); err != nil {
			return fmt.Errorf("write to %v: %w", s.addr, err)
		}
		s.loop.traffic.sent += int64(len(s.out))
		s.giveBack()
	}
	left, err := s.raw.Flush()
	if err != nil {
		return fmt.Errorf("write to %v: %w", s.addr, err)
	}
	return s.watchWrites(left)
}

// read takes what has arrived. more says that there may be something behind it, which the poller doesn't know of: TLS comes in records.
func (s *Session) read(b []byte) (n int, more bool, err error) {
	if s.secured == nil {
		n, err = socket.Read(s.fd, b)
		return n, false, err
	}
	n, err = s.secured.Read(b)
	if n > 0 && err != nil { // With TLS 1.2, the last reply can arrive together with the end of the connection.
		return n, true, nil //nolint:nilerr // The next read returns the error again.
	}
	return n, err == nil && !s.raw.Drained(), err
}

// watchWrites asks for an event when there is room to write, or no longer.
func (s *Session) watchWrites(want bool) error {
	if want == s.wantWrite {
		return nil
	}
	s.wantWrite = want
	return s.loop.poll.Modify(s.fd, want)
}

// checkAnswer checks an answer by its request. A refusal is not wrong in
// itself; err says that the server broke the protocol or lost data.
func (s *Session) checkAnswer(p outstanding, h wire.ReplyHeader, record []byte) error {
	if h.Xid != p.xid {
		return fmt.Errorf("reply has xid %d, want %d (%s)", h.Xid, p.xid, p.op)
	}
	if h.Zxid < s.zxid {
		return fmt.Errorf("zxid decreased from %#x to %#x (%s)", s.zxid, h.Zxid, p.op)
	}
	if h.Code != wire.CodeOK {
		mayHaveResults := p.op == wire.OpMulti || p.op == wire.OpRecipe
		if len(record) != 0 && !mayHaveResults && jute.DecodeRejection(record) == nil {
			return fmt.Errorf("error reply to %s has %d bytes, want 0", p.op, len(record))
		}
		return nil
	}
	keys := &s.loop.keys
	switch p.op {
	case wire.OpGet, wire.OpWatch:
		if err := wire.CheckData(record, p.key, keys.ValueBytes); err != nil || len(s.armed) == 0 {
			return err
		}
		return s.checkWatched(p.key, record)
	case wire.OpSet:
		return wire.CheckStat(record, keys.ValueBytes)
	case wire.OpCreate:
		return wire.CheckPath(record, keys, p.key)
	case wire.OpEcho:
		return keyspace.CheckValue(record, p.key, keys.ValueBytes)
	default:
		return s.checkNode(p, record)
	}
}
