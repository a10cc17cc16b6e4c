package backup

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"strings"
	"sync/atomic"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/members"
)

// backupFileCall returns a file in a member's backup.dir, preceded by its size as a big-endian int64. Its argument is the file's name.
const backupFileCall = "backup-file"

// Stored is an open backup in backup.dir.
type Stored struct {
	io.ReadCloser
	Size   int64
	failed atomic.Pointer[error] // the read error, if any
}

// Read implements io.Reader.
func (s *Stored) Read(b []byte) (int, error) {
	n, err := s.ReadCloser.Read(b)
	if err != nil && !errors.Is(err, io.EOF) {
		s.failed.Store(&err)
	}
	return n, err
}

// Explain replaces the error of a restore with the read error that caused it. The leader sees only a truncated upload.
func (s *Stored) Explain(err error) error {
	if cause := s.failed.Load(); err != nil && cause != nil {
		return fmt.Errorf("nothing was restored: %w", *cause)
	}
	return err
}

// checkBackupName accepts only the names that the catalog can list, so that a caller cannot read anything outside backup.dir.
func checkBackupName(name string) error {
	if !encryption.IsBackup(name) || strings.ContainsAny(name, "/\\\x00") {
		return fmt.Errorf("invalid backup name %q: expected a name from troupe backup list, without a directory", name)
	}
	return nil
}

// Open opens the backup with a name. Like the catalog, the file comes from the leader, or else from another member. The error has an HTTP
// status.
func (s *Service) Open(ctx context.Context, name string) (stored *Stored, err error) {
	if err := checkBackupName(name); err != nil {
		return nil, feature.Fail(http.StatusBadRequest, err)
	}
	if leader := s.leaderID(); leader != 0 && leader != s.env.Members.Self() {
		stored, err = members.CallLeader(ctx, s.leaderID, func(ctx context.Context, id messages.ServerID) (*Stored, error) {
			if id == 0 {
				return nil, members.Transient(errors.New("the ensemble has no leader"))
			}
			return receiveBackupFile(s.env.Members.Call(ctx, id, backupFileCall, name, nil))
		})
	} else {
		stored, err = s.openStoredBackup(ctx, name)
	}
	if !errors.Is(err, errcode.NoSuchBackup) {
		return stored, err
	}
	var others archive.Catalog
	s.addOtherMembers(ctx, &others)
	i := indexOfBackup(&others, name)
	if i < 0 {
		return nil, feature.Fail(http.StatusNotFound, err)
	}
	return receiveBackupFile(s.env.Members.Call(ctx, others.Backups[i].Server, backupFileCall, name, nil))
}

func receiveBackupFile(response io.ReadCloser, err error) (*Stored, error) {
	if err != nil {
		return nil, err
	}
	stored := &Stored{ReadCloser: response}
	if err := binary.Read(response, binary.BigEndian, &stored.Size); err != nil {
		_ = response.Close()
		return nil, err
	}
	return stored, nil
}

// openStoredBackup opens a backup in this server's backup.dir.
func (s *Service) openStoredBackup(ctx context.Context, name string) (*Stored, error) {
	if err := checkBackupName(name); err != nil {
		return nil, err
	}
	dir := s.env.Config.Backup.Dir
	if dir == "" {
		return nil, errcode.NoSuchBackup.Mark(fmt.Errorf("the server has no backup named %s, because backup.dir is not set", name))
	}
	f, err := s.Keys.FS(bucket.MountForReading(ctx, s.env.FS, dir)).Open(bucket.Join(dir, name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, errcode.NoSuchBackup.Mark(fmt.Errorf("%s has no backup named %s; see troupe backup list", dir, name))
	}
	if err != nil {
		return nil, err
	}
	size, err := f.Size()
	if err != nil {
		_ = f.Close()
		return nil, err
	}
	return &Stored{ReadCloser: f, Size: size}, nil
}

func (s *Service) serveBackupFile(ctx context.Context, r *members.Request, answer io.Writer) error {
	var name string
	if err := r.Read(&name); err != nil {
		return err
	}
	stored, err := s.openStoredBackup(ctx, name)
	if err != nil {
		return err
	}
	defer stored.Close()
	if err := binary.Write(answer, binary.BigEndian, stored.Size); err != nil {
		return err
	}
	_, err = io.CopyBuffer(struct{ io.Writer }{answer}, stored, make([]byte, 256<<10))
	return err
}
