package encryption

import (
	"errors"
	"io"
	"sync"

	"github.com/troupekeeper/troupe/persistence/disk"
)

const (
	// headBytes covers a segment's header and the header of its first transaction.
	headBytes = 256
	// maxHeads limits the number of entries in a headCache.
	maxHeads = 50_000
	// readAttempts is how often a segment is opened for one read.
	readAttempts = 3
)

// head is what every scan of a log needs to know about a segment. Reading it takes a key exchange and, in a bucket, three requests.
type head struct {
	stored disk.FileInfo // identifies the version of the file
	size   int64         // of the contents
	start  []byte        // of the contents
	err    error         // nil, or a match of ErrKey
}

// headCache holds the heads of segments by their names. The zero value is empty.
type headCache struct {
	mu    sync.Mutex
	heads map[string]head
}

func (c *headCache) get(name string, stored disk.FileInfo) (head, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	h, ok := c.heads[name]
	return h, ok && h.stored == stored
}

func (c *headCache) put(name string, h head) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.heads == nil || len(c.heads) >= maxHeads {
		c.heads = map[string]head{}
	}
	c.heads[name] = h
}

// segment is an encrypted log segment. It is decrypted only when a read goes beyond its head.
//
// A leader replaces the copy of an unfinished segment with longer ones, and the reads of a replaced file fail in a bucket and on some
// shares. Every later copy starts with the earlier ones, so a segment then continues in the new file and keeps its size.
type segment struct {
	disk.File // the stored file; nil until it is opened
	head
	fs   *decryptingFS
	name string // of the stored file

	mu    sync.Mutex
	plain *io.SectionReader // nil until it is needed
}

// readHead sets s.head for a version of the stored file.
func (s *segment) readHead(stored disk.FileInfo) error {
	if s.fs.keys == nil {
		return errNoKey(s.name)
	}
	cache := &s.fs.keys.ring.Load().heads
	h, ok := cache.get(s.name, stored)
	if !ok {
		start := make([]byte, headBytes)
		n, err := s.ReadAt(start, 0)
		switch {
		case errors.Is(err, ErrKey):
			h = head{stored: stored, err: err}
		case err == nil || errors.Is(err, io.EOF):
			h = head{stored: stored, size: s.plain.Size(), start: start[:n]}
		default:
			return err
		}
		cache.put(s.name, h)
	}
	s.head = h
	return h.err
}

// ReadAt implements io.ReaderAt for the contents.
func (s *segment) ReadAt(b []byte, offset int64) (n int, err error) {
	if offset+int64(len(b)) <= int64(len(s.start)) {
		return copy(b, s.start[offset:]), nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for range readAttempts {
		if s.plain == nil {
			_ = s.Close()
			s.File, s.plain, err = s.fs.decrypt(s.name)
		}
		if s.plain != nil {
			n, err = s.plain.ReadAt(b, offset)
		}
		if err == nil || errors.Is(err, io.EOF) || errors.Is(err, ErrKey) || errors.Is(err, disk.ErrDamaged) {
			break
		}
		s.plain = nil
	}
	return n, err
}

// Close implements io.Closer.
func (s *segment) Close() error {
	if s.File == nil {
		return nil
	}
	return s.File.Close()
}
