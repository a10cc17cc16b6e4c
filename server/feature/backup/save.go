package backup

import (
	"cmp"
	"context"
	"io"

	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// save takes a backup and writes it to the backup directory. It returns the path of the file.
func (s *Schedule) save(ctx context.Context, fsys disk.FS) (string, error) {
	if err := s.prepare(fsys); err != nil {
		return "", err
	}
	if err := s.freeSpaceFor(s.estimate()); err != nil { // otherwise every retry would leave another snapshot on the full disk
		return "", err
	}
	began := s.o.Now()
	stream, err := s.service.take(ctx, takeRequest{}) // the next leader has its own schedule
	if err != nil {
		return "", err
	}
	defer stream.Close()
	if err := s.freeSpaceFor(stream.Bytes); err != nil {
		return "", err
	}
	name := s.o.Keys.Name(bucket.Join(s.o.Dir, scheduledName(stream.Info, s.o.Store)))
	throttled := paced{s.o.Keys.FS(fsys), ctx.Done()}
	var info file.Info
	if bucket.IsURL(name) {
		info, err = bucket.SaveBackup(throttled, s.o.Keys, name, stream, stream.Bytes, nil)
		if err != nil && info.FileBytes > 0 { // retention would never see an unreadable object, and every retry would add one
			disk.Discard(fsys, nil, name)
		}
	} else {
		var stored io.Reader
		if stored, err = s.o.Keys.Encrypt(stream); err == nil {
			temp := s.o.Keys.Name(bucket.Join(s.o.Dir, temporaryName(stream.Info, s.o.Store))) + disk.TempSuffix
			info, err = file.SaveVia(throttled, temp, name, stored, nil)
		}
	}
	if err != nil {
		return "", err
	}
	s.savedAt = s.o.Now()
	s.pause = min(max(extraPause*s.savedAt.Sub(began), extraInterval), bridgeInterval)
	s.o.Log.Info().Str("file", name).Stringer("zxid", info.Zxid).Int64("bytes", info.FileBytes).Msg("backup saved and verified")
	return name, nil
}

// nodeBytes is about the size of a node in a snapshot, without its path and its value.
const nodeBytes = 100

// estimate returns the expected size of a backup. The newest snapshot may be much larger if nodes have been deleted since.
func (s *Schedule) estimate() int64 {
	_, bytes := s.o.Store.NewestSnapshot()
	if view := s.service.env.View(); view != nil {
		view.Tree.Read(func(t *tree.Tree) { bytes = min(bytes, t.Summary().DataSize+int64(t.Summary().Nodes)*nodeBytes) })
	}
	return bytes
}

// prepare creates the backup directory. For a bucket, it tests after a failure whether writes and reads succeed again, because every
// attempt to save a backup leaves a snapshot on the server's disk.
func (s *Schedule) prepare(fsys disk.FS) error {
	if !bucket.IsURL(s.o.Dir) {
		if _, err := fsys.Stat(s.o.Dir); err != nil { // an existing directory keeps the mode that the operator gave it
			defer disk.InheritGroupWrite(s.o.FS, s.o.Dir)
		}
		return disk.MkdirDurable(fsys, s.o.Dir)
	}
	if s.Problem() == nil {
		return nil
	}
	name := s.writeTestName()
	if err := bucket.WriteFile(fsys, s.o.Dir, name, []byte("Troupe tests whether it can write here.\n")); err != nil {
		return err
	}
	_, err := disk.ReadSmallFile(fsys, bucket.Join(s.o.Dir, name), 1<<10)
	disk.Discard(fsys, nil, bucket.Join(s.o.Dir, name))
	return cmp.Or(err, bucket.Failure(fsys))
}
