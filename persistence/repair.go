package persistence

import (
	"errors"
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/internal/smallfile"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// Reopen repeats the checks of OpenStore if they have left a doubt. Its error is never ErrRepairable; the next Recover reports the doubt
// that remains.
func (s *Store) Reopen() error {
	d := s.dir
	if d.doubted == nil {
		return nil
	}
	if d.doubted.LogShort && exists(d.fs, d.LogDir) { // the volume has been mounted
		if err := d.createAndLock(true); err != nil {
			return err
		}
		if err := d.dropTemps(); err != nil {
			return err
		}
	}
	if err := d.validate(); err != nil {
		return err
	}
	return s.loadIdentity()
}

// Repair moves this member's history and its damaged files aside, and turns the directory into a new one that does not vote until it has
// synchronized. The caller must know of a leader that was elected without this server, and the log must be closed. The argument cause is
// the error with ErrRepairable, and renewal must be random. If cause is a Doubt that needs an operator, Repair only returns it.
//
// After a crash at any step, the directory is either unchanged or does not vote, and whatever it still loads is a prefix of its history.
func (s *Store) Repair(cause error, renewal uint64) error {
	if doubt, ok := errors.AsType[*Doubt](cause); ok && doubt.NeedsOperator() {
		return cause
	}
	return s.giveUp(wholeHistory, cause, renewal)
}

// Salvage is like Repair for a Doubt whose history loads, but keeps the history. Unless the reason is DoubtPromiseLost, the directory votes
// only after it has synchronized or executed a recovery order. Reopen must follow.
func (s *Store) Salvage(doubt *Doubt, renewal uint64) error {
	switch reason := doubt.Reason; {
	case reason == DoubtPromiseLost:
		return s.giveUp(lostPromises, doubt, renewal)
	case reason.HistoryLoads():
		return s.giveUp(lostFiles, doubt, renewal)
	}
	return doubt
}

// loss is what a repair gives up besides the directory's id. Its value is the action in the journal.
type loss string

const (
	lostPromises loss = "gave the directory a new id, which the other members must admit, because this server may have forgotten a promise"
	lostFiles    loss = "gave the directory a new id, to recover the ensemble from the history that it can read"
	wholeHistory loss = "moved the history aside, to replace it with the leader's"
)

// giveUp withdraws the vote first, then changes the id, and moves files aside last.
func (s *Store) giveUp(what loss, cause error, renewal uint64) (err error) {
	s.handover.finish()
	s.logEnd.Forget()
	d := s.dir
	if what != lostPromises {
		err = d.WithdrawVote()
	}
	if err == nil && s.identityErr != nil {
		_, err = d.quarantine.Move("", d.small.Path(IdentityFile))
	}
	if err == nil {
		id := s.Identity().renewed(renewal)
		id.Member = id.Member && what != wholeHistory
		s.identityErr = nil
		err = s.SetIdentity(id)
	}
	if err == nil && what != lostPromises {
		err = d.createAndLock(true)
	}
	pattern := ""
	if err == nil {
		pattern, err = d.moveAside(what)
	}
	if err == nil && what != lostPromises { // without a record, an old log in the default location would count as left behind
		err = s.logEnd.TrySet(txnlog.End{})
	}
	if err != nil && !errors.Is(err, txnlog.ErrEndNotRecorded) {
		return fmt.Errorf("repair the data directory: %w", err)
	}
	if what == wholeHistory {
		d.Fresh, d.doubted = true, nil
	}
	s.repairs.note(Repair{Problem: problemOf(cause), Action: string(what), Kept: pattern})
	return nil
}

// moveAside quarantines the files of a loss, the newest first. An intact acceptedEpoch stays, and so does an intact membership.
func (d *DataDir) moveAside(what loss) (pattern string, err error) {
	snapshots, segments, err := d.list()
	if err != nil {
		return "", err
	}
	var files []string
	if what == wholeHistory {
		for _, segment := range slices.Backward(segments) {
			files = append(files, segment.Path)
		}
		for _, f := range snapshots {
			files = append(files, f.Path)
		}
		files = append(files, d.small.Path(CurrentEpochFile), d.small.Path(smallfile.Origin), d.small.Path(RecoveryFile))
	}
	for _, p := range d.inspect().problems {
		promise := p.name == AcceptedEpochFile || p.name == CurrentEpochFile || p.name == smallfile.LogEnd
		if promise || (what != lostPromises && p.name != IdentityFile) {
			files = append(files, d.small.Path(p.name))
		}
	}
	if what != lostPromises {
		files = append(files, d.small.Path(smallfile.LogEnd))
	}
	return d.quarantine.Move("", files...)
}

// problemOf describes damage without the remedy for an operator.
func problemOf(err error) string {
	if damage, ok := errors.AsType[*disk.DamageError](err); ok {
		return fmt.Sprintf("%s is damaged at byte %d: %s", damage.File, damage.Offset, damage.What)
	}
	for _, missing := range []error{ErrSnapshotMissing, ErrLogMissing} {
		if errors.Is(err, missing) {
			return missing.Error()
		}
	}
	return err.Error()
}
