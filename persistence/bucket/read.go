package bucket

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// An object is read in blocks, one request each. The blocks double in size, so that reading a header is cheap and reading a whole
// object takes few requests.
const (
	minBlock = 64 << 10
	maxBlock = 8 << 20
	// blockAttempts is how often a block is requested if the response breaks off. The library retries only until the body starts.
	blockAttempts = 3
)

// Open implements disk.FS. The file is read-only, and its reads fail if the object is replaced. The exception is a log segment
// that is replaced by a longer copy: the file then keeps its size.
func (m *mount) Open(name string) (disk.File, error) {
	k, ok := keyOf(name)
	if !ok {
		return m.FS.Open(name)
	}
	e, listed, err := m.lookUp(k)
	o := &object{m: m, key: k, size: e.Size, listedETag: e.etag}
	switch {
	case err != nil:
	case k.path == "" || e.IsDir:
		err = fmt.Errorf("%v is not an object: %w", k, fs.ErrNotExist)
	case !listed || o.mayBeReplaced():
		o.size = -1
		if err = o.fetch(0, 0); o.size != e.Size {
			o.listedETag = ""
		}
	}
	if err != nil {
		return nil, err
	}
	return o, nil
}

// object is an object that is open for reading. ReadAt is safe for concurrent use.
type object struct {
	m          *mount
	key        key
	size       int64  // -1 until the first response, unless it is known from a listing
	listedETag string // "" if the object was not listed
	position   int64  // of Read

	mu    sync.Mutex
	etag  string // of the first response; some stores format it differently in listings
	block []byte
	start int64 // the offset of block
}

// mayBeReplaced reports whether the size from the listing must not be used. A server rewrites small objects, such as the label of its log,
// while others read them. They take one request in any case, unless they are cached.
func (o *object) mayBeReplaced() bool {
	_, cached := o.m.endpoint.cachedHead(head{o.key.String(), o.listedETag, int(o.size)})
	return !cached && o.size <= minBlock && !isSegment(o.key) && !encryption.IsBackup(o.key.path) && !isEncrypted(o.key)
}

// Read implements io.Reader.
func (o *object) Read(b []byte) (int, error) {
	n, err := o.ReadAt(b, o.position)
	if o.position += int64(n); n > 0 && errors.Is(err, io.EOF) {
		err = nil
	}
	return n, err
}

// ReadAt implements io.ReaderAt.
func (o *object) ReadAt(b []byte, offset int64) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if offset != 0 || len(b) > maxHeadBytes || int64(len(b)) > o.size || o.listedETag == "" {
		return o.readAt(b, offset)
	}
	h := head{o.key.String(), o.listedETag, len(b)}
	if data, ok := o.m.endpoint.cachedHead(h); ok {
		return copy(b, data), nil
	}
	n, err := o.readAt(b, 0)
	if err == nil {
		o.m.endpoint.cacheHead(h, bytes.Clone(b))
	}
	return n, err
}

func (o *object) readAt(b []byte, offset int64) (n int, err error) {
	for n < len(b) {
		at := offset + int64(n)
		if at >= o.size {
			return n, io.EOF
		}
		if at < o.start || at >= o.start+int64(len(o.block)) {
			if err := o.fetch(at, len(b)-n); err != nil {
				return n, err
			}
		}
		n += copy(b[n:], o.block[at-o.start:])
	}
	return n, nil
}

