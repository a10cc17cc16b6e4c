package persistence

import (
	"errors"
	"fmt"
	"path"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/internal/smallfile"
	"github.com/troupekeeper/troupe/persistence/snapshot"
)

// A member may discard the end of its history at its leader's request, because Zab proves that the ensemble never committed it. That
// proof does not cover transactions that the server committed while it ran standalone. The origin file therefore records who wrote the
// end of the history:
//
//	origin       written                                               a leader's request to discard
//	ensemble     when the server has an established leader's history   is carried out
//	standalone   before a standalone run, or at the next member start  is refused
//	(no file)    the server may have run in either mode                is carried out after the tree is saved aside

const (
	// asideDir is the directory for trees that were saved before a leader replaced them. The server never removes them.
	asideDir = "aside"

	ensembleOrigin   = "ensemble"
	standaloneOrigin = "standalone"
	originFormat     = "%s database=%016x after=%016x epoch=%d"
)

// StandaloneRun describes the transactions that a server has committed standalone and that no ensemble has adopted.
type StandaloneRun struct {
	After messages.Zxid // the last transaction before them; 0 if they are the entire history
	Epoch uint32        // the newest epoch whose history the directory had adopted before; 0 if there is none
}

// readOrigin returns the content of the origin file. The kind is "" if the file is missing or belongs to data that was removed.
func (d *DataDir) readOrigin() (kind string, run StandaloneRun, err error) {
	var database uint64
	found, err := d.small.Read(smallfile.Origin, func(text string) error {
		_, err := fmt.Sscanf(text, originFormat, &kind, &database, &run.After, &run.Epoch)
		return err
	})
	if !found || database != d.DatabaseID {
		return "", StandaloneRun{}, err
	}
	return kind, run, nil
}

func (d *DataDir) writeOrigin(kind string, run StandaloneRun) error {
	return d.small.Write(smallfile.Origin, fmt.Sprintf(originFormat, kind, d.DatabaseID, uint64(run.After), run.Epoch))
}

// findRun returns the standalone run that the history in r ends with, or nil. The run may have no transactions. The result recorded
// reports whether the origin file describes the run.
func (s *Store) findRun(r *Recovered) (run *StandaloneRun, recorded bool, err error) {
	kind, stored, err := s.dir.readOrigin()
	if err != nil {
		return nil, false, err
	}
	current, err := s.Epoch(CurrentEpochFile)
	if err != nil {
		return nil, false, err
	}
	// The file may be outdated. A transaction from a later leader shows that an ensemble has adopted the history.
	last := r.Tree.LastZxid()
	if kind == standaloneOrigin && (current <= stored.Epoch || last.Epoch() != current) {
		return &stored, true, nil
	}
	if kind != "" || !s.dir.onlyRanStandalone(s.Identity()) || hasInitialNodes(r.Tree) {
		return nil, false, nil
	}
	if mark, marked, err := s.dir.readImportMark(); err != nil || marked && last == mark.begin {
		return nil, false, err // ZooKeeper's files still hold all of this data
	}
	return &StandaloneRun{Epoch: max(current, last.Epoch())}, false, nil
}

// onlyRanStandalone reports whether no leader can have written to this directory. A learner promises an epoch before it stores any data,
// and only a standalone server creates an ensemble id without an epoch.
func (d *DataDir) onlyRanStandalone(id Identity) bool {
	if id.Member {
		return false
	}
	return (id.Roster.Ensemble != 0 && id.Roster.Epoch == 0) || (!d.promised() && !d.small.Has(FollowingFile))
}

func (d *DataDir) promised() bool { return d.small.Has(AcceptedEpochFile) }

