package admin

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
	"github.com/troupekeeper/troupe/server/members"
)

// backupFileCall returns a file in a member's backup.dir, preceded by its size as a big-endian int64. Its argument is the file's name.
const backupFileCall = "backup-file"

// storedBackup is an open backup in backup.dir.
type storedBackup struct {
	io.ReadCloser
	size   int64
	failed atomic.Pointer[error] // the read error, if any
}

// Read implements io.Reader.
func (s *storedBackup) Read(b []byte) (int, error) {
	n, err := s.ReadCloser.Read(b)
	if err != nil && !errors.Is(err, io.EOF) {
		s.failed.Store(&err)
	}
	return n, err
}

// explain replaces the error of a restore with the read error that caused it. The leader sees only a truncated upload.
func (s *storedBackup) explain(err error) error {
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

// namedBackup opens the backup that a request names with ?name, or returns nil if it names none. Like the catalog, the file comes from
// the leader, or else from another member. The status is the HTTP status for the error.
func (a *Server) namedBackup(r *http.Request) (_ *storedBackup, status int, err error) {
	query := r.URL.Query()
	if !query.Has("name") {
		return nil, 0, nil
	}
	name := query.Get("name")
	if err := checkBackupName(name); err != nil {
		return nil, http.StatusBadRequest, err
	}
	if query.Has("at_ms") || query.Has("at_zxid") || r.ContentLength > 0 {
		return nil, http.StatusBadRequest, errors.New("name cannot be combined with at_ms, at_zxid or a request body")
	}
	var stored *storedBackup
	s, member := a.env.Ensemble()
	remote := member && s.Leader != 0 && s.Leader != a.env.Members.Self()
	if remote {
		stored, err = members.CallLeader(r.Context(), a.leaderID, func(ctx context.Context, id messages.ServerID) (*storedBackup, error) {
			if id == 0 {
				return nil, members.Transient(errors.New("the ensemble has no leader"))
			}
			return receiveBackupFile(a.env.Members.Call(ctx, id, backupFileCall, name, nil))
		})
	}
	if !remote {
		stored, err = a.openStoredBackup(r.Context(), name)
	}
	if errors.Is(err, errcode.NoSuchBackup) {
		var others archive.Catalog
		a.addOtherMembers(r.Context(), &others)
		i := indexOfBackup(&others, name)
		if i < 0 {
			return nil, http.StatusNotFound, err
		}
		stored, err = receiveBackupFile(a.env.Members.Call(r.Context(), others.Backups[i].Server, backupFileCall, name, nil))
	}
	return stored, http.StatusInternalServerError, err
}

func receiveBackupFile(response io.ReadCloser, err error) (*storedBackup, error) {
	if err != nil {
		return nil, err
	}
	stored := &storedBackup{ReadCloser: response}
	if err := binary.Read(response, binary.BigEndian, &stored.size); err != nil {
		_ = response.Close()
		return nil, err
	}
	return stored, nil
}

// openStoredBackup opens a backup in this server's backup.dir.
func (a *Server) openStoredBackup(ctx context.Context, name string) (*storedBackup, error) {
	if err := checkBackupName(name); err != nil {
		return nil, err
	}
	dir := a.env.Config.Backup.Dir
	if dir == "" {
		return nil, errcode.NoSuchBackup.Mark(fmt.Errorf("the server has no backup named %s, because backup.dir is not set", name))
	}
	f, err := a.env.BackupKeys.FS(bucket.MountForReading(ctx, a.env.FS, dir)).Open(bucket.Join(dir, name))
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
	return &storedBackup{ReadCloser: f, size: size}, nil
}

func (a *Server) serveBackupFile(ctx context.Context, r *members.Request, answer io.Writer) error {
	var name string
	if err := r.Read(&name); err != nil {
		return err
	}
	stored, err := a.openStoredBackup(ctx, name)
	if err != nil {
		return err
	}
	defer stored.Close()
	if err := binary.Write(answer, binary.BigEndian, stored.size); err != nil {
		return err
	}
	_, err = io.CopyBuffer(struct{ io.Writer }{answer}, stored, make([]byte, 256<<10))
	return err
}