// fetch replaces the block with one that starts at offset and, if possible, has the wanted number of bytes.
func (o *object) fetch(offset int64, wanted int) error {
	length := int64(min(max(minBlock, 2*len(o.block), wanted), maxBlock))
	if 0 < wanted && offset+int64(wanted) <= 2*maxHeadBytes && o.size > minBlock {
		length = 2 * maxHeadBytes // a scan needs only the headers
	}
	tolerated := []error{fs.ErrNotExist}
	if encryption.IsBackup(o.key.path) { // like a file without read permission, it must not make the other backups unusable
		tolerated = append(tolerated, fs.ErrPermission)
	}
	if isEncrypted(o.key) { // a longer copy of an encrypted segment has other bytes, so its reader must open it again
		tolerated = append(tolerated, errReplaced)
	}
	err := o.m.do("read", o.key, func(c *s3.Client, opt option) error {
		for attempt := 1; ; attempt++ {
			o.block = o.block[:0]
			out, err := c.GetObject(o.m.ctx, &s3.GetObjectInput{
				Bucket: &o.key.bucket, Key: &o.key.path, Range: new(fmt.Sprintf("bytes=%d-%d", offset, offset+length-1)),
			}, opt)
			if o.size < 0 && err != nil && errorCode(err) == "InvalidRange" {
				o.size = 0
				return nil
			}
			if isForbidden(err) && o.m.missing(c, o.key, opt) {
				return &types.NoSuchKey{Message: new("the object does not exist")}
			}
			if err != nil {
				return err
			}
			err = o.receive(out, offset, length)
			_ = out.Body.Close()
			if err == nil || attempt == blockAttempts || errors.Is(err, errReplaced) {
				return err
			}
		}
	}, tolerated...)
	if errors.Is(err, errReplaced) {
		o.m.changed(o.key)
	}
	return err
}

func isEncrypted(k key) bool { return strings.HasSuffix(k.path, encryption.Suffix) }

var errReplaced = errors.New("the object was replaced while it was being read")

// isSegment reports whether a key has the name of a log segment. Every later copy of a segment starts with the earlier ones.
func isSegment(k key) bool {
	_, name := k.parent()
	_, ok := disk.ParseNumberedName("log.", name)
	return ok
}

// receive reads a block from a response.
func (o *object) receive(out *s3.GetObjectOutput, offset, length int64) error {
	first, last, size := int64(0), int64(0), aws.ToInt64(out.ContentLength) // a store may ignore the range
	if text := aws.ToString(out.ContentRange); text != "" {
		if _, err := fmt.Sscanf(text, "bytes %d-%d/%d", &first, &last, &size); err != nil || first > offset {
			return fmt.Errorf("unexpected Content-Range %q", text)
		}
	} else if out.ContentLength == nil {
		return errors.New("the response has neither Content-Range nor Content-Length")
	}
	grown := o.size >= 0 && size > o.size && isSegment(o.key)
	if !grown && (o.size >= 0 && size != o.size || o.etag != "" && aws.ToString(out.ETag) != o.etag) {
		return errReplaced
	}
	if o.etag = aws.ToString(out.ETag); o.size < 0 {
		o.size = size
	}
	length = max(min(length, o.size-offset), 0)
	if int64(cap(o.block)) < length {
		o.block = make([]byte, 0, length)
	}
	_, err := io.CopyN(io.Discard, out.Body, offset-first)
	if err == nil {
		_, err = io.ReadFull(out.Body, o.block[:length])
	}
	if err != nil {
		return fmt.Errorf("the response was interrupted: %w", err)
	}
	o.block, o.start = o.block[:length], offset
	return nil
}

// Size implements disk.File.
func (o *object) Size() (int64, error) { return o.size, nil }

// Close implements io.Closer. No connection is held between reads.
func (*object) Close() error { return nil }

// Write implements disk.File.
func (*object) Write([]byte) (int, error) { return 0, errors.ErrUnsupported }

// WriteAt implements disk.File.
func (*object) WriteAt([]byte, int64) (int, error) { return 0, errors.ErrUnsupported }

// Sync implements disk.File.
func (*object) Sync() error { return errors.ErrUnsupported }

// WriteBack implements disk.File.
func (*object) WriteBack(_, _ int64) error { return errors.ErrUnsupported }

// Truncate implements disk.File.
func (*object) Truncate(int64) error { return errors.ErrUnsupported }

// Preallocate implements disk.File.
func (*object) Preallocate(_, _ int64) error { return errors.ErrUnsupported }
