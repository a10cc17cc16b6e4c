package keeperwire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/go-faster/city"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// A compressed stream is a sequence of blocks. Numbers are little-endian:
//
//	16 bytes  CityHash128, version 1.0.2, of the rest of the block
//	 1 byte   method
//	 4 bytes  size of the block without the checksum
//	 4 bytes  size of the data after decompression
//	          data
const (
	checksumSize = 16
	headerSize   = checksumSize + 9

	methodStored = 0x02
	methodLZ4    = 0x82
	methodZSTD   = 0x90

	maxLZ4Ratio = 255 // one byte of an LZ4 block yields at most this many bytes
)

var (
	compressors = sync.Pool{New: func() any { return new(lz4.Compressor) }}
	// zstdDecoder never writes beyond the capacity of its destination.
	zstdDecoder = sync.OnceValues(func() (*zstd.Decoder, error) { return zstd.NewReader(nil, zstd.WithDecodeAllCapLimit(true)) })
)

// blockSize validates the header of a block and returns the size of the whole block. limit is the maximum size of its data.
func blockSize(header []byte, limit int) (int, error) {
	method := header[checksumSize]
	size := int64(binary.LittleEndian.Uint32(header[checksumSize+1:])) + checksumSize - headerSize
	raw := int64(binary.LittleEndian.Uint32(header[checksumSize+5:]))
	switch {
	case method != methodStored && method != methodLZ4 && method != methodZSTD:
		return 0, fmt.Errorf("invalid compressed block: unknown method %#02x; supported are LZ4, ZSTD and none", method)
	case raw > int64(limit):
		return 0, fmt.Errorf("invalid compressed block: it expands to %d bytes, and the maximum is %d", raw, limit)
	case size < 0, size > raw+raw/128+1024, method == methodStored && size != raw, method == methodLZ4 && raw > size*maxLZ4Ratio:
		return 0, fmt.Errorf("invalid compressed block: %d bytes cannot expand to %d bytes", size, raw)
	}
	return headerSize + int(size), nil
}

// expand verifies and decompresses a block whose header blockSize has accepted.
func expand(block []byte) ([]byte, error) {
	if sum := city.CH128(block[checksumSize:]); sum.Low != binary.LittleEndian.Uint64(block) ||
		sum.High != binary.LittleEndian.Uint64(block[8:]) {
		return nil, errors.New("invalid compressed block: checksum mismatch; the data was damaged in transit")
	}
	want := int(binary.LittleEndian.Uint32(block[checksumSize+5:]))
	raw, err := decompress(block[checksumSize], block[headerSize:], want)
	if err != nil {
		return nil, fmt.Errorf("invalid compressed block: %w", err)
	}
	if len(raw) != want {
		return nil, fmt.Errorf("invalid compressed block: it expands to %d bytes, but its header specifies %d", len(raw), want)
	}
	return raw, nil
}

func decompress(method byte, data []byte, size int) ([]byte, error) {
	switch method {
	case methodLZ4:
		raw := make([]byte, size)
		n, err := lz4.UncompressBlock(data, raw)
		if err != nil {
			return nil, err
		}
		return raw[:n], nil
	case methodZSTD:
		decoder, err := zstdDecoder()
		if err != nil {
			return nil, err
		}
		return decoder.DecodeAll(data, make([]byte, 0, size))
	}
	return data, nil
}

// compressTail replaces the bytes of b from the offset start with an LZ4 block that holds them.
func compressTail(b []byte, start int) []byte {
	end, bound := len(b), lz4.CompressBlockBound(len(b)-start)
	b = slices.Grow(b, headerSize+bound)
	block := b[end : end+headerSize+bound]
	compressor := compressors.Get().(*lz4.Compressor)
	n, err := compressor.CompressBlock(b[start:end], block[headerSize:])
	compressors.Put(compressor)
	if err != nil {
		panic("LZ4 compression failed although the destination has the maximum size: " + err.Error())
	}
	block = block[:headerSize+n]
	block[checksumSize] = methodLZ4
	binary.LittleEndian.PutUint32(block[checksumSize+1:], uint32(len(block)-checksumSize))
	binary.LittleEndian.PutUint32(block[checksumSize+5:], uint32(end-start))
	sum := city.CH128(block[checksumSize:])
	binary.LittleEndian.PutUint64(block, sum.Low)
	binary.LittleEndian.PutUint64(block[8:], sum.High)
	return append(b[:start], block...)
}
