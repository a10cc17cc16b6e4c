package pack

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"reflect"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/msgpack"
)

const (
	// Version is the layout of the frames that this package writes and the only one that it reads.
	Version = 1
	// HeaderSize is the size of a frame in front of its body, in bytes.
	HeaderSize = 12
	// MaxBody is the longest body in bytes that servers of all releases read. Batches stay far below it (messages.BatchBytes), and so
	// does what a request may become (messages.MaxTxnBytes).
	MaxBody = 256 << 20
	// LongestBody is the longest body that is written or read. Logs that were written without MaxTxnBytes may have transactions of up to a
	// GiB: the ends of sessions with very many ephemerals (ZOOKEEPER-4306). A learner must be able to get these.
	LongestBody = 1<<30 + 1<<20
)

// ErrNotMessage is Encode's word on a value that has no code or can't be encoded.
var ErrNotMessage = errors.New("not a server-to-server message")

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Encode appends the frame of a message, which may be a value or a pointer; a value costs a copy. Errors wrap ErrNotMessage or ErrTooLong;
// dst is then returned as it was. A Proposal needs its Encoded.
func Encode(dst []byte, msg any) ([]byte, error) { return encode(dst, msg, LongestBody) }

func encode(dst []byte, msg any, limit int) ([]byte, error) {
	m := lookUp(msg)
	if m == nil {
		return dst, fmt.Errorf("%w: %T", ErrNotMessage, msg)
	}
	start := len(dst)
	out, err := m.appendBody(append(dst, make([]byte, HeaderSize)...), msg)
	if err != nil {
		return dst, err
	}
	length := len(out) - start - HeaderSize
	if length > limit {
		return dst, fmt.Errorf("%w: %v of %d bytes, the limit is %d bytes", ErrTooLong, m.code, length, limit)
	}
	header := out[start : start+HeaderSize]
	binary.BigEndian.PutUint16(header, Version)
	binary.BigEndian.PutUint16(header[2:], uint16(m.code))
	binary.BigEndian.PutUint32(header[4:], uint32(length))
	binary.BigEndian.PutUint32(header[8:], checksum(header, out[start+HeaderSize:]))
	return out, nil
}

// checksum covers all of a frame but itself.
func checksum(header, body []byte) uint32 {
	return crc32.Update(crc32.Checksum(header[:8], castagnoli), castagnoli, body)
}

func (m *message) appendBody(dst []byte, msg any) ([]byte, error) {
	if v := reflect.ValueOf(msg); v.Kind() != reflect.Pointer {
		p := reflect.New(m.typ)
		p.Elem().Set(v)
		msg = p.Interface()
	} else if v.IsNil() {
		return dst, fmt.Errorf("%w: nil %T", ErrNotMessage, msg)
	}
	if m.txn {
		return appendTxn(dst, msg.(messages.TxnBody))
	}
	if list := hotList(msg); list != nil {
		return appendHot(dst, list)
	}
	if err := eachProposal(msg, checkProposal); err != nil {
		return dst, err
	}
	return msgpack.Append(dst, msg), nil
}

// appendTxn encodes a transaction body that travels alone, under an empty header.
func appendTxn(dst []byte, body messages.TxnBody) ([]byte, error) {
	data, err := messages.EncodeTxn(&messages.TxnHeader{}, body)
	if err != nil {
		return dst, fmt.Errorf("%w: %w", ErrNotMessage, err)
	}
	return append(dst, data...), nil
}

// eachProposal calls f for the proposals in a message, until one call fails. Lists of proposals are left to appendHot and readHot.
func eachProposal(msg any, f func(*messages.Proposal) error) error {
	switch m := msg.(type) {
	case *messages.Proposal:
		return f(m)
	case *messages.Delivery:
		if m.Proposal != nil {
			return f(m.Proposal)
		}
	case *messages.Deliveries:
		for i := range m.Items {
			if err := eachProposal(&m.Items[i], f); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkProposal refuses a proposal without encoding here rather than at the receiver.
func checkProposal(p *messages.Proposal) error {
	if len(p.Encoded) == 0 {
		return fmt.Errorf("%w: proposal %v has no encoding", ErrNotMessage, p.Header.Zxid)
	}
	return nil
}
