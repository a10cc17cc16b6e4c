package userfile

import (
	"bufio"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/bucket/s3url"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/keeperfiles"
)

// ErrEmpty reports an input without contents.
var ErrEmpty = errors.New("empty")

// Source specifies a file to read.
type Source struct {
	Name     string            // "-" means standard input; Open also accepts an s3:// URL
	Stdin    io.Reader         // nil if standard input is not available
	Progress func(bytes int64) // called while a pipe or gzip file is copied; may be nil
	// Truncated, if it is not nil, is called for gzip data that ends early. The part before the cut is then accepted.
	Truncated func()
	// Keys decrypts a backup or a log segment in Open. It may be nil.
	Keys *encryption.Keys
}

// stream is an open Source that can be read once.
type stream struct {
	*bufio.Reader
	name    string   // for messages
	file    *os.File // nil for standard input
	regular bool
	size    int64 // of a regular file
}

func (s Source) open(ctx context.Context) (*stream, error) {
	buffered := func(r io.Reader) *bufio.Reader { return bufio.NewReaderSize(&interruptible{ctx: ctx, in: r}, 64<<10) }
	switch {
	case s.Stdin != nil && (s.Name == "-" || s.Name == "/dev/stdin"): // /dev/stdin cannot be opened if it is a socket
		return &stream{Reader: buffered(s.Stdin), name: "standard input"}, nil
	case s.Name == "-":
		return nil, errors.New("cannot read a file from standard input, because the commands are read from it: specify a file name")
	}
	f, err := openFile(ctx, s.Name, os.O_RDONLY)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err == nil && info.IsDir() {
		err = cmp.Or(keeperfiles.Check(disk.OSFS{}, s.Name), fmt.Errorf("%s is a directory: specify a file", s.Name))
	}
	if err != nil {
		_ = f.Close()
		return nil, err
	}
	return &stream{Reader: buffered(f), name: s.Name, file: f, regular: info.Mode().IsRegular(), size: info.Size()}, nil
}

func (s *stream) close() {
	if s.file != nil {
		_ = s.file.Close()
	}
}

// compressed reports whether the stream is gzip data. It waits for a second byte only if the first one matches.
func (s *stream) compressed() (bool, error) {
	head, err := s.Peek(1)
	if err == nil && head[0] == gzipMagic[0] {
		head, err = s.Peek(len(gzipMagic))
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return false, s.failed(err)
	}
	return string(head) == gzipMagic, nil
}

// failed describes a read error.
func (s *stream) failed(err error) error {
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("%s is truncated: its gzip data ends unexpectedly", s.name)
	}
	return fmt.Errorf("read %s: %w", s.name, err)
}

// ReadAll returns the exact contents, which are not decompressed and may be empty. It fails if there are more than limit bytes.
func (s Source) ReadAll(ctx context.Context, limit int64) ([]byte, error) {
	in, err := s.open(ctx)
	if err != nil {
		return nil, err
	}
	defer in.close()
	data, err := io.ReadAll(io.LimitReader(in, limit+1))
	if err != nil {
		return nil, in.failed(err)
	}
	if int64(len(data)) > limit {
		return nil, fmt.Errorf("%s is larger than the maximum of %s", in.name, text.FormatSize(limit))
	}
	return data, nil
}

// Stream calls read with text that is processed as it arrives, such as a script. Gzip data is decompressed completely first, so that
// no part of a truncated file is processed.
func (s Source) Stream(ctx context.Context, read func(io.Reader)) error {
	in, err := s.open(ctx)
	if err != nil {
		return err
	}
	defer in.close()
	compressed, err := in.compressed()
	if err != nil {
		return err
	}
	if !compressed {
		read(in)
		return nil
	}
	spooled, err := in.spool(true, Text, s)
	if err != nil {
		return err
	}
	defer spooled.Close()
	read(spooled.Reader(ctx))
	return nil
}

// Input is an open file that can be read repeatedly.
type Input struct {
	Name    string // for messages
	Spooled bool   // the contents are not those of the named file: they come from a pipe, or are decompressed or decrypted
	file    interface {
		io.ReaderAt
		io.WriteCloser
	}
	size int64
}

// Open opens a file or pipe of the given format, and decompresses and decrypts it if necessary. It fails if the input is empty or has
// another format. The caller must close the Input.
func (s Source) Open(ctx context.Context, want Kind) (*Input, error) {
	in, err := s.openStored(ctx, want)
	if err != nil {
		return nil, err
	}
	if err := in.decrypt(s.Keys, want); err != nil {
		in.Close()
		return nil, err
	}
	return in, nil
}

