package jutetest

import (
	"encoding/binary"
	"fmt"
	"io"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// MaxFrame is a limit in bytes that no frame of a test reaches.
const MaxFrame = 1 << 30

// Frame returns body with its length prefix.
func Frame(body []byte) []byte {
	return append(jute.AppendInt(nil, int32(len(body))), body...)
}

// Request returns the frame of a request with the given record.
func Request(xid int32, op messages.OpCode, record []byte) []byte {
	frame, start := jute.BeginFrame(nil)
	frame = jute.AppendRequestHeader(frame, jute.RequestHeader{Xid: xid, Op: op})
	return jute.EndFrame(append(frame, record...), start)
}

// Ping returns the frame of a ping.
func Ping() []byte { return Request(messages.XidPing, messages.OpPing, nil) }

// Auth returns the frame of an addAuth request.
func Auth(scheme, credentials string) []byte {
	packet := jute.AuthPacket{Scheme: scheme, Auth: []byte(credentials)}
	return Request(messages.XidAuth, messages.OpAuth, packet.Append(nil))
}

// ReadFrame reads one frame of at most limit bytes, and returns it without its length prefix. It does not read ahead.
func ReadFrame(r io.Reader, limit int) ([]byte, error) {
	var length int32
	if err := binary.Read(r, binary.BigEndian, &length); err != nil {
		return nil, err
	}
	if length < 0 || int(length) > limit {
		return nil, fmt.Errorf("read a frame of %d bytes: %w", length, jute.ErrFrameLength)
	}
	frame := make([]byte, length)
	_, err := io.ReadFull(r, frame)
	return frame, err
}

// Reply is a frame that a server sends after the handshake: a reply, a watch event or the reason of a rejection.
type Reply struct {
	jute.ReplyHeader
	Op    messages.OpCode // of the request; only a Session sets it
	Body  []byte          // the bytes after the header, or after Event
	Event jute.WatcherEvent
}

// DecodeReply decodes a frame without its length prefix.
func DecodeReply(frame []byte) (r Reply, err error) {
	d := jute.NewDecoder(frame)
	r.ReplyHeader = jute.DecodeReplyHeader(&d)
	if r.Xid == messages.XidWatchEvent {
		r.Event = jute.DecodeWatcherEvent(&d)
	}
	r.Body = d.Rest()
	return r, d.Err()
}

// Decoder returns a new decoder of the body.
func (r Reply) Decoder() *jute.Decoder { return new(jute.NewDecoder(r.Body)) }
