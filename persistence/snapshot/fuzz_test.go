package snapshot

import (
	"bytes"
	"encoding/binary"
	"errors"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"hash/crc32"
	"io"
	"path"
	"testing"
)

// withChecksums returns a copy of b with the checksums corrected, as far as its length fields can be followed, so that fuzzing reaches
// the code after the checksum checks.
func withChecksums(b []byte) []byte {
	b = bytes.Clone(b)
	if len(b) < headerSize {
		return b
	}
	copy(b, magic)
	binary.BigEndian.PutUint32(b[8:], formatVersion)
	b[12] &= 1
	binary.BigEndian.PutUint64(b[24:], 7)
	binary.BigEndian.PutUint32(b[60:], crc32.Checksum(b[:60], disk.Castagnoli))
	sum := crc32.Checksum(b[:headerSize], disk.Castagnoli)
	for at := headerSize; at+blockHeaderSize <= len(b); {
		end := at + trailerSize
		stored := int(binary.BigEndian.Uint32(b[at+4:]))
		if stored > 0 {
			end = at + blockHeaderSize + stored
		}
		if end > len(b) {
			return b
		}
		sum = crc32.Update(sum, disk.Castagnoli, b[at+4:end])
		binary.BigEndian.PutUint32(b[at:], sum)
		at = end
	}
	return b
}

// FuzzReader feeds arbitrary bytes to the reader, both unchanged and with corrected checksums, and checks that the output is bounded.
func FuzzReader(f *testing.F) {
	for _, compress := range []bool{false, true} {
		fsys := disktest.New(f, snapDir)
		info := writeSnapshot(f, Options{FS: fsys, Dir: snapDir, Zxid: 7, Compress: compress, BlockBytes: 50}, 20)
		b, err := disk.ReadSmallFile(fsys, info.Path, 1<<20)
		disktest.Must(f, err)
		f.Add(b)
		f.Add(b[:80])
		f.Add(b[:len(b)-3])
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		readAnySnapshot(t, b)
		readAnySnapshot(t, withChecksums(b))
	})
}

func readAnySnapshot(t *testing.T, b []byte) {
	t.Helper()
	m := disktest.New(t, snapDir)
	name := path.Join(snapDir, fileName(7))
	disktest.Must(t, disk.WriteFileAtomic(m, name, b))
	r, err := Open(m, name, 0)
	if err != nil {
		if !errors.Is(err, disk.ErrDamaged) {
			t.Fatal(err)
		}
		return
	}
	defer r.Close()
	var records uint64
	for {
		_, _, err := r.Next()
		if errors.Is(err, io.EOF) {
			if r.Info().Records != records {
				t.Fatalf("%d records, the trailer says %d", records, r.Info().Records)
			}
			return
		}
		if err != nil {
			if !errors.Is(err, disk.ErrDamaged) {
				t.Fatal(err)
			}
			return
		}
		records++
	}
}
