package snapshot

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"path"
	"sort"
	"strings"

	"github.com/klauspost/compress/zstd"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// Source is what a snapshot is read from, in order: a file, or a stream whose size is known.
type Source interface {
	io.ReadCloser
	Size() (int64, error)
}

// Reader reads the records of one snapshot and verifies all of it. A user
// must not believe what it built until Next has returned io.EOF: only then has
// the trailer been seen.
type Reader struct {
	file    Source
	in      *bufio.Reader
	err     error
	info    Info
	off     int64  // where the next block begins
	sum     uint32 // CRC of the last block, or of the header
	stored  []byte
	raw     []byte
	rest    []byte // records of the block that are still to come
	left    uint32 // their number
	zstd    *zstd.Decoder
	reserve func(bytes int64) error // see Limit; may be nil
}

// Open opens a snapshot and checks its header. databaseID must match it; 0
// accepts any. Damage is returned as *disk.DamageError; the next older snapshot is then
// the one to try.
func Open(fsys disk.FS, name string, databaseID uint64) (*Reader, error) {
	f, err := fsys.Open(name)
	if err != nil {
		return nil, fmt.Errorf("open snapshot %s: %w", name, err)
	}
	return OpenBehind(f, name, 0, databaseID)
}

// OpenBehind is Open for the file name, which is open and read up to the offset at which the snapshot begins. The reader closes it, also
// if there is an error.
func OpenBehind(f Source, name string, offset int64, databaseID uint64) (*Reader, error) {
	r := &Reader{file: f, info: Info{Path: name}, off: offset}
	if err := r.readHeader(databaseID); err != nil {
		_ = f.Close()
		return nil, err
	}
	return r, nil
}

func (r *Reader) readHeader(databaseID uint64) error {
	size, err := r.file.Size()
	if err != nil {
		return fmt.Errorf("get size of snapshot %s: %w", r.info.Path, err)
	}
	r.info.FileBytes = size
	r.in = bufio.NewReaderSize(r.file, headerSize) // a listing needs only the header
	b := make([]byte, headerSize)
	if err := r.readFull(b, "header"); err != nil {
		return err
	}
	if string(b[:8]) != magic {
		return r.damage("the file does not start with the snapshot magic bytes")
	}
	if crc32.Checksum(b[:60], disk.Castagnoli) != binary.BigEndian.Uint32(b[60:]) {
		return r.damage("checksum mismatch in the snapshot header")
	}
	if v := binary.BigEndian.Uint32(b[8:]); v != formatVersion || b[12] > compressionZstd {
		return r.damage(fmt.Sprintf("unsupported snapshot format version %d or compression %d (this release supports version %d with "+
			"compression 0 or 1)",
			v, b[12], formatVersion))
	}
	r.info.Compressed = b[12] == compressionZstd
	r.info.DatabaseID = binary.BigEndian.Uint64(b[16:])
	r.info.Zxid = binary.BigEndian.Uint64(b[24:])
	if zxid, ok := disk.ParseNumberedName(namePrefix, path.Base(r.info.Path)); ok && zxid != r.info.Zxid {
		return r.damage(fmt.Sprintf("the header has zxid %s, but the file name has zxid %s", messages.Zxid(r.info.Zxid), messages.Zxid(zxid)))
	}
	if databaseID != 0 && r.info.DatabaseID != databaseID {
		return r.damage(fmt.Sprintf("snapshot belongs to database %016x, not to %016x", r.info.DatabaseID, databaseID))
	}
	r.sum = crc32.Checksum(b, disk.Castagnoli)
	r.off += headerSize
	r.in = bufio.NewReaderSize(r.in, int(min(size, 256<<10)))
	return nil
}

// Limit makes Next call reserve before it allocates a buffer for a block, and fail with its error. A small compressed file can have a
// block of any size.
func (r *Reader) Limit(reserve func(bytes int64) error) { r.reserve = reserve }

// Info returns what the header says; Records and RawBytes count what was read so
// far and are complete when Next has returned io.EOF.
func (r *Reader) Info() Info { return r.info }

// Progress returns how many bytes of how many in the file have been read.
func (r *Reader) Progress() (done, total int64) { return r.off, r.info.FileBytes }

