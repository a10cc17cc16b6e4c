package bucket

import (
	"bytes"
	"context"
	"crypto/fips140"
	"crypto/md5" //nolint:gosec // S3 defines Content-MD5, which only detects transmission errors
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/disk"
)

const (
	// partBytes is the size of the parts of an upload, unless it would then have more than maxParts, which is S3's limit.
	partBytes = 8 << 20
	maxParts  = 10_000
	// cleanupTimeout limits a request that removes the remains of a failed upload. If the caller is stopping, exitTimeout applies.
	cleanupTimeout = 5 * time.Second
	exitTimeout    = time.Second
	// maxAbandoned limits the number of uploads that are remembered in order to abort them later.
	maxAbandoned = 1000
)

// Put uploads an object of the given size to a URL. fsys must be a result of Mount. The object appears, or replaces an existing one,
// only if write has written exactly that many bytes and has returned nil.
func Put(fsys disk.FS, url string, size int64, write func(io.Writer) error) error {
	m, mounted := fsys.(*mount)
	k, ok := keyOf(url)
	if !mounted || !ok || k.path == "" || size < 0 {
		return fmt.Errorf("upload %s: expected the URL of an object, and its size", url)
	}
	defer m.changed(k)
	u := &upload{m: m, multipart: multipart{key: k}, size: size, part: make([]byte, 0, min(size, max(partBytes, size/maxParts+1)))}
	defer u.abort()
	if err := write(u); err != nil {
		if failure := Failure(m); failure != nil {
			return failure // write may have described it as a read error
		}
		return err
	}
	return u.commit()
}

// SaveBackup uploads a backup of the given size. It verifies the stream before the object appears, and then reads the object back.
// accept may be nil; it can reject the backup by its header. fsys may wrap a result of Mount, if it has a method Unwrap that returns it.
// If the upload succeeds but the store refuses or fails the read, the object is kept, and the error comes with an Info that has only
// FileBytes. An object that is read back with other contents is deleted.
//
// The object is encrypted unless keys is nil. The URL must then end in encryption.Suffix, and fsys must read through keys.FS.
func SaveBackup(
	fsys disk.FS, keys *encryption.Keys, url string, stream io.Reader, size int64, accept func(backup.Info) error,
) (backup.Info, error) {
	target := fsys
	for {
		wrapper, ok := target.(interface{ Unwrap() disk.FS })
		if !ok {
			break
		}
		target = wrapper.Unwrap()
	}
	write := func(w io.Writer) error {
		r, err := backup.OpenSource(sized{io.NopCloser(io.TeeReader(stream, w)), size}, url)
		if err != nil {
			return err
		}
		defer r.Close()
		if accept != nil {
			err = accept(r.Info())
		}
		if err == nil {
			_, err = r.Verify(url)
		}
		return err
	}
	if err := Put(target, url, keys.Size(size), func(w io.Writer) error { return keys.Write(w, write) }); err != nil {
		return backup.Info{}, err
	}
	info, err := backup.Verify(fsys, url)
	switch {
	case err == nil:
		return info, nil
	case Failure(target) != nil || errors.Is(err, fs.ErrPermission): // the object was verified on its way, and may have replaced another
		return backup.Info{FileBytes: size}, fmt.Errorf("read the uploaded backup back: %w", err)
	}
	disk.Discard(fsys, nil, url)
	return backup.Info{}, fmt.Errorf("read the uploaded backup back: %w; it was discarded, and any earlier object of that name is lost", err)
}

// sized is a stream whose size is known.
type sized struct {
	io.ReadCloser
	size int64
}

// Size implements snapshot.Source.
func (s sized) Size() (int64, error) { return s.size, nil }

// multipart identifies a multipart upload.
type multipart struct {
	key key
	id  string
}

// upload writes one object. An object that fits into one part is sent with a single request.
type upload struct {
	m             *mount
	multipart     // id is "" before the first part and after the commit
	size, written int64
	part          []byte
	parts         []types.CompletedPart
}

// Write implements io.Writer.
func (u *upload) Write(b []byte) (n int, err error) {
	if u.written += int64(len(b)); u.written > u.size {
		return 0, fmt.Errorf("upload %v: the data is longer than the expected %d bytes", u.key, u.size)
	}
	for n < len(b) {
		if len(u.part) == cap(u.part) {
			if err := u.sendPart(); err != nil {
				return n, err
			}
		}
		fits := min(len(b)-n, cap(u.part)-len(u.part))
		u.part, n = append(u.part, b[n:n+fits]...), n+fits
	}
	return n, nil
}

func contentMD5(data []byte) *string {
	sum := md5.Sum(data) //nolint:gosec // see the import
	return new(base64.StdEncoding.EncodeToString(sum[:]))
}

