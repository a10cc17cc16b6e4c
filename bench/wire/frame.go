package wire

import (
	"encoding/binary"
	"fmt"
	"io"

	"github.com/troupekeeper/troupe/messages/jute"
)

const (
	// XidPing is the xid of every reply to a ping.
	XidPing = -2
	// XidWatch is the xid of a watch event, which is not a reply to any request.
	XidWatch = -1
	// ReplyHeaderBytes is the size of a reply header: xid, zxid and error code.
	ReplyHeaderBytes = 16
	// StatBytes is the fixed length of a Stat record.
	StatBytes = 68
	// StatDataLengthOffset is the offset of the data length in a Stat.
	StatDataLengthOffset = 52
	// StatChildrenOffset is the offset of the number of children in a Stat.
	StatChildrenOffset = 56
	// frameBytesMax is the maximum accepted frame length. It is far above any server's own limit, so a larger length means that the stream
	// is corrupt.
	frameBytesMax = 64 << 20
	// passwordBytes is the length of a session's password.
	passwordBytes = 16
)

var be = binary.BigEndian

// BeginFrame appends a placeholder for the length, and a request header. The caller appends the record and calls EndFrame with the
// returned offset.
func BeginFrame(b []byte, xid int32, op Op) (frame []byte, start int) {
	start = len(b)
	b = append(b, 0, 0, 0, 0)
	b = be.AppendUint32(b, uint32(xid))
	b = be.AppendUint32(b, uint32(op.Code()))
	return b, start
}

// EndFrame fills in the length of the frame at offset start.
func EndFrame(b []byte, start int) []byte {
	be.PutUint32(b[start:], uint32(len(b)-start-4))
	return b
}

// OpenACL is the encoded ACL that grants all permissions to world:anyone.
var OpenACL = func() []byte {
	b := be.AppendUint32(nil, 1)
	b = be.AppendUint32(b, 31)
	b = AppendString(b, "world")
	return AppendString(b, "anyone")
}()

// AppendString appends a length-prefixed string.
func AppendString(b []byte, s string) []byte {
	b = be.AppendUint32(b, uint32(len(s)))
	return append(b, s...)
}

// ReplyHeader is the header of every reply.
type ReplyHeader struct {
	Xid  int32
	Zxid int64
	Code int32
}

// ParseReplyHeader splits a reply into its header and its record. The notice that a stage has closed the connection is an error.
func ParseReplyHeader(body []byte) (ReplyHeader, []byte, error) {
	if len(body) < ReplyHeaderBytes {
		return ReplyHeader{}, nil, fmt.Errorf("reply has %d bytes, want at least %d", len(body), ReplyHeaderBytes)
	}
	h := ReplyHeader{Xid: int32(be.Uint32(body)), Zxid: int64(be.Uint64(body[4:])), Code: int32(be.Uint32(body[12:]))}
	if h.Xid == jute.XidRejection {
		if r := jute.DecodeRejection(body[ReplyHeaderBytes:]); r != nil {
			return h, nil, r
		}
	}
	return h, body[ReplyHeaderBytes:], nil
}

// ReadFrame reads one frame and returns its body.
func ReadFrame(r io.Reader) ([]byte, error) {
	var head [4]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, err
	}
	length := int32(be.Uint32(head[:]))
	if length < 0 || length > frameBytesMax {
		return nil, fmt.Errorf("invalid frame length %d: must be 0 to %d", length, frameBytesMax)
	}
	buf := make([]byte, length)
	_, err := io.ReadFull(r, buf)
	return buf, err
}

// NextFrame returns the body of the first frame in b and the remaining bytes. If the frame is incomplete, the need result is the
// frame's total size, or 4 if the length prefix itself is incomplete.
func NextFrame(b []byte) (body, rest []byte, need int, err error) {
	if len(b) < 4 {
		return nil, b, 4, nil
	}
	length := int32(be.Uint32(b))
	if length < 0 || length > frameBytesMax {
		return nil, b, 0, fmt.Errorf("invalid frame length %d: must be 0 to %d", length, frameBytesMax)
	}
	end := 4 + int(length)
	if len(b) < end {
		return nil, b, end, nil
	}
	return b[4:end], b[end:], 0, nil
}

// AppendMultiHeader appends the header that precedes each operation of a multi or, if done is true, terminates the multi.
func AppendMultiHeader(b []byte, code int32, done bool) []byte {
	b = be.AppendUint32(b, uint32(code))
	if done {
		b = append(b, 1)
	} else {
		b = append(b, 0)
	}
	return be.AppendUint32(b, ^uint32(0))
}