// Next returns the next record, valid until the following call. io.EOF says that
// the snapshot was read whole and is valid; any other error, a *disk.DamageError among
// them, that what was read must be thrown away.
func (r *Reader) Next() (kind byte, record []byte, err error) {
	for r.left == 0 {
		if r.err == nil {
			r.err = r.nextBlock()
		}
		if r.err != nil {
			return 0, nil, r.err
		}
	}
	kind, record, n := SplitRecord(r.rest)
	if n == 0 {
		r.left, r.err = 0, r.damage("record extends past the end of its block")
		return 0, nil, r.err
	}
	r.rest = r.rest[n:]
	r.left--
	if r.left == 0 && len(r.rest) > 0 {
		r.err = r.damage("block has extra bytes after its last record")
		return 0, nil, r.err
	}
	return kind, record, nil
}

// nextBlock reads and verifies the next block, or the trailer: then it returns
// io.EOF. Lengths are believed only as far as the file reaches, so that a damaged
// one cannot take more memory than the file has bytes.
func (r *Reader) nextBlock() error {
	var head [blockHeaderSize]byte
	if err := r.readFull(head[:], "block header"); err != nil {
		return err
	}
	stored, raw := int64(binary.BigEndian.Uint32(head[4:])), int64(binary.BigEndian.Uint32(head[8:]))
	count := binary.BigEndian.Uint32(head[12:])
	if stored == 0 {
		return r.readTrailer(head)
	}
	if stored > r.info.FileBytes-r.off-blockHeaderSize {
		return r.damage(fmt.Sprintf("block of %d bytes extends past the end of the file", stored))
	}
	if err := r.grow(&r.stored, stored); err != nil {
		return err
	}
	if err := r.readFull(r.stored, "block"); err != nil {
		return err
	}
	sum := crc32.Update(crc32.Update(r.sum, disk.Castagnoli, head[4:]), disk.Castagnoli, r.stored)
	if sum != binary.BigEndian.Uint32(head[:]) {
		return r.damage("block checksum mismatch")
	}
	if err := r.unpack(raw); err != nil {
		return err
	}
	if count == 0 || int64(count) > raw {
		return r.damage(fmt.Sprintf("block of %d bytes has an invalid record count of %d", raw, count))
	}
	r.sum, r.rest, r.left = sum, r.raw, count
	r.off += blockHeaderSize + stored
	r.info.Records += uint64(count)
	r.info.RawBytes += uint64(raw)
	return nil
}

// zstdSlack is the spare capacity that lets the decoder use its fast path, which writes past the end of the output.
const zstdSlack = 64

// unpack makes r.raw the payload of the block in r.stored.
func (r *Reader) unpack(raw int64) error {
	if raw > maxBlockBytes {
		return r.damage(fmt.Sprintf("block length is %d bytes, but the maximum is %d", raw, int64(maxBlockBytes)))
	}
	if !r.info.Compressed {
		if raw != int64(len(r.stored)) {
			return r.damage("uncompressed block has different stored and raw lengths")
		}
		r.raw = r.stored
		return nil
	}
	if r.zstd == nil {
		dec, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxBlockBytes),
			zstd.WithDecodeAllCapLimit(true))
		if err != nil {
			return fmt.Errorf("snapshot %s: %w", r.info.Path, err)
		}
		r.zstd = dec
	}
	// The first frame states its own size. More frames could follow it, so the capacity of the buffer limits the output as well.
	var frame zstd.Header
	if err := frame.Decode(r.stored); err != nil || !frame.HasFCS || frame.FrameContentSize != uint64(raw) {
		return r.damage("the size in the compressed frame does not match the block header")
	}
	if err := r.grow(&r.raw, raw+zstdSlack); err != nil {
		return err
	}
	out, err := r.zstd.DecodeAll(r.stored, r.raw[:0])
	if err != nil || int64(len(out)) != raw {
		return r.damage(fmt.Sprintf("block does not decompress to %d bytes", raw))
	}
	r.raw = out
	return nil
}

