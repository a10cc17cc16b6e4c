package backup

import (
	"errors"
	"fmt"
	"io"
	"path"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// syncBytes is the number of bytes written between fsyncs. A server's transaction log may be on the same disk, and a large fsync would
// stall it.
const syncBytes = 4 << 20

// Save writes a stream produced by CopySnapshot, on this machine or another, to a backup file. If Save succeeds, the file is durable
// and has been verified. If it fails, an existing file with that name is unchanged and no temporary file remains. If progress is not
// nil, it is called with the number of bytes written.
func Save(fsys disk.FS, name string, stream io.Reader, progress func(bytes int64)) (Info, error) {
	return SaveVia(fsys, name+disk.TempSuffix, name, stream, progress)
}

// SaveVia is like Save, with a given name for the temporary file in the same directory.
func SaveVia(fsys disk.FS, temp, name string, stream io.Reader, progress func(bytes int64)) (Info, error) {
	f, err := disk.CreateFresh(fsys, temp)
	if err != nil {
		return Info{}, err
	}
	if err := fill(f, temp, stream, progress); err != nil {
		disk.Discard(fsys, f, temp)
		return Info{}, err
	}
	info, err := Verify(fsys, temp)
	if err == nil {
		err = disk.Publish(fsys, temp, name)
	}
	if err != nil {
		disk.Discard(fsys, nil, temp)
	}
	return info, err
}

// fill copies the stream to f, then syncs and closes f.
func fill(f disk.File, name string, stream io.Reader, progress func(bytes int64)) error {
	part := make([]byte, 256<<10)
	for written, unsynced := int64(0), 0; ; {
		n, err := stream.Read(part)
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		if _, err := f.Write(part[:n]); err != nil {
			return fmt.Errorf("write %s at byte %d: %w", name, written, err)
		}
		written += int64(n)
		if unsynced += n; unsynced >= syncBytes || err != nil {
			unsynced = 0
			if err := f.Sync(); err != nil {
				return fmt.Errorf("sync %s: %w", name, err)
			}
		}
		if progress != nil {
			progress(written)
		}
		if err != nil {
			return closeFile(f, name)
		}
	}
}

func closeFile(f disk.File, name string) error {
	if err := f.Close(); err != nil {
		return fmt.Errorf("close %s: %w", name, err)
	}
	return nil
}

// SaveTree writes a backup of a tree, with the same guarantees as Save. The tree must not change during the call. info must come from
// calling the function Of with the tree's summary.
func SaveTree(fsys disk.FS, name string, t *tree.Tree, databaseID uint64, info Info) (Info, error) {
	w, err := snapshot.Create(snapshot.Options{
		FS: fsys, Dir: path.Dir(name), Name: path.Base(name), DatabaseID: databaseID, Zxid: uint64(info.Zxid), Compress: true,
		SyncBytes: syncBytes, Before: AppendHead(nil, info),
		Check: func(written string) (err error) {
			info, err = Verify(fsys, written)
			return err
		},
	})
	if err != nil {
		return Info{}, err
	}
	defer w.Abort()
	image := t.BeginSnapshot()
	defer image.Close()
	for done := false; !done; {
		if done, err = image.Next(w.Append, progressEvery); err != nil {
			return Info{}, err
		}
	}
	_, err = w.Commit()
	return info, err
}

// CopySnapshot writes a backup stream from a complete snapshot file, which must be positioned at its start. info must come from calling
// the function Of with the summary of the tree image that the snapshot was written from.
func CopySnapshot(to io.Writer, snapshot io.Reader, info Info) error {
	_, err := to.Write(AppendHead(nil, info))
	if err == nil {
		_, err = io.CopyBuffer(struct{ io.Writer }{to}, struct{ io.Reader }{snapshot}, make([]byte, 256<<10))
	}
	return err
}

// Size returns the number of bytes that CopySnapshot writes for a snapshot file of the given size.
func Size(snapshotBytes int64, info Info) int64 {
	return int64(len(AppendHead(nil, info))) + snapshotBytes
}
