package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/keeperfiles"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/tool/userfile"
)

// restoreSource lets a server that joins an ensemble load the same state twice: first for its seed, then as its data.
type restoreSource struct {
	input *userfile.Input // nil for a directory

	// The state that was first read from a directory. Other members may have added their first backup since then.
	at       archive.When
	ensemble messages.EnsembleID
	newest   bool // the directory had no later transaction
}

// openRestore opens the backup of --restore, which may be a pipe or compressed, so that it can be read more than once. It is called
// before the process handles signals, so Ctrl-C terminates a process that is waiting for a pipe. The function done may be called twice.
func (o *Options) openRestore() (done func(), err error) {
	if o.Restore == "" || o.FS != nil {
		return func() {}, nil
	}
	o.restoreSource = &restoreSource{at: o.RestoreAt, ensemble: o.RestoreEnsemble}
	dir, err := o.restoresDirectory(disk.OSFS{})
	if err == nil && dir && !bucket.IsURL(o.Restore) {
		err = keeperfiles.Check(disk.OSFS{}, o.Restore)
	}
	if err == nil && dir {
		return func() {}, nil
	}
	source := userfile.Source{Name: o.Restore, Stdin: os.Stdin}
	if err == nil {
		source.Keys, err = o.backupKeys()
	}
	if err == nil {
		o.restoreSource.input, err = source.Open(context.Background(), userfile.Backup)
	}
	if err != nil {
		return nil, fmt.Errorf("start from a backup: %w", err)
	}
	return o.restoreSource.input.Close, nil
}

// backupKeys loads backup.keyFile. It returns nil if that is not set.
func (o *Options) backupKeys() (*encryption.Keys, error) {
	var name string
	if o.Config != nil {
		name = o.Config.Backup.KeyFile
	}
	keys, err := encryption.Load(name)
	if err != nil {
		return nil, o.Config.Wrong("backup.keyFile", err.Error())
	}
	return keys, nil
}

// restoresDirectory reports whether Restore names a backup directory instead of one backup.
func (o *Options) restoresDirectory(fsys disk.FS) (dir bool, err error) {
	if bucket.IsURL(o.Restore) {
		dir, err = bucket.IsDir(context.Background(), o.Restore)
	} else if info, err := fsys.Stat(o.Restore); err == nil && o.Restore != "-" {
		dir = info.IsDir
	}
	if err == nil && !dir && (o.RestoreAt != archive.When{} || o.RestoreEnsemble != 0) {
		err = fmt.Errorf("--restore-at and --restore-ensemble require a directory or prefix with backups, but %s is not one", o.Restore)
	}
	return dir, err
}

// loadRestore builds the tree from the backup or the backup directory that Restore names.
func (o *Options) loadRestore() (*tree.Tree, file.Info, error) {
	keys, err := o.backupKeys()
	if err != nil {
		return nil, file.Info{}, err
	}
	source := o.restoreSource
	switch {
	case source == nil:
		dir, err := o.restoresDirectory(o.FS)
		if err != nil {
			return nil, file.Info{}, err
		}
		if !dir {
			return file.LoadTree(keys.FS(bucket.Mount(context.Background(), o.FS, o.Restore)), o.Restore, nil)
		}
		source = &restoreSource{at: o.RestoreAt, ensemble: o.RestoreEnsemble}
	case source.input != nil:
		r, err := file.OpenSource(source.input.Reader(context.Background()), source.input.Name)
		if err != nil {
			return nil, file.Info{}, err
		}
		return r.Tree(source.input.Name, nil)
	}
	place := archive.Place{FS: o.FS, Backups: o.Restore, Ensemble: source.ensemble, Keys: keys}
	state, err := archive.TreeAt(context.Background(), place, cmp.Or(source.at, archive.Latest()), nil)
	switch {
	case errors.Is(err, archive.ErrShared):
		return nil, file.Info{}, fmt.Errorf("%w: select one with --restore-ensemble ID; troupe backup list %s shows their backups. If the "+
			"other members already serve, start this one without --restore", err, o.Restore)
	case errors.Is(err, archive.ErrIncomplete):
		return nil, file.Info{}, fmt.Errorf("%w; to give up the later transactions, pass that zxid as --restore-at", err)
	case err != nil:
		return nil, file.Info{}, fmt.Errorf("%s: %w", o.Restore, err)
	}
	source.newest = source.newest || state.Newest
	source.at, source.ensemble = archive.When{Zxid: state.Tree.LastZxid()}, state.Ensemble
	return state.Tree, file.Of(state.Tree.Summary(), state.Time, "", ""), nil
}

// startFromBackup loads a backup as the server's initial data. A server that already has data is left unchanged and fails to start.
func (s *Server) startFromBackup() error {
	if s.o.Restore == "" {
		return nil
	}
	restored, info, err := s.o.loadRestore()
	var hasUsers, openRoot bool
	if err == nil {
		hasUsers = policy.StoredUsers(restored) != nil
		openRoot = policy.OpenRoot(restored)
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
	if source := s.o.restoreSource; source != nil && source.newest {
		s.log.Warn().Str("file", s.o.Restore).Stringer("zxid", info.Zxid).Time("until", info.Time).
			Msg("the restored state is the end of the archive; any later writes were not archived")
	}
	if hasUsers && s.config.SASL.InitialUsers != "" {
		s.log.Warn().Str("file", s.o.Restore).
			Msg("users.initialFile is ignored because the backup has stored users: log in with a password from the time of the backup")
	}
	if openRoot && s.config.SASL.RootUsers != "" {
		s.log.Warn().Str("file", s.o.Restore).
			Msg("the backup's ACL lets every client change /, and sasl.rootUsers does not apply to restored data: close / with troupe cli setAcl")
	}
	s.log.Info().Stringer("backup_zxid", info.Zxid).Time("backup_time", info.Time).Uint64("nodes", info.Nodes).
		Msg("starting with the data from a backup")
	return nil
}