// openStored is Open without the decryption, so a temporary copy never holds decrypted data.
func (s Source) openStored(ctx context.Context, want Kind) (*Input, error) {
	if s3url.Is(s.Name) {
		return s.openObject(ctx, want)
	}
	in, err := s.open(ctx)
	if err != nil {
		return nil, err
	}
	compressed, err := in.compressed()
	if err != nil {
		in.close()
		return nil, err
	}
	if compressed || !in.regular {
		defer in.close()
		return in.spool(compressed, want, s)
	}
	if err := in.checkHead(in.Reader, want, false); err != nil {
		in.close()
		return nil, err
	}
	return &Input{Name: in.name, file: in.file, size: in.size}, nil
}

func (s *stream) checkHead(contents *bufio.Reader, want Kind, strict bool) error {
	head, err := contents.Peek(headSize)
	if err != nil && !errors.Is(err, io.EOF) {
		return s.failed(err)
	}
	return checkKind(s.name, head, want, strict)
}

// spool copies the stream to a temporary file. It checks the format first, so that a wrong input does not fill the disk.
func (s *stream) spool(compressed bool, want Kind, source Source) (*Input, error) {
	contents := s.Reader
	if compressed {
		unzipped, err := gzip.NewReader(s.Reader)
		if err != nil {
			return nil, s.failed(err)
		}
		contents = bufio.NewReader(&gzipPrefix{in: unzipped, truncated: source.Truncated})
	}
	if err := s.checkHead(contents, want, true); err != nil {
		return nil, err
	}
	temp, err := os.CreateTemp("", "troupe-input-*")
	if err != nil {
		return nil, s.spoolFailed(err)
	}
	in := &Input{Name: s.name, Spooled: true, file: temp}
	if err = os.Remove(temp.Name()); err == nil {
		err = s.copyTo(in, contents, source.Progress)
	}
	if err != nil {
		in.Close()
		return nil, err
	}
	return in, nil
}

// gzipPrefix turns the unexpected end of gzip data into a normal one, unless truncated is nil or nothing precedes the cut.
type gzipPrefix struct {
	in        io.Reader
	truncated func()
	started   bool
}

func (g *gzipPrefix) Read(p []byte) (int, error) {
	n, err := g.in.Read(p)
	g.started = g.started || n > 0
	// An invalid header follows a complete stream, for example as padding.
	if (errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, gzip.ErrHeader)) && g.truncated != nil && g.started {
		g.truncated()
		g.in, err = io.MultiReader(), io.EOF
	}
	return n, err
}

func (s *stream) copyTo(in *Input, contents io.Reader, progress func(int64)) error {
	for part := make([]byte, 256<<10); ; {
		n, err := contents.Read(part)
		if _, err := in.file.Write(part[:n]); err != nil {
			return s.spoolFailed(err)
		}
		in.size += int64(n)
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return s.failed(err)
		case progress != nil:
			progress(in.size)
		}
	}
}

func (s *stream) spoolFailed(err error) error {
	return fmt.Errorf("copy %s to a temporary file: %w; set TMPDIR to a writable directory with enough free space", s.name, err)
}

// Size returns the number of bytes after decompression and decryption.
func (in *Input) Size() int64 { return in.size }

// Close releases the file, and frees the disk space of a temporary copy. It may be called more than once.
func (in *Input) Close() { _ = in.file.Close() }

// Reader returns an independent reader that is positioned at the start. Its reads fail once ctx is canceled.
func (in *Input) Reader(ctx context.Context) *Reader {
	return &Reader{ctx, io.NewSectionReader(in.file, 0, in.size)}
}

// Reader reads an Input once.
type Reader struct {
	ctx     context.Context
	section *io.SectionReader
}

// Read implements io.Reader.
func (r *Reader) Read(p []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	return r.section.Read(p)
}

// ReadAt implements io.ReaderAt.
func (r *Reader) ReadAt(p []byte, offset int64) (int, error) { return r.section.ReadAt(p, offset) }

// Size returns the size of the Input. It never fails; the signature is the one that the readers of backups and snapshots require.
func (r *Reader) Size() (int64, error) { return r.section.Size(), nil }

// Close implements io.Closer. The Input stays open.
func (r *Reader) Close() error { return nil }
