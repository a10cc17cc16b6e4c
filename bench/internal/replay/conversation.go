//go:build unix

package replay

import (
	"encoding/binary"
	"fmt"
	"slices"
	"sync"

	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

const (
	maxHandshakeBytes = 1024
	maxPending        = 1 << 18
	tlsHandshake      = 0x16 // the first byte that a TLS client sends

	firstKeeperVersion = 10
)

// conversation decodes both directions of one connection into entries.
type conversation struct {
	journal *journal

	mu                sync.Mutex
	requests, replies []byte // incomplete frames
	opaque            bool   // the rest of the connection is not decoded
	handshake         *Entry
	session           string // set by the handshake's reply
	pending           []pending
}

type pending struct {
	xid   int32
	entry *Entry
}

func (c *conversation) fromClient(b []byte) { c.split(&c.requests, b, c.request) }
func (c *conversation) fromServer(b []byte) { c.split(&c.replies, b, c.reply) }

// split calls decode for each frame that b completes. decode reports whether the frame was valid.
func (c *conversation) split(partial *[]byte, b []byte, decode func([]byte) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.opaque {
		return
	}
	buffered := len(*partial) > 0
	if buffered {
		b = append(*partial, b...)
	}
	if c.handshake == nil && len(b) >= 4 && binary.BigEndian.Uint32(b) > maxHandshakeBytes {
		// This is TLS, a four-letter word or an operator request.
		c.opaque = true
		if b[0] == tlsHandshake {
			c.journal.update(func(s *ProxyStatus) { s.TLS++ })
		}
		return
	}
	for {
		frame, rest, need, err := wire.NextFrame(b)
		if err != nil || need == 0 && !decode(frame) {
			c.opaque, *partial = true, nil
			c.journal.update(func(s *ProxyStatus) { s.Undecoded++ })
			return
		}
		if need > 0 {
			break
		}
		b, buffered = rest, false
	}
	if !buffered {
		b = append([]byte(nil), b...)
	}
	*partial = b
}

func (c *conversation) request(frame []byte) bool {
	if c.handshake == nil {
		r, err := jute.DecodeConnectRequest(frame)
		c.handshake = &Entry{
			Type: Connect, At: c.journal.now(), Session: sessionName(r.Session), Resumed: r.Session != 0,
		}
		// ClickHouse's versions of the handshake change the framing, so data could be mistaken for paths.
		return err == nil && r.ProtocolVersion < firstKeeperVersion
	}
	d := jute.NewDecoder(frame)
	xid, op := d.Int(), messages.OpCode(d.Int())
	if d.Err() != nil || len(c.pending) >= maxPending {
		return false
	}
	if op != messages.OpPing && op != messages.OpAuth && op != messages.OpSASL {
		e := &Entry{Type: Request, At: c.journal.now(), Op: DecodeRequest(op, d.Rest())}
		c.pending = append(c.pending, pending{xid, e})
	}
	return true
}

func (c *conversation) reply(frame []byte) bool {
	if c.session == "" {
		return c.handshakeReply(frame)
	}
	d := jute.NewDecoder(frame)
	h := jute.DecodeReplyHeader(&d)
	if h.Xid == messages.XidWatchEvent {
		e := &Entry{Type: Event, At: c.journal.now(), Session: c.session, EventType: d.Int()}
		d.Int() // the connection state
		if e.Path = d.String(); d.Err() == nil {
			c.journal.add(e)
		}
		return true
	}
	i := slices.IndexFunc(c.pending, func(p pending) bool { return p.xid == h.Xid })
	if d.Err() != nil || i < 0 {
		return d.Err() == nil
	}
	e := c.pending[i].entry
	copy(c.pending[1:], c.pending[:i])
	c.pending[0], c.pending = pending{}, c.pending[1:]
	e.Session = c.session
	if e.DecodeReply(h.Err, d.Rest()) == nil {
		e.Answered, e.Zxid = c.journal.now(), int64(h.Zxid)
	}
	c.journal.add(e)
	return true
}

func (c *conversation) handshakeReply(frame []byte) bool {
	r, err := jute.DecodeConnectResponse(frame)
	if err != nil || c.handshake == nil {
		return false
	}
	e := *c.handshake
	e.Answered = c.journal.now()
	if r.Timeout > 0 {
		c.session = sessionName(r.Session)
		e.Session, e.TimeoutMS = c.session, r.Timeout
		c.journal.add(&e)
	} else if e.Resumed {
		e.Type = Expired
		c.journal.add(&e)
	}
	return true
}

// finish records the unanswered requests and the end of the connection.
func (c *conversation) finish() {
	if c.session == "" {
		return
	}
	for _, p := range c.pending {
		p.entry.Session = c.session
		c.journal.add(p.entry)
	}
	c.journal.add(&Entry{Type: Disconnect, At: c.journal.now(), Session: c.session})
}

func sessionName(id messages.SessionID) string { return fmt.Sprintf("%#x", uint64(id)) }