// BeginStandalone records that all transactions after those in r are committed standalone. A directory that has never promised an
// epoch needs no record, because all of its transactions are standalone ones.
func (s *Store) BeginStandalone(r *Recovered) error {
	if !s.dir.promised() {
		return nil
	}
	if id := s.Identity(); id.AdmittedAs != 0 {
		id.Indispensable = true
		if err := s.SetIdentity(id); err != nil && !errors.Is(err, disk.ErrFull) {
			return err
		}
	}
	run, recorded, err := s.findRun(r)
	if err != nil || recorded {
		return err
	}
	if run == nil {
		run = &StandaloneRun{After: r.Tree.LastZxid()}
		if run.Epoch, err = s.Epoch(CurrentEpochFile); err != nil {
			return err
		}
		run.Epoch = max(run.Epoch, run.After.Epoch())
	}
	err = s.dir.writeOrigin(standaloneOrigin, *run)
	if kind, _, _ := s.dir.readOrigin(); errors.Is(err, disk.ErrFull) && kind == "" {
		return nil // a standalone server without the file must still start; its origin remains unknown
	}
	return err
}

// Standalone returns the standalone transactions at the end of the history in r, or nil if there are none. A member must call it before
// it writes an epoch.
func (s *Store) Standalone(r *Recovered) (*StandaloneRun, error) {
	run, recorded, err := s.findRun(r)
	if err != nil || run == nil {
		return nil, err
	}
	last := r.Tree.LastZxid()
	if last <= run.After { // the record must not claim the transactions that a leader sends next
		return nil, s.dir.small.Remove(smallfile.Origin)
	}
	current, err := s.Epoch(CurrentEpochFile)
	if err != nil {
		return nil, err
	}
	if current == 0 && last.Epoch() > run.Epoch { // a restore has raised the epoch, which must not pass for the work of a leader
		run.Epoch, recorded = last.Epoch(), false
	}
	if !recorded {
		if err := s.dir.writeOrigin(standaloneOrigin, *run); err != nil && !errors.Is(err, disk.ErrFull) { // the next call tries again
			return nil, err
		}
	}
	return run, nil
}

// Replicated records that a quorum has this server's entire history.
func (s *Store) Replicated() error {
	if kind, _, err := s.dir.readOrigin(); err != nil || kind == ensembleOrigin {
		return err
	}
	return s.dir.writeOrigin(ensembleOrigin, StandaloneRun{})
}

// saveAside saves the tree before a leader truncates or replaces a history that has no file "origin", and so may have been written
// standalone. The copy is a data directory of its own, so a standalone server can serve it. saveAside does nothing if the origin of the
// history is known, and saves a history only once.
func (s *Store) saveAside(r *Recovered) error {
	kind, _, err := s.dir.readOrigin()
	if err != nil || kind == ensembleOrigin || !s.Identity().Member || hasInitialNodes(r.Tree) {
		return err
	}
	zxid := uint64(r.Tree.LastZxid())
	dataDir := path.Join(s.dir.EpochDir, asideDir, fmt.Sprintf("%016x-%016x", zxid, r.Tree.Digest()))
	snapshots := path.Join(dataDir, ownFolder, "snapshots")
	err = errors.Join(disk.MkdirDurable(s.o.FS, path.Join(dataDir, ownFolder, logFolder)), disk.MkdirDurable(s.o.FS, snapshots))
	var w *snapshot.Writer
	if err == nil {
		w, err = snapshot.Create(snapshot.Options{FS: s.o.FS, Dir: snapshots, DatabaseID: s.dir.DatabaseID, Zxid: zxid, Compress: s.o.Compress})
	}
	if err == nil {
		err = writeTree(w, r.Tree)
	}
	if err != nil {
		return fmt.Errorf("save the tree in %s before the leader's data replaces it (a member that never ran standalone can be reset "+
			"instead): %w", dataDir, err)
	}
	s.o.Notice(fmt.Sprintf("the leader's data replaces data of unknown origin, so the previous tree was saved in %s; if this "+
		"member has run standalone, start a standalone server with that dataDir to read those writes, and otherwise delete it", dataDir))
	return s.dir.writeOrigin(ensembleOrigin, StandaloneRun{})
}
