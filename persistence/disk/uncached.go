package disk

// Uncached returns a file system whose Open reads from the device instead of the page cache, where the operating system allows that.
func Uncached(fsys FS) FS { return uncachedFS{fsys} }

type uncachedFS struct{ FS }

// Open implements FS.
func (u uncachedFS) Open(name string) (File, error) {
	f, err := u.FS.Open(name)
	if d, ok := f.(interface{ direct() File }); ok {
		return d.direct(), nil
	}
	return f, err
}
