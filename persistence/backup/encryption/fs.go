package encryption

import (
	"errors"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/persistence/disk"
)

// FS returns a file system that decrypts what it reads, in a directory with any mix of plain and encrypted files.
//
// Open decrypts a file whose name ends in Suffix, and the temporary file for such a name. An encrypted log segment appears under its plain
// name and with its plain size, because the readers of a log find segments by name. If both forms of a segment exist, one is the start of
// the other, so the longer one appears. Writes are not encrypted.
func (k *Keys) FS(stored disk.FS) disk.FS {
	if _, decrypts := stored.(*decryptingFS); decrypts && k == nil {
		return stored
	}
	return &decryptingFS{stored, k}
}

type decryptingFS struct {
	disk.FS
	keys *Keys
}

func isSegment(name string) bool {
	_, ok := disk.ParseNumberedName("log.", path.Base(name))
	return ok
}

// Unwrap returns the file system of the stored files.
func (d *decryptingFS) Unwrap() disk.FS { return d.FS }

// ReadDir implements disk.FS.
func (d *decryptingFS) ReadDir(dir string) ([]string, error) {
	names, err := d.FS.ReadDir(dir)
	for i, name := range names {
		if plain, encrypted := strings.CutSuffix(name, Suffix); encrypted && isSegment(plain) {
			names[i] = plain
		}
	}
	slices.Sort(names)
	return slices.Compact(names), err
}

// Open implements disk.FS.
func (d *decryptingFS) Open(name string) (disk.File, error) {
	if strings.HasSuffix(strings.TrimSuffix(name, disk.TempSuffix), Suffix) {
		f, plain, err := d.decrypt(name)
		if err != nil {
			return nil, err
		}
		return file{f, plain}, nil
	}
	s, err := d.encryptedSegment(name)
	if errors.Is(err, errPlain) {
		return d.FS.Open(name)
	}
	if err != nil {
		return nil, err
	}
	if s.File == nil {
		if s.File, err = d.FS.Open(s.name); err != nil {
			return nil, err
		}
	}
	return file{s, io.NewSectionReader(s, 0, s.size)}, nil
}

// Stat implements disk.FS.
func (d *decryptingFS) Stat(name string) (disk.FileInfo, error) {
	s, err := d.encryptedSegment(name)
	if errors.Is(err, errPlain) {
		return d.FS.Stat(name)
	}
	if err != nil {
		return disk.FileInfo{}, err
	}
	return disk.FileInfo{Size: s.size, ModTime: s.stored.ModTime}, s.Close()
}

// Remove implements disk.FS. It removes both forms of a segment.
func (d *decryptingFS) Remove(name string) error {
	stored, err := d.statEncrypted(name)
	if err != nil {
		return d.FS.Remove(name)
	}
	s := &segment{fs: d, name: name + Suffix}
	err = s.readHead(stored)
	_ = s.Close()
	if errors.Is(err, ErrKey) {
		err = nil
	} else if err == nil || errors.Is(err, disk.ErrDamaged) {
		err = d.FS.Remove(s.name)
	}
	if _, plainErr := d.FS.Stat(name); plainErr == nil {
		err = errors.Join(err, d.FS.Remove(name))
	}
	return err
}

// errPlain means that a name does not stand for an encrypted segment.
var errPlain = errors.New("not an encrypted segment")

// statEncrypted describes the encrypted form of a segment.
func (d *decryptingFS) statEncrypted(name string) (disk.FileInfo, error) {
	if !isSegment(name) {
		return disk.FileInfo{}, errPlain
	}
	stored, err := d.FS.Stat(name + Suffix)
	if errors.Is(err, fs.ErrNotExist) {
		err = errPlain
	}
	return stored, err
}

// encryptedSegment returns the encrypted segment that appears under a name.
func (d *decryptingFS) encryptedSegment(name string) (*segment, error) {
	stored, err := d.statEncrypted(name)
	if err != nil {
		return nil, err
	}
	s := &segment{fs: d, name: name + Suffix}
	size := stored.Size // an upper bound
	if err = s.readHead(stored); err == nil {
		size = s.size
	}
	if plain, plainErr := d.FS.Stat(name); plainErr == nil && plain.Size > size {
		err = errPlain
	}
	if err != nil {
		_ = s.Close()
		return nil, err
	}
	return s, nil
}

// decrypt opens an encrypted file.
func (d *decryptingFS) decrypt(name string) (disk.File, *io.SectionReader, error) {
	f, err := d.FS.Open(name)
	if err != nil {
		return nil, nil, err
	}
	var plain *io.SectionReader
	size, err := f.Size()
	if err == nil {
		plain, err = d.keys.Decrypt(name, f, size)
	}
	if err != nil {
		_ = f.Close()
		return nil, nil, err
	}
	return f, plain, nil
}

// file is a stored file that is open for reading, and whose reads return the plain contents.
type file struct {
	disk.File
	plain *io.SectionReader
}

// Read implements io.Reader.
func (f file) Read(b []byte) (int, error) { return f.plain.Read(b) }

// ReadAt implements io.ReaderAt.
func (f file) ReadAt(b []byte, offset int64) (int, error) { return f.plain.ReadAt(b, offset) }

// Size implements disk.File.
func (f file) Size() (int64, error) { return f.plain.Size(), nil }
