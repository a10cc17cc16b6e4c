package userfile

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/bucket/s3url"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// Policy specifies what happens to an existing file. An empty file, such as one from mktemp, is replaced under every policy.
type Policy int

const (
	// Refuse leaves the file unchanged and fails.
	Refuse Policy = iota
	// Refresh replaces a file of the same kind, unless it is write-protected or Target.Supersedes objects.
	Refresh
	// KeepNumbered is like Refresh, but keeps the previous file as NAME.~1~, NAME.~2~ and so on.
	KeepNumbered
	// Overwrite replaces any regular file. It is for an explicit request by the user.
	Overwrite
)

// Target specifies a file to write.
type Target struct {
	Name     string
	Kind     Kind
	Mode     fs.FileMode // permissions, before the umask is applied
	Existing Policy
	Remedy   string // ends the error about an existing file

	// Supersedes returns the reason why the previous file must not be replaced, or nil. It is called before writing and again after
	// Verify. It may be nil.
	Supersedes func(previous io.Reader) error
	// Verify checks the complete temporary file before it is renamed. It is not called for a pipe or device, and may be nil.
	Verify func(temp string) error
	// Notify receives a message when a file has been replaced. It may be nil.
	Notify func(text string)
}

// IsStdout reports whether name means standard output. A command must not print anything else there if it writes a file to it.
func IsStdout(name string) bool {
	return slices.Contains([]string{"-", "/dev/stdout", "/dev/fd/1", "/proc/self/fd/1"}, name)
}

// IsStream reports whether name is a pipe, a device or an open descriptor, which is written directly and cannot be read back.
func IsStream(name string) bool {
	if IsStdout(name) && name != "-" || name == "/dev/stderr" || strings.HasPrefix(name, "/dev/fd/") ||
		strings.HasPrefix(name, "/proc/self/fd/") {
		return true
	}
	info, err := os.Stat(name)
	return err == nil && info.Mode()&(fs.ModeNamedPipe|fs.ModeCharDevice) != 0
}

// Check returns the error that Write would return about the destination, so that a command can fail before it does long work.
func (t Target) Check() error {
	if IsStream(t.Name) {
		return nil
	}
	if _, err := t.checkExisting(); err != nil {
		return err
	}
	temp, err := t.createTemp()
	if err != nil {
		return err
	}
	return errors.Join(temp.Close(), os.Remove(temp.Name()))
}

// checkExisting returns the size of the file that may be replaced, or -1 if the name is unused.
func (t Target) checkExisting() (size int64, err error) {
	if s3url.Is(t.Name) {
		return 0, errors.New("the output must be a local file, not a URL")
	}
	if t.Kind != Encrypted && strings.HasSuffix(t.Name, encryption.Suffix) {
		return 0, fmt.Errorf("%s ends in .age, but would not be encrypted: specify another name", t.Name)
	}
	info, err := os.Stat(t.Name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		if _, err := os.Lstat(t.Name); err == nil { // a dangling symbolic link
			return 0, nil
		}
		return -1, nil
	case err != nil:
		return 0, err
	case info.IsDir():
		return 0, fmt.Errorf("%s is a directory: specify a file", t.Name)
	case !info.Mode().IsRegular():
		return 0, fmt.Errorf("%s is not a regular file or a pipe: specify another file", t.Name)
	case info.Size() == 0 || t.Existing == Overwrite:
		return info.Size(), nil
	}
	if err := t.checkReplaceable(info); err != nil {
		return 0, fmt.Errorf("%s already exists and %w; %s", t.Name, err, t.Remedy)
	}
	return info.Size(), nil
}

func (t Target) checkReplaceable(info fs.FileInfo) error {
	if t.Existing == Refuse {
		return errors.New("may be the only copy of its contents")
	}
	if info.Mode()&0o200 == 0 {
		return errors.New("is write-protected")
	}
	f, err := os.Open(t.Name)
	if err != nil {
		return fmt.Errorf("cannot be read: %w", err)
	}
	defer func() { _ = f.Close() }()
	head := make([]byte, headSize)
	n, err := f.ReadAt(head, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("cannot be read: %w", err)
	}
	if kind, _ := detect(head[:n]); kind != t.Kind {
		return fmt.Errorf("is %s, not %s", kind, t.Kind)
	}
	if t.Supersedes == nil {
		return nil
	}
	return t.Supersedes(f)
}

