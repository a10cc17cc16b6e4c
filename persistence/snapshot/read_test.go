package snapshot

import (
	"runtime"
	"testing"

	"github.com/klauspost/compress/zstd"

	"github.com/troupekeeper/troupe/persistence/disktest"
)

// The first frame of a block has the announced size, but further frames follow it.
func TestBlockIsNotDecompressedBeyondItsSize(t *testing.T) {
	enc, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithSingleSegment(true))
	disktest.Must(t, err)
	r := &Reader{info: Info{Compressed: true}, stored: enc.EncodeAll(make([]byte, 100), nil)}
	defer r.Close()
	frame := enc.EncodeAll(make([]byte, 1<<20), nil)
	disktest.Must(t, enc.Close())
	for range 64 {
		r.stored = append(r.stored, frame...)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	err = r.unpack(100)
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; err == nil || allocated > 16<<20 {
		t.Errorf("%d bytes allocated; error: %v", allocated, err)
	}
}
