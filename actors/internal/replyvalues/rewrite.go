package replyvalues

import (
	"encoding/binary"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

const (
	codeAt       = 4 + 4 + 8  // offset of the error code in a frame, after its length, xid and zxid
	headerSize   = codeAt + 4 // bytes of a frame before the reply's record
	dataLengthAt = 4*8 + 3*4 + 8
	pieceAbove   = 16 << 10 // a new value of this size is referenced instead of copied
)

// Rewrite applies the changes of replies, which are in the order of their frames. It builds the new frames in buffer, and returns the
// previous frames, which o no longer uses.
func Rewrite(o *messages.Output, replies []*Reply, buffer []byte) (unused []byte) {
	for _, r := range replies {
		r.patch(o.Frames)
	}
	w := rewriter{frames: o.Frames, pieces: o.Pieces, out: o}
	o.Frames, o.Pieces = buffer, nil
	for _, r := range replies {
		if r.Code != messages.ErrOK {
			w.copyTo(r.start + headerSize)
			o.Frames = append(o.Frames, r.Rejection...)
			w.at, w.piece = r.end, r.endPiece
			continue
		}
		for i := range r.Values {
			if r.Values[i].Replaced {
				w.replace(&r.Values[i])
			}
		}
	}
	w.copyTo(len(w.frames))
	return w.frames
}

// patch updates the fields of fixed size in place.
func (r *Reply) patch(frames []byte) {
	put := func(at, value int) { binary.BigEndian.PutUint32(frames[at:], uint32(value)) }
	if r.Code != messages.ErrOK {
		put(r.start, headerSize-4+len(r.Rejection))
		put(r.start+codeAt, int(r.Code))
		return
	}
	put(r.start, r.Size-4)
	for i := range r.Values {
		if v := &r.Values[i]; v.Replaced && v.statAt != NoStat {
			put(v.statAt+dataLengthAt, len(v.Data))
		}
	}
}

// rewriter copies the previous frames and pieces of an output to it.
type rewriter struct {
	frames    []byte
	pieces    []messages.Piece
	at, piece int // the first byte and the first piece that have been neither copied nor skipped
	out       *messages.Output
}

// copyTo copies everything that precedes the byte at this offset.
func (w *rewriter) copyTo(end int) {
	for ; w.piece < len(w.pieces) && w.pieces[w.piece].At <= end; w.piece++ {
		p := w.pieces[w.piece]
		p.At += len(w.out.Frames) - w.at
		w.out.Pieces = append(w.out.Pieces, p)
	}
	w.out.Frames, w.at = append(w.out.Frames, w.frames[w.at:end]...), end
}

func (w *rewriter) replace(v *Value) {
	w.copyTo(v.at)
	if w.at = v.end; v.piece >= 0 {
		w.piece = v.piece + 1
	}
	o := w.out
	if len(v.Data) < pieceAbove {
		o.Frames = jute.AppendBuffer(o.Frames, v.Data)
		return
	}
	o.Frames = jute.AppendInt(o.Frames, int32(len(v.Data)))
	o.Pieces = append(o.Pieces, messages.Piece{At: len(o.Frames), Data: v.Data, Own: true})
}
