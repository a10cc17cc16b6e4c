package keyspace

import (
	"bytes"
	"encoding/binary"
	"fmt"
)

// A value starts with a header that holds its key and the sequence number of the write that produced it. The remaining bytes are
// derived from that sequence number. A stale, torn or misdirected value can therefore be detected without a table of the latest writes.
const (
	valueKeyBytes  = 8
	ValueHeadBytes = valueKeyBytes + 8
	patternPeriod  = 256
	patternBytes   = 64 << 10
	// checkBytes is the number of bytes compared at a time. That much of the pattern fits in the CPU's L1 cache.
	checkBytes = 8 << 10
)

var pattern = func() []byte {
	b := make([]byte, patternBytes+patternPeriod)
	x := uint64(0x9E3779B97F4A7C15)
	for i := range patternPeriod {
		x = xorshift(x)
		b[i] = byte(x >> 32)
	}
	for i := patternPeriod; i < len(b); i++ {
		b[i] = b[i-patternPeriod]
	}
	return b
}()

// AppendValue appends the value that the write with sequence number seq stores in the key. The value is size bytes long. If size is
// less than ValueHeadBytes, the value is a truncated header.
func AppendValue(b []byte, key uint32, seq uint64, size int) []byte {
	var head [ValueHeadBytes]byte
	binary.LittleEndian.PutUint64(head[:], uint64(key))
	binary.LittleEndian.PutUint64(head[valueKeyBytes:], seq)
	b = append(b, head[:min(size, ValueHeadBytes)]...)
	offset := int(seq % patternPeriod)
	for left := size - ValueHeadBytes; left > 0; left -= patternBytes {
		b = append(b, pattern[offset:offset+min(left, patternBytes)]...)
	}
	return b
}

// ValueSeq returns the sequence number of the write that produced v. v must be at least ValueHeadBytes long.
func ValueSeq(v []byte) uint64 { return binary.LittleEndian.Uint64(v[valueKeyBytes:]) }

// CheckValue returns an error unless v is a valid value for the given key and size.
func CheckValue(v []byte, key uint32, size int) error {
	if len(v) != size {
		return fmt.Errorf("data has %d bytes, want %d", len(v), size)
	}
	if size < ValueHeadBytes {
		var head [valueKeyBytes]byte
		binary.LittleEndian.PutUint64(head[:], uint64(key))
		if n := min(size, valueKeyBytes); !bytes.Equal(v[:n], head[:n]) {
			return fmt.Errorf("data does not belong to key %d", key)
		}
		return nil
	}
	if got := binary.LittleEndian.Uint64(v); got != uint64(key) {
		return fmt.Errorf("data belongs to key %d, want %d", got, key)
	}
	offset := int(binary.LittleEndian.Uint64(v[valueKeyBytes:]) % patternPeriod)
	for v = v[ValueHeadBytes:]; len(v) > 0; {
		n := min(len(v), checkBytes)
		if !bytes.Equal(v[:n], pattern[offset:offset+n]) {
			return fmt.Errorf("data of key %d does not match any write", key)
		}
		v = v[n:]
	}
	return nil
}
