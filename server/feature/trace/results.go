package trace

import (
	"encoding/binary"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// firstFailure returns the error of the first failed operation of a multi or multiRead, and its position counted from 1, or zeros if
// there is none. The results start at an offset in frames. It copies nothing, because a reply can have 64 MiB.
func firstFailure(frames []byte, pieces []messages.Piece, at int) (code messages.ErrCode, position int) {
	for len(pieces) > 0 && pieces[0].At < at {
		pieces = pieces[1:]
	}
	r := outputReader{frames: frames, pieces: pieces, at: at}
	for position = 1; ; position++ {
		const headerSize = 4 + 1 + 4
		d := jute.NewDecoder(r.next(headerSize))
		h := jute.DecodeMultiHeader(&d)
		if h.Done || d.Err() != nil {
			return messages.ErrOK, 0
		}
		if h.Op == messages.OpError { // the operations before the one that has failed a multi have the code 0
			h.Err = messages.ErrCode(r.int())
		}
		if h.Err != messages.ErrOK {
			return h.Err, position
		}
		if h.Op != messages.OpError && !r.skipRead(h.Op) {
			return messages.ErrOK, 0 // a write has succeeded, so the whole multi has
		}
	}
}

// outputReader reads the frames of an output together with their pieces. No piece interrupts a header or an integer.
type outputReader struct {
	frames []byte
	pieces []messages.Piece
	at     int    // the first byte of frames that has not been in part
	part   []byte // the unread rest of a piece, or of the frames before the next one
}

// next returns up to n contiguous bytes, and none at the end of the output.
func (r *outputReader) next(n int) []byte {
	if len(r.part) == 0 {
		end := len(r.frames)
		if len(r.pieces) > 0 {
			end = r.pieces[0].At
		}
		r.part = r.frames[r.at:end]
		r.at = end
	}
	if len(r.part) == 0 && len(r.pieces) > 0 {
		r.part = r.pieces[0].Data
		r.pieces = r.pieces[1:]
	}
	b := r.part[:min(n, len(r.part))]
	r.part = r.part[len(b):]
	return b
}

// int returns 0 at the end of the output.
func (r *outputReader) int() int {
	if b := r.next(4); len(b) == 4 {
		return int(int32(binary.BigEndian.Uint32(b)))
	}
	return 0
}

// skip ignores a negative n, which is the length of a null value.
func (r *outputReader) skip(n int) {
	for n > 0 {
		b := r.next(n)
		if len(b) == 0 {
			return
		}
		n -= len(b)
	}
}

// skipList skips a list of names or values.
func (r *outputReader) skipList() {
	for range r.int() {
		r.skip(r.int())
	}
}

// skipRead skips the result of a successful read. It returns false for any other operation.
func (r *outputReader) skipRead(op messages.OpCode) bool {
	switch op {
	case messages.OpExists:
		r.skip(jute.StatSize)
	case messages.OpGetData:
		r.skip(max(r.int(), 0) + jute.StatSize)
	case messages.OpGetChildren, messages.OpListRecursive:
		r.skipList()
	case messages.OpGetChildren2, messages.OpFilteredList:
		r.skipList()
		r.skip(jute.StatSize)
	case messages.OpFilteredListWithStats, messages.OpListWithOptions:
		r.skipList()
		r.skip(jute.StatSize)
		r.skip(r.int() * jute.StatSize)
		r.skipList()
		if op == messages.OpListWithOptions {
			r.skip(1)
		}
	default:
		return false
	}
	return true
}
