package final

import (
	"strings"
	"unsafe"

	"github.com/troupekeeper/troupe/actors/engine"
)

// Clearing or copying a buffer of 100 MB takes longer than other clients may wait, so a long read grows no large slice with append.

// copyStep is the number of bytes that are copied or cleared without a pause.
const copyStep = 256 << 10

// allocate returns an empty buffer with a capacity of at least size bytes. The content of that capacity is undefined.
func allocate(size int) []byte {
	var b strings.Builder
	b.Grow(size) // unlike make, this does not clear the memory
	b.WriteByte(0)
	return unsafe.Slice(unsafe.StringData(b.String()), b.Cap())[:0]
}

// reserve makes sure that n more bytes can be appended to a connection's frames without a long copy.
func (enc *encoder) reserve(c *connState, n int) {
	frames := c.pending.Frames
	switch need := len(frames) + n; {
	case need <= cap(frames):
	case enc.pacer.running == nil || need <= copyStep:
		c.pending.Frames = engine.ReserveBuffer(frames, n)
	default:
		enc.pacer.pace(n) // a read that needs much memory waits here until it is the oldest
		c.pending.Frames = enc.pacer.appendPaced(allocate(need+len(frames)/2), frames)
	}
}

const chunkItems = 1024

// chunked is a sequence that grows without copying more than chunkItems items.
type chunked[T any] struct {
	chunks [][]T
	len    int
}

func (s *chunked[T]) add(item T) {
	i := s.len / chunkItems
	if i == len(s.chunks) {
		s.chunks = append(s.chunks, make([]T, 0, min(s.len, chunkItems)))
	}
	s.chunks[i] = append(s.chunks[i][:s.len%chunkItems], item)
	s.len++
}

func (s *chunked[T]) at(i int) *T { return &s.chunks[i/chunkItems][i%chunkItems] }

// Len implements sort.Interface.
func (s *chunked[T]) Len() int { return s.len }

// Swap implements sort.Interface.
func (s *chunked[T]) Swap(i, j int) { *s.at(i), *s.at(j) = *s.at(j), *s.at(i) }

func (s *chunked[T]) all(yield func(T) bool) {
	for i := 0; i < s.len && yield(*s.at(i)); {
		i++
	}
}
