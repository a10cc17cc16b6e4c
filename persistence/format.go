package persistence

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// The file named "format" records which database the files in a data directory belong to, and whether a snapshot was ever written.

const (
	dataFormatVersion = 1
	formatName        = "format"
	stateNew          = "new"   // the directory exists, but the first snapshot may not be written yet
	stateReady        = "ready" // at least one snapshot has been made durable
)

// readFormat reads the format file. It creates the file on the first start, and rebuilds it from the other files if it is missing or
// damaged.
func (d *DataDir) readFormat(newID uint64) error {
	id, state, err := readFormatFile(d.fs, d.format)
	if err == nil {
		d.DatabaseID, d.state = id, state
		return nil
	}
	unreadable := d.o.repairable && !errors.Is(err, ErrFormatVersion) && !errors.Is(err, disk.ErrFiles)
	if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, disk.ErrDamaged) && !unreadable {
		return err
	}
	snapshots, segments, listErr := d.list()
	if listErr != nil {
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
	prefix, err := d.nextKeptPrefix()
	if err == nil {
		err = d.moveAsideIfExists(prefix, d.format)
	}
	if err != nil {
		return err
	}
	d.rebuilt = true
	d.notice("%s is missing or damaged; rebuilding it from the snapshots (%d) and log segments (%d)", d.format,
		len(snapshots), len(segments))
	return d.writeFormat(stateReady)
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
const restoreDirRemedy = "restore the directory from a backup; in an ensemble, move it away instead and " + txnlog.CopyRemedy

// ReadDatabaseID returns the database id of a data directory, which is also stored in its snapshots and log segments. It takes no lock
// and modifies nothing. It returns fs.ErrNotExist if the directory has no database, and a *disk.DamageError if the format file is
// damaged.
func ReadDatabaseID(fsys disk.FS, dataDir string) (uint64, error) {
	id, _, err := readFormatFile(fsys, path.Join(dataDir, ownFolder, formatName))
	return id, err
}

func readFormatFile(fsys disk.FS, file string) (databaseID uint64, state string, err error) {
	damage := func(what string) error {
		return &disk.DamageError{File: file, What: what, Remedy: "restore the file from a copy, or remove it so that the next start rebuilds " +
			"it from the snapshots and the log"}
	}
	b, err := disk.ReadSmallFile(fsys, file, 256)
	if err != nil {
		return 0, "", fmt.Errorf("read the format file: %w", err)
	}
	text, _, _ := strings.Cut(string(b), " crc32c=")
	var version int
	var id string
	if string(b) != checkedLine(text) {
		return 0, "", damage("checksum mismatch")
	}
	if _, err := fmt.Sscanf(text, "troupe-data version=%d", &version); err != nil {
		return 0, "", damage("not a Troupe format file")
	}
	if version != dataFormatVersion {
		return 0, "", fmt.Errorf("%s: %w %d (this release supports version %d); use the release of troupe that wrote it",
			file, ErrFormatVersion, version, dataFormatVersion)
	}
	if _, err := fmt.Sscanf(text, "troupe-data version=%d database=%16s state=%s", &version, &id, &state); err != nil {
		return 0, "", damage("cannot parse the file")
	}
	databaseID, err = strconv.ParseUint(id, 16, 64)
	if err != nil || databaseID == 0 || (state != stateNew && state != stateReady) {
		return 0, "", damage("invalid database id or unknown state")
	}
	return databaseID, state, nil
}

func (d *DataDir) writeFormat(state string) error {
	line := checkedLine(fmt.Sprintf("troupe-data version=%d database=%016x state=%s", dataFormatVersion, d.DatabaseID, state))
	if err := disk.WriteFileAtomic(d.fs, d.format, []byte(line)); err != nil {
		return fmt.Errorf("write the format file: %w", err)
	}
	d.state = state
	return nil
}
