package keeperwire

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"github.com/troupekeeper/troupe/messages"
)

const (
	// pieceSize is the maximum input of one call of Read. It lets the caller apply flow control within a large block.
	pieceSize = 64 << 10
	// clientBlockSize is the size at which ClickHouse cuts its stream into blocks. Such blocks are valid under any request limit.
	clientBlockSize = 1 << 20

	// A tracing context has four lines: trace id, span id, trace state and flags. W3C Trace Context recommends at most 512 bytes of state.
	contextLines   = 4
	maxContextSize = 16 << 10

	wideHeaderSize = prefixSize + 8 + 4 // length, xid and operation
)

// reader is the state of the direction from the client.
type reader struct {
	blocks   []byte // compressed input
	plain    []byte // uncompressed input, which may still have 64-bit xids and tracing contexts
	expanded int    // size of the block that plain is a part of

	header      []byte // the incomplete start of a request
	body        int    // bytes of the current request that are still to come
	flagDue     bool   // the byte has_context follows the body
	lines       int    // lines of the tracing context that are still to come
	contextSize int    // bytes of the tracing context so far
}

// Feed takes the next bytes from the client. The Stream owns the chunk from now on.
func (s *Stream) Feed(chunk []byte) {
	queue := &s.in.plain
	if s.Compressed {
		queue = &s.in.blocks
	}
	if len(*queue) == 0 {
		*queue = chunk[:len(chunk):len(chunk)]
		return
	}
	*queue = append(*queue, chunk...)
}

// Held returns the number of bytes that the Stream keeps in memory for its input.
func (s *Stream) Held() int { return len(s.in.blocks) + max(len(s.in.plain), s.in.expanded) }

// Read returns the next part of the stream of plain frames, which the caller owns. The part may be empty. ok is false if Read needs
// more input. limit is the client's maximum request size, which also bounds the size of a block. After an error the Stream is
// unusable.
func (s *Stream) Read(limit int) (part []byte, ok bool, err error) {
	r := &s.in
	if len(r.plain) == 0 {
		if ok, err := r.nextBlock(max(limit, clientBlockSize) + wideHeaderSize + 1 + maxContextSize); !ok {
			return nil, false, err
		}
	}
	n := min(len(r.plain), pieceSize)
	part = r.plain[:n:n]
	if r.plain = r.plain[n:]; len(r.plain) == 0 {
		r.plain, r.expanded = nil, 0
	}
	if s.Xid64 || s.Tracing {
		part, err = s.reframe(part)
	}
	return part, true, err
}

// nextBlock expands the next block, if all of it has arrived.
func (r *reader) nextBlock(limit int) (ok bool, err error) {
	if len(r.blocks) < headerSize {
		return false, nil
	}
	size, err := blockSize(r.blocks, limit)
	if err != nil || len(r.blocks) < size {
		return false, err
	}
	r.plain, err = expand(r.blocks[:size])
	r.expanded = len(r.plain)
	if r.blocks = r.blocks[size:]; len(r.blocks) == 0 {
		r.blocks = nil
	} else if size > pieceSize {
		r.blocks = bytes.Clone(r.blocks) // a few bytes must not keep a large block in memory
	}
	return err == nil, err
}

// reframe narrows the xids and removes the tracing contexts.
func (s *Stream) reframe(in []byte) (out []byte, err error) {
	r := &s.in
	out = make([]byte, 0, len(in)+wideHeaderSize)
	for len(in) > 0 && err == nil {
		switch {
		case r.body > 0:
			n := min(r.body, len(in))
			out, in, r.body = append(out, in[:n]...), in[n:], r.body-n
		case r.flagDue:
			if in[0] > 1 {
				return out, fmt.Errorf("invalid tracing context: has_context is %d, but must be 0 or 1", in[0])
			}
			r.flagDue, r.lines, r.contextSize, in = false, int(in[0])*contextLines, 0, in[1:]
		case r.lines > 0:
			in, err = r.skipLine(in)
		default:
			out, in, err = s.readHeader(out, in)
		}
	}
	return out, err
}

// skipLine discards input up to the end of a line of the tracing context. Newlines within the trace state are escaped.
func (r *reader) skipLine(in []byte) (rest []byte, err error) {
	_, rest, found := bytes.Cut(in, []byte{'\n'})
	if found {
		r.lines--
	}
	if r.contextSize += len(in) - len(rest); r.contextSize > maxContextSize {
		return nil, fmt.Errorf("invalid tracing context: it is longer than %d bytes", maxContextSize)
	}
	return rest, nil
}

// readHeader collects the start of a request and appends its plain form to out when it is complete.
func (s *Stream) readHeader(out, in []byte) (_, rest []byte, err error) {
	r, size := &s.in, prefixSize
	if s.Xid64 {
		size = wideHeaderSize
	}
	n := min(size-len(r.header), len(in))
	if r.header, in = append(r.header, in[:n]...), in[n:]; len(r.header) < prefixSize {
		return out, in, nil
	}
	length := int(int32(binary.BigEndian.Uint32(r.header)))
	if length < size-prefixSize {
		return out, nil, fmt.Errorf("invalid request length: %d bytes is too short for a request header", length)
	}
	if len(r.header) < size {
		return out, in, nil
	}
	header := r.header
	r.header, r.body, r.flagDue = header[:0], prefixSize+length-size, s.Tracing
	if !s.Xid64 {
		return append(out, header...), in, nil
	}
	xid, op := messages.XidPing, header[prefixSize+8:] // the reply to a ping has this xid, whichever the request had
	if messages.OpCode(binary.BigEndian.Uint32(op)) != messages.OpPing {
		xid = s.xids.narrow(int64(binary.BigEndian.Uint64(header[prefixSize:])))
	}
	out = binary.BigEndian.AppendUint32(out, uint32(length-4))
	return append(binary.BigEndian.AppendUint32(out, uint32(xid)), op...), in, nil
}
