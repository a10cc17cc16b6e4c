package zookeeper

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/adler32"
	"io"

	"github.com/klauspost/compress/gzip"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
)

const (
	snapshotMagic   = 0x5a4b534e // ZKSN
	formatVersion   = 2          // for both snapshots and logs
	snapshotHeader  = 16
	sealSize        = 8 + lengthSize + 1
	digestSection   = 8 + 4 + 8
	lastZxidSection = 8
	// readAhead is the size of the read buffer in bytes.
	readAhead = 256 << 10
)

// loadSnapshot reads a snapshot. The result exact is the last transaction whose effects may be partly in the snapshot, or 0 if the
// snapshot does not record that zxid. A damaged or incomplete snapshot causes a *disk.DamageError.
func (r *reader) loadSnapshot(f file) (b *Builder, exact messages.Zxid, err error) {
	in, err := r.fs.Open(f.path)
	if err != nil {
		return nil, 0, err
	}
	defer in.Close()
	size, err := in.Size()
	if err != nil {
		return nil, 0, fmt.Errorf("get size of %s: %w", f.path, err)
	}
	file := &counter{r: in}
	s := &source{sum: adler32.New()}
	damaged := func(err error) error {
		return &disk.DamageError{File: f.path, Offset: min(file.n, size), What: err.Error(),
			Remedy: "keep the older snapshots and all logs, which contain the same data, or use the data directory of another member"}
	}
	if err := checkComplete(in, f, size); err != nil {
		return nil, 0, damaged(err)
	}
	if s.r, err = decompress(f, buffered(file, size)); err != nil {
		return nil, 0, damaged(err)
	}
	b = NewBuilder()
	b.old353 = r.o.Extended353
	b.progress = func(nodes int64) {
		r.o.Progress(Progress{Phase: "snapshot", Done: file.n, Total: size, Records: nodes})
	}
	if exact, err = readSnapshot(s, b); err != nil {
		return nil, 0, damaged(err)
	}
	b.progress(b.nodes)
	return b, exact, nil
}

// checkComplete detects a partially written snapshot from its last bytes, before the rest is read.
func checkComplete(in disk.File, f file, size int64) error {
	var end [lengthSize + 1]byte
	if f.suffix != "" {
		return nil
	}
	if size < snapshotHeader {
		return fmt.Errorf("the snapshot was not completely written: it has only %d bytes", size)
	}
	if _, err := in.ReadAt(end[:], size-int64(len(end))); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if end != [...]byte{0, 0, 0, 1, '/'} {
		return errors.New("the snapshot was not completely written: its end marker is missing")
	}
	return nil
}

// decompress returns a reader for the uncompressed contents of a file that may be compressed.
func decompress(f file, in *bufio.Reader) (io.Reader, error) {
	switch f.suffix {
	case gzipSuffix:
		z, err := gzip.NewReader(in)
		if err != nil {
			return nil, err
		}
		return buffered(z, readAhead), nil
	case snappySuffix:
		return newSnappyReader(in)
	}
	return in, nil
}

func readSnapshot(s *source, b *Builder) (exact messages.Zxid, err error) {
	head, err := s.take(snapshotHeader)
	if err != nil {
		return 0, err
	}
	if binary.BigEndian.Uint32(head) != snapshotMagic || binary.BigEndian.Uint32(head[4:]) != formatVersion {
		return 0, s.invalid("a ZooKeeper snapshot starts with %x and version %d, "+
			"but this file starts with %x", snapshotMagic, formatVersion, head[:8])
	}
	if err := b.read(s); err != nil {
		return 0, err
	}
	if err := s.seal(); err != nil {
		return 0, err
	}
	return trailers(s, b)
}

// seal verifies the checksum of all preceding bytes.
func (s *source) seal() error {
	sum := uint64(s.sum.Sum32())
	b, err := s.take(sealSize)
	if err != nil {
		return err
	}
	if binary.BigEndian.Uint64(b) != sum {
		return s.invalid("checksum mismatch: computed %x, stored %x", sum, b[:8])
	}
	return nil
}

// trailers reads the sections that 3.6 and later append. Only the number of remaining bytes shows which sections are present.
func trailers(s *source, b *Builder) (exact messages.Zxid, err error) {
	const all = digestSection + lastZxidSection + 2*sealSize
	rest, err := io.ReadAll(io.LimitReader(s.r, all+1))
	if err != nil {
		return 0, err
	}
	t := &source{r: bytes.NewReader(rest), at: s.at, sum: s.sum}
	switch len(rest) {
	case 0, digestSection + sealSize, lastZxidSection + sealSize, all:
	default:
		return 0, s.invalid("%d unexpected bytes after the end of the snapshot", len(rest))
	}
	b.releaseHints.digests = len(rest) >= digestSection+sealSize
	b.releaseHints.ended = len(rest) == lastZxidSection+sealSize || len(rest) == all
	if b.releaseHints.digests {
		section, err := t.take(digestSection)
		if err != nil {
			return 0, err
		}
		exact = messages.Zxid(binary.BigEndian.Uint64(section))
		if err := t.seal(); err != nil {
			return 0, err
		}
	}
	if b.releaseHints.ended {
		section, err := t.take(lastZxidSection)
		if err != nil {
			return 0, err
		}
		b.ended = messages.Zxid(binary.BigEndian.Uint64(section))
		return exact, t.seal()
	}
	return exact, nil
}

// buffered returns a buffered reader for a stream of about size bytes.
func buffered(r io.Reader, size int64) *bufio.Reader {
	return bufio.NewReaderSize(r, int(min(size, readAhead)))
}

// counter counts the bytes read from a file.
type counter struct {
	r io.Reader
	n int64
}

func (c *counter) Read(b []byte) (int, error) {
	n, err := c.r.Read(b)
	c.n += int64(n)
	return n, err
}
