package persistence

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// IdentityFile is the name of the file that records which ensemble a data directory belongs to.
const IdentityFile = "identity"

// identityLimit is the maximum size of the file in bytes. A roster of 255 servers is far smaller.
const identityLimit = 1 << 20

// Identity records which ensemble a data directory belongs to, and its status in that ensemble.
type Identity struct {
	// Directory is the directory that wrote the record. The store sets it.
	Directory messages.DirectoryID `json:"directory"`
	Roster    messages.Roster      `json:"roster"`
	// Renewal distinguishes a directory that has moved to a new address from the copy that it may have left behind. Directory is the
	// database id XOR Renewal.
	Renewal uint64 `json:"renewal,omitempty"`
	// AdmittedAs is the server id under which the directory was last admitted; 0 if it never was.
	AdmittedAs messages.ServerID `json:"admitted_as"`
	// Member is true once the directory has been used by an ensemble member. It is false for empty, imported, restored and standalone
	// directories.
	Member bool `json:"member"`
	// Trusted lets the server vote with this directory before the directory is admitted.
	Trusted bool `json:"trusted"`
	// SupersededBy is an older ensemble that lists this server as a member; 0 if none is known.
	SupersededBy messages.EnsembleID `json:"superseded_by,omitempty"`
	// OlderDisplaced is true if the remaining servers of that older ensemble are too few to elect a leader. Earlier releases ignore it.
	OlderDisplaced bool `json:"older_displaced,omitempty"`
	// Indispensable is true if no transaction could be committed without this directory when it last served, for example because it ran
	// standalone. Earlier releases ignore it.
	Indispensable bool `json:"indispensable,omitempty"`
	// Features lists the last known features of the ensemble's servers. Earlier releases ignore it.
	Features []messages.FeatureEntry `json:"features,omitempty"`
}

// renewed returns the identity with a new directory id, which must be admitted before it votes. The argument must be random.
func (id Identity) renewed(random uint64) Identity {
	id.Renewal ^= random&^1 | 2 // a database id is odd, so the directory id is never 0
	id.AdmittedAs, id.Trusted, id.Indispensable = 0, false, false
	return id
}

// Identity returns the directory's identity. Any goroutine may call it.
func (s *Store) Identity() Identity { return *s.identity.Load() }

// EnsembleID returns the id of the ensemble that the data belongs to, or 0 if there is none yet. Any goroutine may call it.
func (s *Store) EnsembleID() messages.EnsembleID { return s.identity.Load().Roster.Ensemble }

// SetIdentity durably replaces the directory's identity. It writes nothing if the file is up to date. Only one goroutine may call it.
func (s *Store) SetIdentity(id Identity) error {
	if s.identityErr != nil {
		return s.identityErr
	}
	id.Directory = messages.DirectoryID(s.dir.DatabaseID ^ id.Renewal)
	text, err := json.Marshal(id)
	if err != nil || string(text) == s.identityText {
		return err
	}
	if err := disk.WriteFileAtomic(s.o.FS, path.Join(s.dir.EpochDir, IdentityFile), []byte(checkedLine(string(text)))); err != nil {
		return fmt.Errorf("write the identity of the data directory: %w", err)
	}
	s.identityText = string(text)
	s.identity.Store(&id)
	return nil
}

// loadIdentity reads the identity when the store is opened. It must run before an import, which writes epochs.
func (s *Store) loadIdentity() error {
	id, found, err := readIdentity(s.o.FS, s.dir.EpochDir)
	s.identityErr = err
	if err != nil { // until its repair, the member presents a directory that no roster has
		id = id.renewed(s.o.NewDatabaseID >> 1)
		id.Directory, id.Member = messages.DirectoryID(s.dir.DatabaseID^id.Renewal), true
		s.identity.Store(&id)
		return s.repairable(err)
	}
	directory := messages.DirectoryID(s.dir.DatabaseID ^ id.Renewal)
	if text, err := json.Marshal(id); found && err == nil {
		s.identityText = string(text)
	}
	switch {
	case !found: // a new directory, or a directory written by a release that predates identity files
		id.Member = !s.dir.Fresh && exists(s.o.FS, path.Join(s.dir.EpochDir, CurrentEpochFile))
	case id.Directory != directory: // the data was removed, but this file remained
		id = Identity{}
	case s.o.Repairable && id.AdmittedAs != 0 && !s.dir.Fresh && s.lacksEpochs() && s.hasHistory():
		id = id.renewed(s.o.NewDatabaseID >> 1)
		s.noteRepair(Repair{
			Problem: "an epoch file in " + s.dir.EpochDir + " was missing",
			Action:  "gave the directory a new id, which the other members must admit, because this server may have forgotten a promise",
		})
	}
	id.Directory = messages.DirectoryID(s.dir.DatabaseID ^ id.Renewal)
	id.Trusted = id.Trusted || s.dir.permitted
	s.identity.Store(&id)
	if err := s.SetIdentity(id); !errors.Is(err, disk.ErrFull) { // on a full disk the server still starts, and writes the file later
		return err
	}
	return nil
}

// rewriteDamagedIdentity repairs damage that has occurred since the file was read. A recovery would take the damaged text as its copy.
func (s *Store) rewriteDamagedIdentity() error {
	_, _, damage := readIdentity(s.o.FS, s.dir.EpochDir)
	if rewrite := s.identityErr == nil && errors.Is(damage, disk.ErrDamaged); !rewrite {
		return nil
	}
	s.identityText = ""
	err := s.SetIdentity(s.Identity())
	if errors.Is(err, disk.ErrFull) { // the server still starts, and writes the file later
		return nil
	}
	if err != nil {
		return err
	}
	s.noteRepair(Repair{Problem: problemOf(damage), Action: "rewrote the file from memory"})
	return nil
}

func (s *Store) lacksEpochs() bool {
	return !s.promised() || !exists(s.o.FS, path.Join(s.dir.EpochDir, CurrentEpochFile))
}

// hasHistory reports whether the directory has any transaction.
func (s *Store) hasHistory() bool {
	snapshots, segments, _ := s.dir.list()
	return len(segments) > 0 || (len(snapshots) > 0 && snapshots[0].Zxid != 0)
}

// ReadEnsembleID returns the ensemble id in the data directory of a server, running or not; 0 if there is none.
func ReadEnsembleID(fsys disk.FS, dataDir string) (messages.EnsembleID, error) {
	id, _, err := readIdentity(fsys, path.Join(dataDir, ownFolder))
	return id.Roster.Ensemble, err
}

func readIdentity(fsys disk.FS, dir string) (id Identity, found bool, err error) {
	file := path.Join(dir, IdentityFile)
	b, err := disk.ReadSmallFile(fsys, file, identityLimit)
	if errors.Is(err, fs.ErrNotExist) {
		return id, false, nil
	}
	if err != nil {
		return id, false, fmt.Errorf("read the identity of the data directory: %w", err)
	}
	body, _, _ := strings.Cut(string(b), " crc32c=")
	if string(b) != checkedLine(body) {
		err = errors.New("checksum mismatch")
	} else {
		err = json.Unmarshal([]byte(body), &id)
	}
	if err != nil {
		return Identity{}, false, &disk.DamageError{File: file, What: err.Error(), Lost: "the id of the ensemble that this data belongs to",
			Remedy: "make sure that this is the right data directory, then remove the file; a member gets the id from its leader"}
	}
	return id, true, nil
}
