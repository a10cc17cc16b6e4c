package backup

import (
	"errors"
	"fmt"
	"io"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/tree"
)

func isEnd(err error) bool { return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) }

const remedy = "use another backup; this one cannot be restored"

func damage(name string, offset int64, what string) error {
	return &disk.DamageError{File: name, Offset: offset, What: what, Remedy: remedy}
}

// Reader reads and verifies the records of a backup. The caller must not trust the records until Next has returned io.EOF.
type Reader struct {
	info     Info
	snapshot *snapshot.Reader
}

// Open opens a backup and checks its header. Open and the Reader's methods report damage as a *disk.DamageError.
func Open(fsys disk.FS, path string) (*Reader, error) {
	f, err := fsys.Open(path)
	if err != nil {
		return nil, fmt.Errorf("open backup %s: %w", path, err)
	}
	return OpenSource(f, path)
}

// OpenSource is like Open for an open file or stream; path identifies it in errors. The reader takes ownership of f, and f is closed if
// OpenSource fails.
func OpenSource(f snapshot.Source, path string) (*Reader, error) {
	info, size, err := ReadHead(f, path)
	if err == nil {
		info.FileBytes, err = f.Size()
	}
	if err != nil {
		_ = f.Close()
		return nil, err
	}
	inner, err := snapshot.OpenBehind(f, path, size, 0)
	if err != nil {
		return nil, withBackupRemedy(err)
	}
	r := &Reader{info: info, snapshot: inner}
	if zxid := inner.Info().Zxid; zxid != uint64(info.Zxid) {
		_ = r.Close()
		return nil, damage(path, size, fmt.Sprintf("the backup header has zxid %v, but its snapshot has zxid %#x", info.Zxid, zxid))
	}
	return r, nil
}

// withBackupRemedy replaces the remedy in a snapshot damage error with the remedy for backups.
func withBackupRemedy(err error) error {
	var d *disk.DamageError
	if errors.As(err, &d) {
		return damage(d.File, d.Offset, d.What)
	}
	return err
}

// Info returns the contents of the header.
func (r *Reader) Info() Info { return r.info }

// Limit bounds the memory for the reader's buffers; see snapshot.Reader.Limit.
func (r *Reader) Limit(reserve func(bytes int64) error) { r.snapshot.Limit(reserve) }

// Directory returns the id of the data directory that the backup's snapshot came from.
func (r *Reader) Directory() messages.DirectoryID {
	return messages.DirectoryID(r.snapshot.Info().DatabaseID)
}

// Progress returns the number of bytes read and the total size.
func (r *Reader) Progress() (done, total int64) { return r.snapshot.Progress() }

// Next returns the next record, for use with tree.DecodeRecord or tree.Loader. The record is valid until the next call. io.EOF means
// that the entire backup was read and is valid. After any other error the caller must discard all records.
func (r *Reader) Next() (kind byte, record []byte, err error) {
	kind, record, err = r.snapshot.Next()
	return kind, record, withBackupRemedy(err)
}

// Step verifies the checksums of about maxBytes of records; see snapshot.Reader.Step.
func (r *Reader) Step(maxBytes int64) (int64, error) {
	n, err := r.snapshot.Step(maxBytes)
	return n, withBackupRemedy(err)
}

// Close releases the file. It may be called more than once.
func (r *Reader) Close() error { return r.snapshot.Close() }

// each passes every record to add and then closes the reader. If progress is not nil, it is called with byte counts.
func (r *Reader) each(path string, progress func(done, total int64), add func(kind byte, record []byte) error) (Info, error) {
	defer r.Close()
	for n := 0; ; n++ {
		kind, record, err := r.Next()
		if errors.Is(err, io.EOF) {
			return r.info, nil
		}
		if err != nil {
			return Info{}, err
		}
		if err := add(kind, record); err != nil {
			at, _ := r.Progress()
			return Info{}, fmt.Errorf("backup %s: invalid record before byte %d: %w", path, at, err)
		}
		if progress != nil && n%progressEvery == 0 {
			progress(r.Progress())
		}
	}
}

// progressEvery is the number of records between two reports of progress.
const progressEvery = 16384

// Verify reads an entire backup. It checks the checksums, decodes every record and compares the counts with the header.
func Verify(fsys disk.FS, path string) (Info, error) {
	in, err := Open(fsys, path)
	if err != nil {
		return Info{}, err
	}
	return in.Verify(path)
}

// Verify reads and checks the entire backup like the function Verify, and closes the reader. Next must not have been called before.
func (r *Reader) Verify(path string) (Info, error) {
	var found Info
	info, err := r.each(path, nil, func(kind byte, record []byte) error {
		decoded, err := tree.DecodeRecord(kind, record)
		switch decoded := decoded.(type) {
		case *tree.SessionRecord:
			found.Sessions++
		case *tree.NodeRecord:
			found.Nodes++
			if decoded.Owner.IsEphemeral() {
				found.Ephemerals++
			}
		}
		return err
	})
	if err != nil {
		return Info{}, err
	}
	found.DataSize = info.DataSize // the size includes full paths, which requires building the tree
	return info, compare(path, info, found)
}

// LoadTree builds the tree from a backup, which verifies the entire file. If progress is not nil, it is called with byte counts.
func LoadTree(fsys disk.FS, path string, progress func(done, total int64)) (*tree.Tree, Info, error) {
	r, err := Open(fsys, path)
	if err != nil {
		return nil, Info{}, err
	}
	return r.Tree(path, progress)
}

// Tree reads the entire backup, builds its tree like LoadTree, and closes the reader. Next must not have been called before.
func (r *Reader) Tree(path string, progress func(done, total int64)) (*tree.Tree, Info, error) {
	loader := tree.NewLoader()
	info, err := r.each(path, progress, loader.Add)
	if err != nil {
		return nil, Info{}, err
	}
	t, err := loader.Finish()
	if err != nil {
		return nil, Info{}, damage(path, 0, err.Error())
	}
	return t, info, compare(path, info, Of(t.Summary(), info.Time, "", ""))
}

// compare returns a damage error if the counts in the header differ from the actual counts.
func compare(path string, head, found Info) error {
	if head.Nodes == found.Nodes && head.Ephemerals == found.Ephemerals && head.Sessions == found.Sessions && head.DataSize == found.DataSize {
		return nil
	}
	return damage(path, 0, fmt.Sprintf(
		"the header lists %d nodes, %d ephemerals, %d sessions and %d bytes, but the backup contains %d, %d, %d and %d",
		head.Nodes, head.Ephemerals, head.Sessions, head.DataSize, found.Nodes, found.Ephemerals, found.Sessions, found.DataSize))
}
