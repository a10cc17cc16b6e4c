package pack

import (
	"encoding/binary"
	"errors"
	"fmt"
	"reflect"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/msgpack"
)

// What can be wrong with a frame. After ErrType and ErrBody the stream may be read on, after the others nobody knows
// where the next frame starts.
var (
	ErrTruncated = errors.New("truncated frame")
	ErrVersion   = errors.New("unknown frame version")
	ErrTooLong   = errors.New("frame is too long")
	ErrChecksum  = errors.New("frame checksum does not match")
	ErrType      = errors.New("unknown message type")
	ErrBody      = errors.New("frame body does not match its message type")
)

// header is a frame's header whose version and length have been checked.
type header struct {
	code   Code
	length int
	sum    uint32
}

func parseHeader(b []byte, limit int) (header, error) {
	if v := binary.BigEndian.Uint16(b); v != Version {
		return header{}, fmt.Errorf("%w: %d, this server supports %d", ErrVersion, v, Version)
	}
	h := header{code: Code(binary.BigEndian.Uint16(b[2:])), sum: binary.BigEndian.Uint32(b[8:])}
	length := binary.BigEndian.Uint32(b[4:])
	if int64(length) > int64(limit) {
		return header{}, fmt.Errorf("%w: %v of %d bytes, the limit is %d bytes", ErrTooLong, h.code, length, limit)
	}
	h.length = int(length)
	return h, nil
}

// FrameSize tells how long the frame is that data starts with, header and body, in bytes; 0 as long as its header isn't
// there. A body may have up to limit bytes; 0 means MaxBody. Errors wrap ErrVersion or ErrTooLong.
func FrameSize(data []byte, limit int) (int, error) {
	if len(data) < HeaderSize {
		return 0, nil
	}
	h, err := parseHeader(data, clampLimit(limit))
	if err != nil {
		return 0, err
	}
	return HeaderSize + h.length, nil
}

// Decode reads the frame that data starts with. The message is a pointer, such as *messages.Touch, and shares no memory with data. rest is
// the data after the frame, or all of data after an error that leaves the frame's end in doubt. Errors wrap one of this package's.
func Decode(data []byte) (msg any, rest []byte, err error) {
	h, body, rest, err := split(data)
	if err == nil {
		msg, err = h.decodeBody(body)
	}
	return msg, rest, err
}

// split checks the frame that data starts with.
func split(data []byte) (h header, body, rest []byte, err error) {
	if len(data) < HeaderSize {
		return h, nil, data, fmt.Errorf("%w: got %d of %d header bytes", ErrTruncated, len(data), HeaderSize)
	}
	if h, err = parseHeader(data, LongestBody); err != nil {
		return h, nil, data, err
	}
	if have := len(data) - HeaderSize; have < h.length {
		return h, nil, data, fmt.Errorf("%w: %v has only %d of %d bytes", ErrTruncated, h.code, have, h.length)
	}
	end := HeaderSize + h.length
	body = data[HeaderSize:end]
	if got := checksum(data, body); got != h.sum {
		return h, nil, data, checksumError(h, got)
	}
	return h, body, data[end:], nil
}

func checksumError(h header, got uint32) error {
	return fmt.Errorf("%w: %v of %d bytes has checksum %08x, but its header has %08x", ErrChecksum, h.code, h.length, got, h.sum)
}

func (h *header) decodeBody(body []byte) (any, error) {
	m := byCode[h.code]
	if m == nil {
		return nil, fmt.Errorf("%w: %d", ErrType, uint16(h.code))
	}
	msg, err := m.decode(body)
	if err != nil {
		return nil, fmt.Errorf("%w: %v: %w", ErrBody, m.code, err)
	}
	return msg, nil
}

func (m *message) decode(body []byte) (any, error) {
	if m.txn {
		_, txn, err := messages.DecodeTxn(body)
		if err == nil && reflect.TypeOf(txn).Elem() != m.typ {
			err = fmt.Errorf("unexpected transaction type %T", txn)
		}
		if err != nil {
			return nil, err
		}
		return txn, nil
	}
	msg := reflect.New(m.typ).Interface()
	if list := hotList(msg); list != nil {
		return msg, readHot(list, body)
	}
	if err := msgpack.Decode(body, msg); err != nil {
		return nil, err
	}
	return msg, eachProposal(msg, fillInProposal)
}

// fillInProposal gives a proposal the header and body that its encoding says.
func fillInProposal(p *messages.Proposal) (err error) {
	p.Header, p.Body, err = messages.ViewFrozenTxn(p.Encoded) // which is the message's own
	return err
}

func clampLimit(limit int) int {
	if limit <= 0 {
		return MaxBody
	}
	return min(limit, LongestBody)
}
