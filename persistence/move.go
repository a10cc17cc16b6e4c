package persistence

import (
	"errors"

	"github.com/troupekeeper/troupe/persistence/disk"
)

// Affiliation is the record of a data directory's place in its ensemble. It is empty for a directory without data.
type Affiliation struct {
	Identity   Identity
	Kept       Memberships
	Ordered    bool // a recovery order is stored
	Standalone bool // the server has last run standalone
}

// ReadAffiliation reads the affiliation of a data directory without locking the directory or loading its data.
func ReadAffiliation(fsys disk.FS, dataDir string) (a Affiliation, err error) {
	d := dirAt(fsys, dataDir, "")
	if a.Kept, _, err = d.readMembership(); err == nil {
		a.Identity, _, err = d.readIdentity()
	}
	a.Ordered = d.small.Has(RecoveryFile)
	d.DatabaseID = uint64(a.Identity.Directory) ^ a.Identity.Renewal
	origin, _, _ := d.readOrigin() // a damaged file shows no standalone run
	a.Standalone = origin == standaloneOrigin
	return a, err
}

// RecordMove prepares the data directory of a stopped member for a new address. It stores the memberships, and gives the directory a new
// id, so that a copy at the old address counts as replaced. The argument renewal must be random. If trusted is false, the directory votes
// only after a leader has admitted it.
func RecordMove(fsys disk.FS, dataDir string, kept Memberships, renewal uint64, trusted bool) error {
	stopped, err := openStopped(fsys, dataDir, "", func(string) {})
	if err != nil {
		return err
	}
	s := stopped.store
	id, _, err := s.dir.readIdentity()
	if err == nil && id.Roster.Confirmed && s.dir.owns(id) {
		id.Renewal, id.AdmittedAs, id.Trusted = renewal&^1, 0, trusted // a database id is odd, so the directory id is never 0
		err = s.SetIdentity(id)
	}
	if err == nil {
		err = s.SetMembership(kept)
	}
	return errors.Join(err, stopped.Close())
}
