package dump

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path"
	"strings"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/tool/screen"
	"github.com/troupekeeper/troupe/server/tool/userfile"
)

// openStored returns the file system and the name under which a log or snapshot argument is read. A directory or a plain file is read
// in place, because a server may be writing it. A pipe or a gzip file is read from a temporary copy, which done releases. Encrypted log
// segments are decrypted.
func openStored(ctx context.Context, cmd *cobra.Command, name string, kind userfile.Kind) (_ disk.FS, _ string, done func(), err error) {
	var keys *encryption.Keys
	if kind == userfile.Log {
		if keys, err = operate.LoadBackupKeys(cmd); err != nil {
			return nil, "", nil, err
		}
	}
	info, err := os.Stat(name)
	if name != "-" && (err != nil || info.IsDir() || info.Mode().IsRegular() && info.Size() == 0) { // an empty file is damage
		return keys.FS(disk.OSFS{}), name, func() {}, nil
	}
	p := screen.ProgressFor(cmd.ErrOrStderr(), 0)
	defer p.Done()
	source := userfile.Source{
		Name: name, Stdin: cmd.InOrStdin(), Keys: keys, Progress: func(n int64) { p.Show("reading: %s", text.FormatSize(n)) },
	}
	in, err := source.Open(ctx, kind)
	if err != nil {
		return nil, "", nil, err
	}
	if !in.Spooled {
		in.Close()
		return disk.OSFS{}, name, func() {}, nil
	}
	name = strings.TrimSuffix(path.Clean(in.Name), encryption.Suffix)
	if kind == userfile.Log && !strings.HasPrefix(path.Base(name), "log.0") {
		// A segment is read under the name of its first zxid, which is also in its header (persistence/FORMAT.md).
		const firstZxidOffset = 24
		var first [8]byte
		if _, err := in.Reader(ctx).ReadAt(first[:], firstZxidOffset); err != nil {
			in.Close()
			return nil, "", nil, fmt.Errorf("%s is truncated: the segment header is incomplete", in.Name)
		}
		name += " (" + disk.NumberedName("log.", binary.BigEndian.Uint64(first[:])) + ")"
	}
	return &spooledFS{ctx: ctx, name: name, in: in}, name, in.Close, nil
}

// spooledFS is the real file system, except that one name refers to a temporary copy.
type spooledFS struct {
	disk.OSFS
	ctx  context.Context
	name string
	in   *userfile.Input
}

// Open implements disk.FS.
func (s *spooledFS) Open(name string) (disk.File, error) {
	if name != s.name {
		return s.OSFS.Open(name)
	}
	return spooledFile{s.in.Reader(s.ctx)}, nil
}

// Stat implements disk.FS.
func (s *spooledFS) Stat(name string) (disk.FileInfo, error) {
	if name != s.name {
		return s.OSFS.Stat(name)
	}
	return disk.FileInfo{Size: s.in.Size()}, nil
}

// ReadDir implements disk.FS. The copy is unrelated to the other files in its directory, so they are hidden.
func (s *spooledFS) ReadDir(dir string) ([]string, error) {
	if dir != path.Dir(s.name) {
		return s.OSFS.ReadDir(dir)
	}
	return nil, nil
}

// spooledFile is a disk.File that is open for reading only.
type spooledFile struct{ *userfile.Reader }

var errReadOnly = errors.New("the temporary copy is read-only")

// Write implements disk.File.
func (spooledFile) Write([]byte) (int, error) { return 0, errReadOnly }

// WriteAt implements disk.File.
func (spooledFile) WriteAt([]byte, int64) (int, error) { return 0, errReadOnly }

// Sync implements disk.File.
func (spooledFile) Sync() error { return errReadOnly }

// WriteBack implements disk.File.
func (spooledFile) WriteBack(_, _ int64) error { return errReadOnly }

// Truncate implements disk.File.
func (spooledFile) Truncate(int64) error { return errReadOnly }

// Preallocate implements disk.File.
func (spooledFile) Preallocate(_, _ int64) error { return errReadOnly }
