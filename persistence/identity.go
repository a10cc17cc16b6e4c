package persistence

import (
	"encoding/json"
	"errors"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/internal/smallfile"
	"github.com/troupekeeper/troupe/persistence/internal/startup"
)

// IdentityFile is the name of the file that records which ensemble a data directory belongs to.
const IdentityFile = smallfile.Identity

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
	// OlderDisplaced is true if the remaining servers of that older ensemble are too few to elect a leader.
	OlderDisplaced bool `json:"older_displaced,omitempty"`
	// Indispensable is true if no transaction could be committed without this directory when it last served, for example because it ran
	// standalone.
	Indispensable bool `json:"indispensable,omitempty"`
	// Features lists the last known features of the ensemble's servers.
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
	if err := s.dir.small.Write(IdentityFile, string(text)); err != nil {
		return err
	}
	s.identityText = string(text)
	s.identity.Store(&id)
	return nil
}

// loadIdentity reads the identity when the store is opened. It must run before an import, which writes epochs.
func (s *Store) loadIdentity() error {
	id, found, err := s.dir.readIdentity()
	if err != nil && s.dir.doubted == nil { // it has become unreadable since the inspection
		return err
	}
	lost := !found && err == nil && s.dir.doubted != nil && s.dir.doubted.Relevant().Identity == startup.Missing
	if lost { // a new file would hide that from the next start
		err = s.dir.orMissing(IdentityFile, false, nil)
	}
	s.identityErr = err
	if err != nil { // until its repair, the member presents a directory that no roster has
		id = id.renewed(s.o.NewDatabaseID >> 1)
		id.Directory, id.Member = messages.DirectoryID(s.dir.DatabaseID^id.Renewal), true
		id.Trusted = lost && s.dir.permitted
		s.identity.Store(&id)
		return nil //nolint:nilerr // Recover reports it
	}
	if text, err := json.Marshal(id); found && err == nil {
		s.identityText = string(text)
	}
	switch {
	case !found: // a new directory, or one that was stored without an identity file
		id.Member = !s.dir.Fresh && s.dir.small.Has(CurrentEpochFile)
	case !s.dir.owns(id): // the data was removed, but this file remained
		id = Identity{}
	}
	id.Directory = messages.DirectoryID(s.dir.DatabaseID ^ id.Renewal)
	id.Trusted = id.Trusted || s.dir.permitted
	s.identity.Store(&id)
	if err := s.SetIdentity(id); !errors.Is(err, disk.ErrFull) { // on a full disk the server still starts, and writes the file later
		return err
	}
	return nil
}

// rewriteDamagedIdentity repairs damage that has occurred since the file was read. A recovery would take the damaged text as its copy, and
// would keep no copy of a missing file. Without the format file, the directory has been emptied or unmounted, and gets no identity.
func (s *Store) rewriteDamagedIdentity() error {
	_, found, damage := s.dir.readIdentity()
	lost := !found && damage == nil && s.identityText != "" && s.dir.small.Has(smallfile.Format)
	if lost {
		damage = s.dir.orMissing(IdentityFile, false, nil)
	}
	if rewrite := s.identityErr == nil && (lost || errors.Is(damage, disk.ErrDamaged)); !rewrite {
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
	s.repairs.note(Repair{Problem: problemOf(damage), Action: "rewrote the file from memory"})
	return nil
}

// ReadEnsembleID returns the ensemble id in the data directory of a server, running or not; 0 if there is none.
func ReadEnsembleID(fsys disk.FS, dataDir string) (messages.EnsembleID, error) {
	id, _, err := dirAt(fsys, dataDir, "").readIdentity()
	return id.Roster.Ensemble, err
}

func (d *DataDir) readIdentity() (id Identity, found bool, err error) {
	found, err = d.small.Read(IdentityFile, func(text string) error { return json.Unmarshal([]byte(text), &id) })
	return id, found, err
}

// owns reports whether an identity was written for the present data.
func (d *DataDir) owns(id Identity) bool { return uint64(id.Directory) == d.DatabaseID^id.Renewal }
