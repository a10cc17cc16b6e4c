package persistence

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/internal/logend"
	"github.com/troupekeeper/troupe/persistence/internal/smallfile"
	"github.com/troupekeeper/troupe/persistence/internal/startup"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// The file named "format" records which database the files in a data directory belong to, and whether a snapshot was ever written.

const (
	dataFormatVersion = 1
	formatText        = "troupe-data version=%d database=%016x state=%s"
	stateNew          = "new"   // the directory exists, but the first snapshot may not be written yet
	stateReady        = "ready" // at least one snapshot has been made durable
)

// readFormat reads the format file. It creates the file on the first start, and rebuilds it from the other files if it is missing or
// damaged.
func (d *DataDir) readFormat(newID uint64) error {
	id, state, err := d.readFormatFile()
	if err == nil && state == stateNew && d.logHasReturned(id) {
		err = fs.ErrNotExist
	}
	if err == nil {
		d.DatabaseID, d.state = id, state
		return nil
	}
	unreadable := d.o.repairable && !errors.Is(err, ErrFormatVersion) && conditionOf(err) == startup.Unreadable
	if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, disk.ErrDamaged) && !unreadable {
		return err
	}
	snapshots, segments, listErr := d.list()
	if listErr != nil && !errors.Is(listErr, fs.ErrNotExist) {
		return listErr
	}
	if len(snapshots)+len(segments) == 0 {
		if !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		d.DatabaseID = newID
		return d.writeFormat(stateNew)
	}
	if d.DatabaseID, err = d.findDatabase(snapshots, segments); err != nil {
		return err
	}
	if _, err := d.quarantine.Move("", d.format); err != nil {
		return err
	}
	d.rebuilt = true
	d.notice("%s is missing or damaged; rebuilding it from the snapshots (%d) and log segments (%d)", d.format,
		len(snapshots), len(segments))
	return d.writeFormat(stateReady)
}

// logHasReturned reports whether a directory got a new database id only because its log was not mounted: it has no snapshot of that
// database, and its recorded log has another id.
func (d *DataDir) logHasReturned(id uint64) bool {
	snapshots, segments, _ := d.list()
	end, _ := logend.Read(d.small)
	if len(snapshots) > 0 || len(segments) == 0 || end.Last == 0 || end.Dir != d.LogDir {
		return false
	}
	other, err := d.findDatabase(nil, segments)
	return err == nil && other != id
}

// findDatabase reads the database id from the snapshots and log segments. All files with an intact header must have the same id.
func (d *DataDir) findDatabase(snapshots []snapshot.File, segments []txnlog.Segment) (id uint64, err error) {
	var from string
	found := func(name string, other uint64) error {
		if id != 0 && other != id {
			return &disk.DamageError{File: d.format, What: fmt.Sprintf("the file is missing and cannot be rebuilt: %s belongs to database %016x, "+
				"but %s belongs to database %016x",
				from, id, name, other), Remedy: "move away the files that do not belong to this server"}
		}
		id, from = other, name
		return nil
	}
	for _, s := range snapshots {
		if r, err := snapshot.Open(d.fs, s.Path, 0); err == nil {
			_ = r.Close()
			if err := found(s.Path, r.Info().DatabaseID); err != nil {
				return 0, err
			}
		}
	}
	for _, s := range segments {
		if other, err := txnlog.ReadDatabaseID(d.fs, s); err == nil {
			if err := found(s.Path, other); err != nil {
				return 0, err
			}
		}
	}
	if id == 0 {
		return 0, &disk.DamageError{File: d.format, What: fmt.Sprintf("the file is missing and cannot be rebuilt: none of the snapshots (%d) "+
			"and log segments (%d) has an intact header", len(snapshots), len(segments)), Remedy: restoreDirRemedy}
	}
	return id, nil
}

// restoreDirRemedy is the remedy when a data directory has lost a file that cannot be rebuilt from its other files.
const restoreDirRemedy = "restore the directory from a backup; in an ensemble, " + copyRemedy

// ReadDatabaseID returns the database id of a data directory, which is also stored in its snapshots and log segments. It takes no lock
// and modifies nothing. It returns fs.ErrNotExist if the directory has no database, and a *disk.DamageError if the format file is
// damaged.
func ReadDatabaseID(fsys disk.FS, dataDir string) (uint64, error) {
	id, _, err := dirAt(fsys, dataDir, "").readFormatFile()
	return id, err
}

func (d *DataDir) readFormatFile() (databaseID uint64, state string, err error) {
	var version int
	found, err := d.small.Read(smallfile.Format, func(text string) error {
		n, _ := fmt.Sscanf(text, formatText, &version, &databaseID, &state)
		valid := databaseID != 0 && (state == stateNew || state == stateReady)
		if n == 0 || (version == dataFormatVersion && !valid) {
			return errors.New("expected a version, a database id and a known state")
		}
		return nil
	})
	switch {
	case !found:
		return 0, "", cmp.Or(err, fmt.Errorf("read the format file %s: %w", d.format, fs.ErrNotExist))
	case version != dataFormatVersion:
		return 0, "", fmt.Errorf("%s: %w %d (this release supports version %d); use the release of troupe that wrote it",
			d.format, ErrFormatVersion, version, dataFormatVersion)
	}
	return databaseID, state, nil
}

func (d *DataDir) writeFormat(state string) error {
	if err := d.small.Write(smallfile.Format, d.formatLine(state)); err != nil {
		return err
	}
	d.state = state
	return nil
}

func (d *DataDir) formatLine(state string) string {
	return fmt.Sprintf(formatText, dataFormatVersion, d.DatabaseID, state)
}
