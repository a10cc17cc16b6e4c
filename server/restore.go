package server

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/troupekeeper/troupe/persistence"
	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/internal/protection"
	"github.com/troupekeeper/troupe/server/userfile"
)

// openRestore opens the backup of --restore, which may be a pipe or compressed, so that it can be read more than once. It is called
// before the process handles signals, so Ctrl-C terminates a process that is waiting for a pipe. The function done may be called twice.
func (o *Options) openRestore() (done func(), err error) {
	if o.Restore == "" || o.FS != nil {
		return func() {}, nil
	}
	o.restoreInput, err = userfile.Source{Name: o.Restore, Stdin: os.Stdin}.Open(context.Background(), userfile.Backup)
	if err != nil {
		return nil, fmt.Errorf("start from a backup: %w", err)
	}
	return o.restoreInput.Close, nil
}

// loadRestore builds the tree from the backup that Restore names.
func (o *Options) loadRestore() (*tree.Tree, file.Info, error) {
	in := o.restoreInput
	if in == nil {
		return file.LoadTree(o.FS, o.Restore, nil)
	}
	r, err := file.OpenSource(in.Reader(context.Background()), in.Name)
	if err != nil {
		return nil, file.Info{}, err
	}
	return r.Tree(in.Name, nil)
}

// startFromBackup loads a backup as the server's initial data. A server that already has data is left unchanged and fails to start.
func (s *Server) startFromBackup() error {
	if s.o.Restore == "" {
		return nil
	}
	restored, info, err := s.o.loadRestore()
	var hasUsers, openRoot bool
	if err == nil {
		hasUsers, openRoot = protection.StoredUsers(restored) != nil, protection.OpenRoot(restored)
		err = s.store.BeginWith(restored, !s.config.Ensemble.Distributed(), s.o.Clock.MonoUs)
	}
	switch {
	case errors.Is(err, persistence.ErrHasData):
		return fmt.Errorf("%w: --restore is only for the first start of a new ensemble. To keep this data, start without --restore. To replace "+
			"the data of a running ensemble, run troupe backup restore %s", err, s.o.Restore)
	case err != nil:
		return fmt.Errorf("start from a backup: %w", err)
	}
	if info.Incomplete {
		s.log.Warn().Str("file", s.o.Restore).
			Msg("the backup may be incomplete: it was saved without a quorum and may lack acknowledged writes")
	}
	if hasUsers && s.config.SASL.InitialUsers != "" {
		s.log.Warn().Str("file", s.o.Restore).
			Msg("users.initialFile is ignored because the backup has stored users: log in with a password from the time of the backup")
	}
	if openRoot && s.config.SASL.RootUsers != "" {
		s.log.Warn().Str("file", s.o.Restore).
			Msg("the backup's ACL lets every client change /, and sasl.rootUsers does not apply to restored data: close / with troupe cli setAcl")
	}
	s.log.Info().Stringer("backup_zxid", info.Zxid).Uint64("nodes", info.Nodes).Msg("starting with the data from a backup")
	return nil
}
