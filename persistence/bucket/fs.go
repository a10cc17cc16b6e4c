package bucket

import (
	"context"
	"crypto/fips140"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/bucket/s3url"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// IsURL reports whether a location is a URL of any scheme instead of a local path.
func IsURL(location string) bool { return s3url.Is(location) }

// Check returns an error unless a location is a local path or a valid s3:// URL.
func Check(location string) error { return s3url.Check(location) }

// Join is path.Join for a directory that may be a URL.
func Join(dir, name string) string {
	if IsURL(dir) {
		return strings.TrimSuffix(dir, "/") + "/" + name
	}
	joined := path.Join(dir, name)
	if IsURL(joined) { // a local directory such as ./s3:/bucket
		return "./" + joined
	}
	return joined
}

// IsDir reports whether a URL names a directory instead of an object: a whole bucket, a prefix that ends with a slash, or a prefix
// that has objects. A name with the suffix of backups is always an object.
func IsDir(ctx context.Context, url string) (bool, error) {
	if err := Check(url); err != nil {
		return false, err
	}
	switch k, _ := keyOf(url); {
	case k.path == "" || strings.HasSuffix(url, "/"):
		return true, nil
	case encryption.IsBackup(url):
		return false, nil
	}
	names, err := Mount(ctx, disk.OSFS{}, url).ReadDir(url)
	return len(names) > 0, err
}

// Mount returns a file system in which s3:// URLs name objects, and all other names are those of local. If the location is a local
// path, or if local is already a result of Mount, it returns local. Mount contacts no server.
//
// The result serves one operation: it caches listings, and is unusable after a failure or once ctx is canceled. It reads, lists and
// removes objects. Put writes them.
func Mount(ctx context.Context, local disk.FS, location string) disk.FS {
	if _, mounted := local.(*mount); mounted || !IsURL(location) {
		return local
	}
	return &mount{FS: local, ctx: ctx, endpoint: currentEndpoint(), failure: Check(location)}
}

// Failure returns the error that has made a result of Mount or MountForReading unusable, or nil. A missing object is not a failure. A
// caller that ignores errors about single files must check Failure before it trusts its result.
func Failure(fsys disk.FS) error {
	if g, ok := fsys.(*guard); ok && g.failure.Load() != nil {
		return *g.failure.Load()
	}
	m, ok := fsys.(*mount)
	if !ok {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.failure
}

// mount is the file system that Mount returns. It is safe for concurrent use.
type mount struct {
	disk.FS
	ctx      context.Context //nolint:containedctx // the methods of disk.FS take no context
	endpoint *endpoint

	mu        sync.Mutex
	failure   error
	responded bool                     // the store has answered a request
	listings  map[key]map[string]entry // by directory and name
}

// key is the name of an object or, with a prefix as its path, of a directory.
type key struct{ bucket, path string }

func keyOf(name string) (k key, ok bool) {
	k.bucket, k.path, ok = s3url.Split(name)
	return k, ok
}

// String returns the URL.
func (k key) String() string { return strings.TrimSuffix(s3url.Scheme+k.bucket+"/"+k.path, "/") }

// prefix returns the start of all keys in the directory k.
func (k key) prefix() string {
	if k.path == "" {
		return ""
	}
	return k.path + "/"
}

// entry is an object or a common prefix in a listing.
type entry struct {
	disk.FileInfo
	etag string
}

// option changes the client's settings for one request.
type option = func(*s3.Options)

// do runs a request. An error makes the mount fail, unless it is one of the tolerated ones.
func (m *mount) do(operation string, k key, request func(*s3.Client, option) error, tolerated ...error) (err error) {
	if fips140.Enforced() { // MD5 is only a checksum here, and the library's SHA-1 only names a cache file; TLS stays restricted
		fips140.WithoutEnforcement(func() { err = m.do(operation, k, request, tolerated...) })
		return err
	}
	m.mu.Lock()
	failure, responded := m.failure, m.responded
	m.mu.Unlock()
	if failure != nil {
		return failure
	}
	client, err := m.endpoint.connect(m.ctx)
	if err == nil {
		err = request(client, func(o *s3.Options) {
			if !responded {
				o.Retryer = noRetryAfterTimeout{o.Retryer}
			}
		})
	}
	if slices.Contains(pathStyleRefusals, errorCode(err)) && client.Options().UsePathStyle {
		m.endpoint.virtualHosted.Store(true)
		m.endpoint.reset()
		return m.do(operation, k, request, tolerated...)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if err == nil {
		m.responded = true
		return nil
	}
	e := describe(operation, k.String(), err)
	if slices.Contains(tolerated, e.kind) {
		return e
	}
	if errors.Is(e, fs.ErrNotExist) { // callers would take a missing bucket or a wrong endpoint for an empty directory
		e.kind = nil
	}
	if m.failure = e; m.ctx.Err() != nil {
		e.kind = m.ctx.Err()
	} else {
		m.endpoint.reset()
	}
	return e
}

// ReadDir implements disk.FS. A prefix without objects is an empty directory.
func (m *mount) ReadDir(dir string) ([]string, error) {
	k, ok := keyOf(dir)
	if !ok {
		return m.FS.ReadDir(dir)
	}
	m.mu.Lock()
	entries, listed := m.listings[k]
	m.mu.Unlock()
	if !listed {
		var err error
		if entries, err = m.list(k); err != nil {
			return nil, err
		}
		m.mu.Lock()
		if m.listings == nil {
			m.listings = map[key]map[string]entry{}
		}
		m.listings[k] = entries
		m.mu.Unlock()
	}
	return slices.Sorted(maps.Keys(entries)), nil
}

// list reads all pages of a listing.
func (m *mount) list(dir key) (map[string]entry, error) {
	entries := map[string]entry{}
	add := func(full string, e entry) {
		name, inside := strings.CutPrefix(full, dir.prefix())
		if inside && name != "." && fs.ValidPath(name) && !strings.Contains(name, "/") {
			entries[name] = e
		}
	}
	in := &s3.ListObjectsV2Input{Bucket: &dir.bucket, Prefix: new(dir.prefix()), Delimiter: new("/")}
	for more := true; more; {
		var page *s3.ListObjectsV2Output
		err := m.do("list", dir, func(c *s3.Client, o option) (err error) {
			if page, err = c.ListObjectsV2(m.ctx, in, o, requireListing); err != nil {
				return err
			}
			next := aws.ToString(page.NextContinuationToken)
			if more = aws.ToBool(page.IsTruncated); more && (next == "" || next == aws.ToString(in.ContinuationToken)) {
				return errors.New("the store returned a truncated listing without a new continuation token")
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		for _, p := range page.CommonPrefixes {
			add(strings.TrimSuffix(aws.ToString(p.Prefix), "/"), entry{FileInfo: disk.FileInfo{IsDir: true}})
		}
		for _, o := range page.Contents {
			add(aws.ToString(o.Key), entry{disk.FileInfo{Size: aws.ToInt64(o.Size), ModTime: aws.ToTime(o.LastModified)}, aws.ToString(o.ETag)})
		}
		in.ContinuationToken = page.NextContinuationToken
	}
	return entries, nil
}

// missing reports whether a listing proves that an object does not exist. Some stores and policies answer a read of it with status 403.
func (m *mount) missing(c *s3.Client, k key, o option) bool {
	page, err := c.ListObjectsV2(m.ctx, &s3.ListObjectsV2Input{Bucket: &k.bucket, Prefix: &k.path, Delimiter: new("/")}, o, requireListing)
	return err == nil && !aws.ToBool(page.IsTruncated) &&
		!slices.ContainsFunc(page.Contents, func(found types.Object) bool { return aws.ToString(found.Key) == k.path })
}

func (k key) parent() (dir key, name string) {
	prefix, name := path.Split(k.path)
	return key{k.bucket, strings.TrimSuffix(prefix, "/")}, name
}

// lookUp returns the entry for a key from a cached listing. listed is false if the key's directory has not been listed.
func (m *mount) lookUp(k key) (e entry, listed bool, err error) {
	dir, name := k.parent()
	m.mu.Lock()
	defer m.mu.Unlock()
	entries, listed := m.listings[dir]
	e, found := entries[name]
	if listed && !found {
		err = fmt.Errorf("open %v: %w", k, fs.ErrNotExist)
	}
	return e, listed, err
}

// changed drops the cached listings that a write to a key makes stale.
func (m *mount) changed(k key) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for k.path != "" {
		k, _ = k.parent()
		delete(m.listings, k)
	}
}

// Stat implements disk.FS. It lists the parent directory.
func (m *mount) Stat(name string) (disk.FileInfo, error) {
	k, ok := keyOf(name)
	if !ok {
		return m.FS.Stat(name)
	}
	e, listed, err := m.lookUp(k)
	if !listed {
		dir, _ := k.parent()
		if _, err = m.ReadDir(dir.String()); err == nil {
			e, _, err = m.lookUp(k)
		}
	}
	return e.FileInfo, err
}

// Remove implements disk.FS. It is no error if the object does not exist.
func (m *mount) Remove(name string) error {
	k, ok := keyOf(name)
	if !ok {
		return m.FS.Remove(name)
	}
	err := m.do("delete", k, func(c *s3.Client, o option) error {
		_, err := c.DeleteObject(m.ctx, &s3.DeleteObjectInput{Bucket: &k.bucket, Key: &k.path}, o)
		return err
	}, fs.ErrNotExist, fs.ErrPermission)
	dir, base := k.parent()
	m.mu.Lock()
	if entries, listed := m.listings[dir]; listed && err == nil && !entries[base].IsDir { // the next removal then needs no new listing
		m.listings[dir] = maps.Clone(entries)
		delete(m.listings[dir], base)
		k = dir
	}
	m.mu.Unlock()
	m.changed(k)
	return err
}

// Create implements disk.FS. It refuses a URL, which would otherwise become a local path.
func (m *mount) Create(name string) (disk.File, error) {
	if IsURL(name) {
		return nil, fmt.Errorf("create %s: %w", name, errors.ErrUnsupported)
	}
	return m.FS.Create(name)
}

// MkdirAll implements disk.FS. A bucket needs no directories.
func (m *mount) MkdirAll(dir string) error {
	if IsURL(dir) {
		return nil
	}
	return m.FS.MkdirAll(dir)
}
