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
	if len(r.rest) == 0 && len(r.first) <= sealSize { // a single record goes to the socket without being copied
		piece := r.take(sealSize)
		t.seal(piece)
		return len(piece)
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
		_, t.broken = t.conn.Write(piece)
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
