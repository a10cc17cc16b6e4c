package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/backup/lineage"
	"github.com/troupekeeper/troupe/persistence/headroom"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Claim returns an empty claim on p.Memory.
func (p Place) Claim() *headroom.Claim {
	return &headroom.Claim{Budget: cmp.Or(p.Memory, headroom.Process)}
}

// Load builds the tree of a backup file in p.FS, or only a Part of it if top is not "". It reads the file twice, so that it can return
// headroom.ErrInsufficient before it allocates the tree. The Info is set only for a whole tree.
func (p Place) Load(ctx context.Context, file, top string) (*tree.Tree, backup.Info, error) {
	return p.load(ctx, &lineage.Base{Path: file, Backup: true}, top, func(persistence.Progress) {})
}

// load is like Load for a snapshot or a backup.
func (p Place) load(
	ctx context.Context, b *lineage.Base, top string, progress func(persistence.Progress),
) (*tree.Tree, backup.Info, error) {
	claim := p.Claim()
	defer claim.Release()
	scan := p.Scan(ctx, b)
	if top != "" {
		t, err := loadPart(scan, top, claim)
		return t, backup.Info{}, err
	}
	bytes, err := scan.Measure()
	if err == nil {
		err = claim.Reserve(bytes)
	}
	switch {
	case err != nil:
		return nil, backup.Info{}, err
	case !b.Backup:
		t, err := persistence.LoadSnapshot(p.FS, b.Path, p.Store.Dir().DatabaseID, progress)
		return t, backup.Info{}, err
	}
	return backup.LoadTree(p.Keys.FS(p.FS), b.Path, func(done, total int64) {
		progress(persistence.Progress{Phase: "snapshot", Done: done, Total: total})
	})
}

func loadPart(scan tree.RecordScan, top string, claim *headroom.Claim) (*tree.Tree, error) {
	selection, err := scan.Select(claim.Reserve, messages.SystemPath, top)
	if err != nil {
		return nil, err
	}
	if err := claim.Reserve(selection.Memory()); err != nil {
		return nil, err
	}
	return selection.Load()
}

// recordReader reads the records of a snapshot or a backup.
type recordReader interface {
	Limit(reserve func(bytes int64) error)
	Next() (kind byte, record []byte, err error)
	Close() error
}

func (p Place) openBase(b *lineage.Base) (recordReader, error) {
	if b.Backup {
		return backup.Open(p.Keys.FS(p.FS), b.Path)
	}
	return snapshot.Open(p.FS, b.Path, p.Store.Dir().DatabaseID)
}

// Scan returns a function that reads the records of a snapshot or backup in p.FS, until ctx is done.
func (p Place) Scan(ctx context.Context, b *lineage.Base) tree.RecordScan {
	return func(add func(kind byte, record []byte) error) error {
		in, err := p.openBase(b)
		if err != nil {
			return err
		}
		defer in.Close()
		buffers := p.Claim()
		defer buffers.Release()
		in.Limit(buffers.Reserve)
		for ctx.Err() == nil {
			kind, record, err := in.Next()
			if errors.Is(err, io.EOF) {
				return nil
			}
			if err == nil {
				err = add(kind, record)
			}
			if errors.Is(err, tree.ErrRecord) {
				return fmt.Errorf("%s: %w", b.Path, err)
			}
			if err != nil {
				return err
			}
		}
		return ctx.Err()
	}
}
