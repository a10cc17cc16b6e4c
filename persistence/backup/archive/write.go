package archive

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"path"

	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// writeSegment creates or replaces an archived segment with the first size bytes of in. name is its plain name.
func (p Place) writeSegment(in io.Reader, size int64, name string) (err error) {
	_, plainErr := p.FS.Stat(name)
	if bucket.IsURL(name) {
		err = p.upload(io.LimitReader(in, size), size, p.Keys.Name(name))
	} else {
		err = p.copyFile(io.LimitReader(in, size), p.Keys.Name(name))
	}
	if err == nil && p.Keys != nil && plainErr == nil { // the start of the segment was archived without the key
		err = disk.RemoveIfExists(p.FS, name)
	}
	return err
}

// upload copies a file to a bucket and verifies the object by reading it back. It keeps an object that cannot be read, or that still
// appears with another size, because that object has replaced the only copy of earlier transactions.
func (p Place) upload(in io.Reader, size int64, to string) error {
	var sum uint32
	write := func(w io.Writer) (err error) {
		sum, err = transfer(w, in)
		return err
	}
	if err := bucket.Put(p.FS, to, p.Keys.Size(size), func(w io.Writer) error { return p.Keys.Write(w, write) }); err != nil {
		return err
	}
	if err := p.compare(to, sum); err != nil {
		if differs := (differsError{}); errors.As(err, &differs) && differs.size == size {
			disk.Discard(p.FS, nil, to)
		}
		return fmt.Errorf("verify %s: %w", to, err)
	}
	return nil
}

// copyFile makes a durable copy and verifies it by reading it back.
func (p Place) copyFile(in io.Reader, to string) error {
	fsys := p.FS
	if err := disk.MkdirDurable(fsys, path.Dir(to)); err != nil {
		return err
	}
	temp := to + disk.TempSuffix
	out, err := disk.CreateFresh(fsys, temp)
	if err != nil {
		return err
	}
	var sum uint32
	err = p.Keys.Write(&disk.SteadyWriter{File: out}, func(w io.Writer) (err error) {
		sum, err = transfer(w, in)
		return err
	})
	if err == nil {
		err = out.Sync()
	}
	if err = errors.Join(err, out.Close()); err == nil {
		err = p.compare(temp, sum)
	}
	if err == nil {
		err = disk.Publish(fsys, temp, to)
	}
	if err != nil {
		disk.Discard(fsys, nil, temp)
		return fmt.Errorf("copy log file to %s: %w", to, err)
	}
	return nil
}

// transfer copies the data and returns its CRC-32C checksum.
func transfer(to io.Writer, from io.Reader) (uint32, error) {
	sum := crc32.New(disk.Castagnoli)
	_, err := io.CopyBuffer(struct{ io.Writer }{io.MultiWriter(to, sum)}, struct{ io.Reader }{from}, make([]byte, 256<<10))
	return sum.Sum32(), err
}

// differsError means that a copy of this size has the wrong checksum.
type differsError struct{ size int64 }

func (differsError) Error() string { return "the data read back differs from the data written" }

func (p Place) compare(name string, want uint32) error {
	fsys := p.FS
	if p.Keys != nil {
		fsys = p.Keys.FS(fsys)
	}
	f, err := fsys.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	got, err := transfer(io.Discard, f)
	if err == nil && got != want {
		size, sizeErr := f.Size()
		err = cmp.Or(sizeErr, error(differsError{size}))
	}
	return err
}