// Write calls write to produce the contents. A regular file appears under its name only when it is complete and durable; after a
// failure, an existing file is unchanged and no temporary file remains. A pipe or device is written directly.
func (t Target) Write(ctx context.Context, write func(io.Writer) error) error {
	if IsStream(t.Name) {
		return t.writeStream(ctx, write)
	}
	if _, err := t.checkExisting(); err != nil {
		return err
	}
	temp, err := t.createTemp()
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(temp.Name()) }()
	if err = write(&syncingWriter{file: temp}); err == nil {
		err = temp.Sync()
	}
	if err := errors.Join(err, temp.Close()); err != nil {
		return err
	}
	if t.Verify != nil {
		if err := t.Verify(temp.Name()); err != nil {
			return err
		}
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := t.publish(temp.Name()); err != nil {
		return err
	}
	return syncDir(filepath.Dir(t.Name))
}

func (t Target) writeStream(ctx context.Context, write func(io.Writer) error) error {
	f, err := openFile(ctx, t.Name, os.O_WRONLY|os.O_APPEND) // the descriptor may be a file that the user's shell opened with >>
	if err != nil {
		return err
	}
	stop := context.AfterFunc(ctx, func() { _ = f.Close() }) // interrupts a write to a full pipe
	err = write(f)
	if !stop() {
		return ctx.Err()
	}
	return errors.Join(err, f.Close())
}

func (t Target) createTemp() (*os.File, error) {
	dir, _ := filepath.Split(t.Name)
	f, err := os.OpenFile(dir+".troupe-"+rand.Text()+".tmp", os.O_WRONLY|os.O_CREATE|os.O_EXCL, t.Mode)
	if cause := (*fs.PathError)(nil); errors.As(err, &cause) {
		return nil, fmt.Errorf("create %s: %w", t.Name, cause.Err)
	}
	return f, err
}

// publish gives the temporary file its final name. It repeats the check, because another process may have created the file meanwhile.
func (t Target) publish(temp string) error {
	size, err := t.checkExisting()
	if err != nil {
		return err
	}
	if size < 0 {
		return renameExclusive(temp, t.Name)
	}
	notice := "replaced the existing file " + t.Name
	if size > 0 && t.Existing == KeepNumbered {
		kept, err := keepNumbered(t.Name)
		if err != nil {
			return err
		}
		notice = fmt.Sprintf("kept the previous %s as %s", t.Name, kept)
	}
	if err := os.Rename(temp, t.Name); err != nil {
		return err
	}
	if size > 0 && t.Notify != nil {
		t.Notify(notice)
	}
	return nil
}

func keepNumbered(name string) (string, error) {
	for n := 1; ; n++ {
		kept := fmt.Sprintf("%s.~%d~", name, n)
		if err := renameExclusive(name, kept); !errors.Is(err, fs.ErrExist) {
			return kept, err
		}
	}
}

// renameExclusive renames a file, but fails with fs.ErrExist if the new name is in use.
func renameExclusive(from, to string) error {
	if err := os.Link(from, to); err == nil {
		return os.Remove(from)
	}
	if _, err := os.Lstat(to); err == nil {
		return fmt.Errorf("create %s: %w", to, fs.ErrExist)
	}
	return os.Rename(from, to) // the file system has no hard links
}

// syncDir makes the names in a directory durable. It skips a directory that the user may not read or that does not support syncing.
func syncDir(dir string) error {
	err := disk.OSFS{}.SyncDir(dir)
	if err == nil || errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		return nil
	}
	return fmt.Errorf("sync the directory %s: %w", dir, err)
}

// syncBytes is the number of bytes written between fsyncs. A server's transaction log may be on the same disk, and a large fsync would
// stall it.
const syncBytes = 4 << 20

type syncingWriter struct {
	file     *os.File
	unsynced int
}

// Write implements io.Writer.
func (w *syncingWriter) Write(p []byte) (int, error) {
	n, err := w.file.Write(p)
	if w.unsynced += n; err == nil && w.unsynced >= syncBytes {
		w.unsynced, err = 0, w.file.Sync()
	}
	return n, err
}
