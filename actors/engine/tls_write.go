package engine

import "sync"

// sealBatch is the number of plaintext bytes whose records are passed to the socket in one system call. It also limits the encrypted
// bytes that are buffered for a client that is not reading.
const sealBatch = 4 * sealSize

// tlsScratch is the memory for encrypting one batch.
type tlsScratch struct {
	plain   [sealSize]byte // joins short parts into one record
	records [sealBatch + 1<<10]byte
}

var tlsScratches = sync.Pool{New: func() any { return new(tlsScratch) }}

// TryWrite implements Transport. If the socket accepts only part of a batch of TLS records, the whole batch is reported as unwritten, so
// that the caller notices a client that is not reading. Later writes skip those bytes, because they are already encrypted.
func (t *tlsTransport) TryWrite(b []byte) (n int, err error) {
	if t.plain.Load() {
		return t.inner.TryWrite(b)
	}
	return t.sealParts(partsReader{first: b})
}

// tryWriteParts is for TryWriteParts.
func (t *tlsTransport) tryWriteParts(parts [][]byte) (n int, err error) {
	if t.plain.Load() {
		return TryWriteParts(t.inner, parts)
	}
	return t.sealParts(partsReader{rest: parts})
}

func (t *tlsTransport) sealParts(r partsReader) (n int, err error) {
	if t.loop == nil {
		return 0, nil // without a loop, writes must go through WriteRest
	}
	for t.ahead > 0 && t.canWrite() && r.more() {
		skipped := len(r.take(t.ahead))
		t.ahead, n = t.ahead-skipped, n+skipped
	}
	for t.canWrite() && r.more() {
		sealed := t.sealBatch(&r)
		if t.writing {
			t.ahead = sealed
			break
		}
		n += sealed
	}
	return n, t.broken
}

// sealBatch encrypts and writes up to sealBatch bytes, and returns their number.
func (t *tlsTransport) sealBatch(r *partsReader) (n int) {
	if len(r.rest) == 0 && len(r.first) <= sealSize {
		if next := t.frames; !t.port.Framed || next.advance(r.first) == 0 { // a single record goes to the socket without being copied
			piece := r.take(sealSize)
			t.frames = next
			t.seal(piece)
			return len(piece)
		}
	}
	scratch := tlsScratches.Get().(*tlsScratch)
	defer tlsScratches.Put(scratch)
	direct := t.wire.direct
	t.wire.direct, t.wire.out = nil, append(scratch.records[:0], t.wire.out...)
	for n < sealBatch && r.more() && t.broken == nil {
		piece := r.take(sealSize)
		if len(piece) < sealSize && r.more() {
			for piece = append(scratch.plain[:0], piece...); len(piece) < sealSize && r.more(); {
				piece = append(piece, r.take(sealSize-len(piece))...)
			}
		}
		t.broken = t.encrypt(piece)
		n += len(piece)
	}
	records := t.wire.out
	t.wire.direct, t.wire.out = direct, nil
	if t.broken == nil {
		_, t.broken = t.wire.Write(records) // copies what the socket does not accept
	}
	t.flush()
	return n
}

// encrypt passes up to sealSize bytes to TLS. On a framed port, the last frame gets a record of its own.
func (t *tlsTransport) encrypt(piece []byte) error {
	if t.port.Framed {
		if last := t.frames.advance(piece); last > 0 {
			if _, err := t.conn.Write(piece[:last]); err != nil {
				return err
			}
			piece = piece[last:]
		}
	}
	_, err := t.conn.Write(piece)
	return err
}

// frameCursor follows the frames in a connection's output.
//
// Kazoo reads one frame each time that its socket is readable, and overlooks the rest of a record that OpenSSL has already decrypted. A
// record with several frames must therefore be followed by another one, which keeps the socket readable until the client has read them.
type frameCursor struct {
	body        int64  // bytes of the current frame's body that are still to come
	length      uint32 // the value of the length field so far
	lengthBytes uint8  // how many bytes of the length field have been read
}

// advance moves the cursor past b. It returns the offset of the last frame that starts in b, or 0 if none does.
func (c *frameCursor) advance(b []byte) (last int) {
	for i := 0; i < len(b); {
		if c.body > 0 {
			n := min(c.body, int64(len(b)-i))
			c.body, i = c.body-n, i+int(n)
			continue
		}
		if c.lengthBytes == 0 {
			last = i
		}
		c.length, c.lengthBytes, i = c.length<<8|uint32(b[i]), c.lengthBytes+1, i+1
		if c.lengthBytes == 4 {
			*c = frameCursor{body: int64(c.length)}
		}
	}
	return last
}

// partsReader reads several buffers as one stream.
type partsReader struct {
	first []byte
	rest  [][]byte
}

// more reports whether any bytes are left.
func (r *partsReader) more() bool {
	for len(r.first) == 0 && len(r.rest) > 0 {
		r.first, r.rest = r.rest[0], r.rest[1:]
	}
	return len(r.first) > 0
}

// take returns up to limit contiguous bytes. The caller must call `more` first.
func (r *partsReader) take(limit int) []byte {
	b := r.first[:min(limit, len(r.first))]
	r.first = r.first[len(b):]
	return b
}
