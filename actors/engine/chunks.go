package engine

// A large request arrives in many chunks, which are garbage as soon as they have been joined or decoded. Their owner can release them
// for later reads. An owner that keeps a chunk, or a part of it, does not release it.
const (
	readBufferSize = 64 << 10
	// minPooledChunk limits the unused memory of a chunk that is kept. It is the size of three TLS records.
	minPooledChunk = 48 << 10
)

// CopyChunk returns a copy of the bytes that a transport has read, for its `received` callback.
func CopyChunk(b []byte) []byte {
	if len(b) >= minPooledChunk {
		return append(unwrapFrames(readBuffers.Get().(*[]byte))[:0], b...)
	}
	chunk := make([]byte, len(b)) // the compiler does not clear memory that is followed by a copy
	copy(chunk, b)
	return chunk
}

// ChunkReleaser returns the function that takes back a chunk of t, once, when nothing refers to it anymore. It returns nil unless t has a
// method CopiesChunks that returns true, which promises that its chunks come from CopyChunk.
func ChunkReleaser(t Transport) func(chunk []byte) {
	if c, ok := t.(interface{ CopiesChunks() bool }); ok && c.CopiesChunks() {
		return releaseChunk
	}
	return nil
}

func releaseChunk(chunk []byte) {
	if cap(chunk) == readBufferSize {
		readBuffers.Put(wrapFrames(chunk[:readBufferSize]))
	}
}

// CopiesChunks is for ChunkReleaser.
func (t *tcpTransport) CopiesChunks() bool { return true }

// CopiesChunks is for ChunkReleaser. Plaintext chunks may be those of the inner transport.
func (t *tlsTransport) CopiesChunks() bool { return ChunkReleaser(t.inner) != nil }
