//go:build unix

package baseline

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/troupekeeper/troupe/bench/internal/socket"
	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages"
)

var be = binary.BigEndian

// What the bare server makes of requests.

// receive answers every request that has arrived on a connection. io.EOF says
// that the client is gone.
func (b *BareServer) receive(c *bareConn) error {
	for {
		n, err := c.read(b.input)
		if errors.Is(err, socket.ErrAgain) {
			return nil
		}
		if err != nil {
			return err
		}
		if n == 0 {
			return io.EOF
		}
		// The poller does not see input that TLS has already read from the socket.
		if err := b.answerInput(c, b.input[:n]); err != nil || c.tls == nil || c.tls.Drained() {
			return err
		}
	}
}

// answerInput answers the complete requests in new input, and keeps the remainder.
func (b *BareServer) answerInput(c *bareConn, rest []byte) error {
	if len(c.in) > 0 {
		c.in = append(c.in, rest...)
		rest = c.in
	}
	for {
		body, next, need, err := wire.NextFrame(rest)
		if err != nil {
			return err
		}
		if need > 0 {
			c.in = append(c.in[:0], rest...)
			return nil
		}
		rest = next
		b.touch(c)
		if err := b.answer(c, body); err != nil {
			return err
		}
	}
}

// answer appends the answer to one request.
func (b *BareServer) answer(c *bareConn, body []byte) error {
	if !c.greeted {
		b.greet(c, body)
		return nil
	}
	const header = 4 + 4
	if len(body) < header {
		return fmt.Errorf("%w: %d bytes", errBareRequest, len(body))
	}
	xid, code, record := be.Uint32(body), int32(be.Uint32(body[4:])), body[header:]
	switch {
	case code == wire.OpClose.Code():
		b.closeSession(c, body)
		c.out = b.appendReply(c.out, xid, 0)
		return nil
	case code == wire.OpPing.Code():
		ping := int32(wire.XidPing)
		c.out = b.appendReply(c.out, uint32(ping), 0)
		return nil
	case b.nodes != nil:
		return b.answerFromTree(c, xid, messages.OpCode(code), record)
	}
	path, record, ok := cutBuffer(record)
	key, isKey := b.keys.KeyOf(path)
	if !ok || !isKey || int(key) >= len(b.values) {
		return fmt.Errorf("%w: code %d for %q", errBareRequest, code, path)
	}
	switch code {
	case wire.OpGet.Code():
		if len(record) != 1 {
			return fmt.Errorf("%w: get request has %d bytes after the path", errBareRequest, len(record))
		}
		b.get(c, xid, key, record[0] != 0)
	case wire.OpCreate.Code(): // of a key that nobody will ask for
		b.disk.add(body)
		c.waits = true
		c.out = append(be.AppendUint32(b.appendReply(c.out, xid, 4+len(path)), uint32(len(path))), path...)
	case wire.OpSet.Code():
		value, _, ok := cutBuffer(record)
		if !ok {
			return fmt.Errorf("%w: set without a value", errBareRequest)
		}
		b.disk.add(body)
		b.set(c, xid, key, value)
	default:
		return fmt.Errorf("%w: code %d", errBareRequest, code)
	}
	return nil
}

// greet opens a session, or resumes the one that the request names.
func (b *BareServer) greet(c *bareConn, request []byte) {
	const requestOffset, replyOffset = 16, 12 // of the session id
	if len(request) >= requestOffset+8 {
		c.session = be.Uint64(request[requestOffset:])
	}
	if c.session == 0 {
		b.sessions++
		c.session = b.sessions
	}
	c.greeted, c.out = true, wire.Greeting()
	be.PutUint64(c.out[replyOffset:], c.session)
}

// closeSession deletes the ephemeral nodes of a connection's session.
func (b *BareServer) closeSession(c *bareConn, request []byte) {
	c.closing = true
	if owned := b.ephemerals[c.session]; owned != nil {
		b.log(c, request)
		for _, n := range owned {
			b.remove(n)
		}
		delete(b.ephemerals, c.session)
	}
}

// get answers with the value that the key has, and notes a watch.
func (b *BareServer) get(c *bareConn, xid, key uint32, watch bool) {
	if b.values[key] == nil {
		b.values[key] = keyspace.AppendValue(nil, key, 0, b.keys.ValueBytes)
	}
	value := b.values[key]
	c.out = b.appendReply(c.out, xid, 4+len(value)+wire.StatBytes)
	c.out = be.AppendUint32(c.out, uint32(len(value)))
	c.share(value)
	c.out = appendBareStat(c.out, len(value))
	if watch {
		b.watchers[key] = append(b.watchers[key], c)
	}
}

// set keeps the value, and tells who watches the key. Nothing of this is sent
// before the disk has the request.
func (b *BareServer) set(c *bareConn, xid, key uint32, value []byte) {
	b.zxid++
	b.values[key] = replaceValue(b.values[key], value)
	c.out = appendBareStat(b.appendReply(c.out, xid, wire.StatBytes), len(value))
	c.waits = true
	if len(b.watchers[key]) == 0 {
		return
	}
	path := b.keys.Path(key)
	for _, w := range b.watchers[key] {
		b.notify(w, wire.EventDataChanged, path)
	}
	delete(b.watchers, key)
}

// appendReply starts the frame of a successful answer with so many bytes behind
// its header.
func (b *BareServer) appendReply(out []byte, xid uint32, bytes int) []byte {
	out = be.AppendUint32(out, uint32(wire.ReplyHeaderBytes+bytes))
	out = be.AppendUint32(out, xid)
	out = be.AppendUint64(out, b.zxid)
	return be.AppendUint32(out, wire.CodeOK)
}

// notify queues a watch event, which is sent once its change is durable.
func (b *BareServer) notify(c *bareConn, event uint32, path string) {
	if c.fd < 0 || c.closing {
		return
	}
	const fixed = 4 + 4 + 4
	xid := int32(wire.XidWatch)
	c.out = be.AppendUint32(b.appendReply(c.out, uint32(xid), fixed+len(path)), event)
	c.out = wire.AppendString(be.AppendUint32(c.out, wire.EventStateConnected), path)
	c.waits = true
	b.touch(c)
}

// appendBareStat appends a Stat that tells the length of the data only.
func appendBareStat(out []byte, length int) []byte {
	var stat [wire.StatBytes]byte
	be.PutUint32(stat[wire.StatDataLengthOffset:], uint32(length))
	return append(out, stat[:]...)
}

// cutBuffer splits off bytes that their length precedes.
func cutBuffer(b []byte) (buffer, rest []byte, ok bool) {
	if len(b) < 4 || uint64(be.Uint32(b)) > uint64(len(b)-4) {
		return nil, b, false
	}
	end := 4 + int(be.Uint32(b))
	return b[4:end], b[end:], true
}