func (u *upload) sendPart() error {
	return u.m.do("upload", u.key, func(c *s3.Client, o option) error {
		if u.id == "" {
			out, err := c.CreateMultipartUpload(u.m.ctx, &s3.CreateMultipartUploadInput{Bucket: &u.key.bucket, Key: &u.key.path}, o)
			if err != nil {
				return err
			}
			u.id = aws.ToString(out.UploadId)
		}
		number := new(int32(len(u.parts) + 1)) //nolint:gosec // at most maxParts
		out, err := c.UploadPart(u.m.ctx, &s3.UploadPartInput{
			Bucket: &u.key.bucket, Key: &u.key.path, UploadId: &u.id, PartNumber: number,
			Body: bytes.NewReader(u.part), ContentMD5: contentMD5(u.part),
		}, o)
		if err == nil {
			u.parts, u.part = append(u.parts, types.CompletedPart{ETag: out.ETag, PartNumber: number}), u.part[:0]
		}
		return err
	})
}

func (u *upload) commit() error {
	if u.written != u.size {
		return fmt.Errorf("upload %v: the data has %d bytes instead of %d", u.key, u.written, u.size)
	}
	if u.id == "" {
		return u.m.do("upload", u.key, func(c *s3.Client, o option) error {
			_, err := c.PutObject(u.m.ctx, &s3.PutObjectInput{
				Bucket: &u.key.bucket, Key: &u.key.path, Body: bytes.NewReader(u.part), ContentMD5: contentMD5(u.part),
			}, o)
			return err
		})
	}
	if err := u.sendPart(); err != nil {
		return err
	}
	return u.m.do("upload", u.key, func(c *s3.Client, o option) error {
		_, err := c.CompleteMultipartUpload(u.m.ctx, &s3.CompleteMultipartUploadInput{
			Bucket: &u.key.bucket, Key: &u.key.path, UploadId: &u.id, MultipartUpload: &types.CompletedMultipartUpload{Parts: u.parts},
		}, o)
		if err == nil {
			u.id = ""
		}
		return err
	})
}

// abort discards the parts of an unfinished upload, even if the context is canceled or the mount has failed.
func (u *upload) abort() {
	if u.id == "" {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(u.m.ctx), cleanupTimeout)
	defer cancel()
	defer context.AfterFunc(u.m.ctx, func() { time.AfterFunc(exitTimeout, cancel) })()
	fips140.WithoutEnforcement(func() { u.m.endpoint.abort(ctx, u.multipart) }) // see mount.do
}

// abort aborts an upload. If the store does not respond, the upload is remembered for AbortUploads.
func (e *endpoint) abort(ctx context.Context, u multipart) {
	c, err := e.connect(ctx)
	if err == nil {
		_, err = c.AbortMultipartUpload(ctx, &s3.AbortMultipartUploadInput{Bucket: &u.key.bucket, Key: &u.key.path, UploadId: &u.id})
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if err != nil && errorCode(err) != "NoSuchUpload" && len(e.abandoned) < maxAbandoned {
		e.abandoned = append(e.abandoned, u)
	}
}

// AbortUploads aborts the multipart uploads that an outage or a crash has left unfinished, because their parts are stored and billed
// although no listing of objects shows them. These are the uploads that this process could not abort, and those below dir whose URL own
// accepts. Errors are ignored: not every store and policy allows listing uploads. For a local directory, AbortUploads does nothing.
func AbortUploads(fsys disk.FS, dir string, own func(url string) bool) {
	m, mounted := fsys.(*mount)
	k, ok := keyOf(dir)
	if !mounted || !ok || Failure(m) != nil {
		return
	}
	ctx, cancel := context.WithTimeout(m.ctx, stallTimeout)
	defer cancel()
	c, err := m.endpoint.connect(ctx)
	if err != nil {
		return
	}
	m.endpoint.mu.Lock()
	abandoned := m.endpoint.abandoned
	m.endpoint.abandoned = nil
	m.endpoint.mu.Unlock()
	for _, u := range abandoned {
		m.endpoint.abort(ctx, u)
	}
	out, err := c.ListMultipartUploads(ctx, &s3.ListMultipartUploadsInput{Bucket: &k.bucket, Prefix: new(k.prefix())})
	if err != nil {
		return
	}
	for _, u := range out.Uploads {
		if found := (key{k.bucket, aws.ToString(u.Key)}); strings.HasPrefix(found.path, k.prefix()) && own(found.String()) {
			m.endpoint.abort(ctx, multipart{found, aws.ToString(u.UploadId)})
		}
	}
}

// WriteFile creates or replaces a small file or object atomically and durably. It creates the directory of a file.
func WriteFile(fsys disk.FS, dir, name string, data []byte) error {
	if IsURL(dir) {
		return Put(fsys, Join(dir, name), int64(len(data)), func(w io.Writer) error {
			_, err := w.Write(data)
			return err
		})
	}
	if err := disk.MkdirDurable(fsys, dir); err != nil {
		return err
	}
	return disk.WriteFileAtomic(fsys, Join(dir, name), data)
}