func (r *Reader) readTrailer(head [blockHeaderSize]byte) error {
	var b [trailerSize]byte
	copy(b[:], head[:])
	if err := r.readFull(b[blockHeaderSize:], "trailer"); err != nil {
		return err
	}
	switch {
	case string(b[24:]) != endMagic:
		return r.damage("trailer does not end with its magic bytes")
	case crc32.Update(r.sum, disk.Castagnoli, b[4:]) != binary.BigEndian.Uint32(b[:]):
		return r.damage("checksum mismatch in the trailer")
	case binary.BigEndian.Uint64(b[8:]) != r.info.Records || binary.BigEndian.Uint64(b[16:]) != r.info.RawBytes:
		return r.damage("the totals in the trailer do not match the records in the file")
	case r.off+trailerSize != r.info.FileBytes:
		return r.damage("unexpected bytes after the trailer")
	}
	r.off += trailerSize
	return io.EOF
}

func (r *Reader) readFull(b []byte, what string) error {
	_, err := io.ReadFull(r.in, b)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return r.damage("the file is truncated in the " + what)
	}
	if err != nil {
		return fmt.Errorf("read snapshot %s at byte %d: %w", r.info.Path, r.off, err)
	}
	return nil
}

// damage names the block, or header or trailer, in which the fault is.
func (r *Reader) damage(what string) error {
	return &disk.DamageError{File: r.info.Path, Offset: r.off, What: what,
		Remedy: "move the file away; the server recovers the same state from the previous snapshot and the log"}
}

// Close releases the file. It may be called more than once.
func (r *Reader) Close() error {
	if r.zstd != nil {
		r.zstd.Close()
		r.zstd = nil
	}
	if r.err == nil {
		r.err = fmt.Errorf("snapshot %s: reader is closed", r.info.Path)
	}
	r.left = 0
	if r.file == nil {
		return nil
	}
	err := r.file.Close()
	r.file = nil
	return err
}

// Validate reads a snapshot to its end and returns what it holds, or what
// is wrong with it.
func Validate(fsys disk.FS, name string, databaseID uint64) (Info, error) {
	r, err := Open(fsys, name, databaseID)
	if err != nil {
		return Info{}, err
	}
	defer r.Close()
	for {
		if _, _, err := r.Next(); errors.Is(err, io.EOF) {
			return r.Info(), nil
		} else if err != nil {
			return Info{}, err
		}
	}
}

// File is a snapshot as its name tells; it may be damaged.
type File struct {
	Path string
	Zxid uint64
}

// List returns the snapshots in a folder, newest first. Recovery takes
// the first that is valid.
func List(fsys disk.FS, dir string) ([]File, error) { return listFiles(fsys, dir, "") }

// ListUnfinished returns what writers have not finished, newest first: those at work, and those that were interrupted.
func ListUnfinished(fsys disk.FS, dir string) ([]File, error) {
	return listFiles(fsys, dir, disk.TempSuffix)
}

func listFiles(fsys disk.FS, dir, suffix string) ([]File, error) {
	names, err := fsys.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("list snapshot directory %s: %w", dir, err)
	}
	var list []File
	for _, name := range names {
		whole, ok := strings.CutSuffix(name, suffix)
		if zxid, numbered := disk.ParseNumberedName(namePrefix, whole); ok && numbered {
			list = append(list, File{Path: path.Join(dir, name), Zxid: zxid})
		}
	}
	sort.Slice(list, func(i, j int) bool { return list[i].Zxid > list[j].Zxid })
	return list, nil
}

// grow gives a buffer the length n, and reuses its memory if that suffices.
func (r *Reader) grow(b *[]byte, n int64) error {
	if int64(cap(*b)) >= n {
		*b = (*b)[:n]
		return nil
	}
	if r.reserve != nil {
		if err := r.reserve(n); err != nil {
			return err
		}
	}
	*b = make([]byte, n)
	return nil
}

// Step verifies and skips about maxBytes of records, and returns their size. It counts decompressed bytes, because they determine the CPU
// time. It returns io.EOF at the end of an intact snapshot.
func (r *Reader) Step(maxBytes int64) (n int64, err error) {
	for n < maxBytes && err == nil {
		var record []byte
		_, record, err = r.Next()
		n += int64(len(record))
	}
	return n, err
}
