package disk

// Uncached returns a file system whose Open reads from the device instead of the page cache, where the operating system allows that.
func Uncached(fsys FS) FS { return uncachedFS{fsys} }

type uncachedFS struct{ FS }

// evicter is a file that can drop a range of its bytes from the page cache.
type evicter interface {
	File
	evict(off, length int64)
}

// Open implements FS.
func (u uncachedFS) Open(name string) (File, error) {
	f, err := u.FS.Open(name)
	if e, ok := f.(evicter); ok {
		return &uncachedFile{evicter: e}, nil
	}
	return f, err
}

type uncachedFile struct {
	evicter
	pos int64
}

// Read implements File.
func (f *uncachedFile) Read(b []byte) (int, error) {
	f.evict(f.pos, int64(len(b)))
	n, err := f.evicter.Read(b)
	f.pos += int64(n)
	return n, err
}

// ReadAt implements File.
func (f *uncachedFile) ReadAt(b []byte, off int64) (int, error) {
	f.evict(off, int64(len(b)))
	return f.evicter.ReadAt(b, off)
}
