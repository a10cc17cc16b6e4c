package keeperwire

import "encoding/binary"

const narrowHeaderSize = prefixSize + 4 // length and xid

// writer is the state of the direction to the client.
type writer struct {
	greeted bool   // the ConnectResponse has been written completely
	header  []byte // the incomplete start of a frame
	body    int    // bytes of the current frame that are still to come
}

// Write appends the client's form of the next bytes of the stream of plain frames to dst. The first frame is the ConnectResponse, which
// is not translated.
//
// A block never holds bytes of two frames. ClickHouse polls its socket before it reads a reply, so it would not notice a second reply
// in a block that it has already decompressed.
func (s *Stream) Write(dst, plain []byte) []byte {
	w := &s.out
	for len(plain) > 0 {
		start := len(dst)
		if w.body == 0 {
			n := min(narrowHeaderSize-len(w.header), len(plain))
			if w.header, plain = append(w.header, plain[:n]...), plain[n:]; len(w.header) < narrowHeaderSize {
				break
			}
			dst = s.writeHeader(dst)
		}
		n := min(w.body, len(plain))
		dst, plain, w.body = append(dst, plain[:n]...), plain[n:], w.body-n
		if s.Compressed && w.greeted {
			dst = compressTail(dst, start)
		}
		w.greeted = w.greeted || w.body == 0
	}
	return dst
}

func (s *Stream) writeHeader(dst []byte) []byte {
	w := &s.out
	header, length := w.header, binary.BigEndian.Uint32(w.header)
	w.header, w.body = header[:0], int(length)-4
	if !s.Xid64 || !w.greeted {
		return append(dst, header...)
	}
	xid := s.xids.widen(int32(binary.BigEndian.Uint32(header[prefixSize:])))
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(dst, length+4), uint64(xid))
}
