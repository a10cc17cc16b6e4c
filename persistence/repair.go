package persistence

import (
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// ErrRepairable marks an error of a member's store that Store.Repair resolves. See StoreOptions.Repairable.
var ErrRepairable = errors.New("the data can be copied from another member")

// repairableError adds ErrRepairable to an error without changing its text.
type repairableError struct{ error }

func (e repairableError) Unwrap() []error { return []error{e.error, ErrRepairable} }

// repairable marks an error from reading this server's files, if a leader's data may replace them. That is not so for data that no ensemble
// has adopted, or if dataLogDir is wrong.
func (s *Store) repairable(err error) error {
	d := s.dir
	if err == nil || !s.o.Repairable || errors.Is(err, disk.ErrFiles) {
		return err
	}
	id, _, _ := readIdentity(s.o.FS, d.EpochDir)
	kind, _, originErr := s.readOrigin()
	standalone := kind == standaloneOrigin || (originErr != nil && id.Indispensable)
	hasEpoch := s.promised() || exists(s.o.FS, path.Join(d.EpochDir, CurrentEpochFile))
	neverMember := !id.Member && !hasEpoch && d.MayVote()
	if standalone || (neverMember && s.hasHistory()) || d.hasOtherLog() {
		return err
	}
	return repairableError{err}
}

// hasOtherLog reports whether the log directory has changed since the last run, or contains the log of another server.
func (d *DataDir) hasOtherLog() bool {
	end, _ := d.readLogEnd()
	segments, _ := txnlog.ListSegments(d.fs, d.LogDir)
	return (end.dir != "" && end.dir != d.LogDir) || slices.ContainsFunc(segments, func(segment txnlog.Segment) bool {
		id, err := txnlog.ReadDatabaseID(d.fs, segment)
		return err == nil && id != d.DatabaseID
	})
}

// open validates the directory and loads its identity. Damage that a repair can resolve is recorded instead of returned.
func (s *Store) open() error {
	missing := s.dir.missing
	if missing != nil {
		missing = s.repairable(missing)
		if !errors.Is(missing, ErrRepairable) {
			return missing
		}
	}
	err := s.loadIdentity()
	if err != nil && !errors.Is(err, ErrRepairable) {
		return err
	}
	s.openDamage = errors.Join(missing, err)
	return nil
}

// Reopen repeats the checks of OpenStore if they have found repairable damage. Its error is never ErrRepairable; the next Recover reports
// the damage that remains.
func (s *Store) Reopen() error {
	if s.openDamage == nil {
		return nil
	}
	if s.dir.missing != nil {
		if err := s.dir.validate(); err != nil {
			return err
		}
	}
	return s.open()
}

// smallFileChecks lists the small files that a member reads when it loads its data.
func (s *Store) smallFileChecks() []smallFileCheck {
	return []smallFileCheck{
		{AcceptedEpochFile, func() error { _, err := s.Epoch(AcceptedEpochFile); return err }},
		{CurrentEpochFile, func() error { _, err := s.Epoch(CurrentEpochFile); return err }},
		{originName, func() error { _, _, err := s.readOrigin(); return err }},
		{RecoveryFile, func() error { _, err := s.StoredRecovery(); return err }},
		{logEndName, func() error { _, err := s.dir.readLogEnd(); return err }},
	}
}

type smallFileCheck struct {
	name string
	read func() error
}

// checkRepairable returns the damage that keeps a member from loading its data, apart from that in its snapshots and its log.
func (s *Store) checkRepairable() error {
	if s.openDamage != nil || !s.o.Repairable {
		return s.openDamage
	}
	for _, c := range s.smallFileChecks() {
		err := c.read()
		if err != nil && s.restoreFromMemory(c.name) {
			err = c.read()
		}
		if err != nil {
			return s.repairable(err)
		}
	}
	return nil
}

// restoreFromMemory rewrites a small file that a running server has failed to read, and reports whether it has.
func (s *Store) restoreFromMemory(name string) bool {
	if s.files == nil {
		return false
	}
	file := path.Join(s.dir.EpochDir, name)
	f, replaced := s.files.smallFiles()[file], false
	s.files.locked(func() { replaced = f != nil && s.files.anchors[0].lost() })
	if f == nil || replaced { // the directory may belong to another server now
		return false
	}
	kept, err := s.rewriteSmallFile(file, f)
	if err == nil {
		s.noteRepair(Repair{Problem: file + " was missing, damaged or unreadable", Action: "rewrote the file from memory", Kept: kept})
	}
	return err == nil
}

// Repair moves this member's history and its damaged files aside, and turns the directory into a new one that does not vote until it has
// synchronized. The caller must know of a leader that was elected without this server, and the log must be closed. The argument cause is
// the error with ErrRepairable, and renewal must be random.
//
// After a crash at any step, the directory is either unchanged or does not vote, and whatever it still loads is a prefix of its history.
func (s *Store) Repair(cause error, renewal uint64) error {
	s.closeKeptLog()
	d := s.dir
	prefix, err := d.nextKeptPrefix()
	if err == nil {
		err = d.distrust()
	}
	if err == nil {
		err = s.renewIdentity(prefix, renewal)
	}
	if err == nil {
		err = s.moveHistoryAside(prefix)
	}
	if err != nil {
		return fmt.Errorf("repair the data directory: %w", err)
	}
	d.Fresh, d.missing, s.openDamage = true, nil, nil
	s.noteRepair(Repair{
		Problem: problemOf(cause), Action: "moved the history aside, to replace it with the leader's",
		Kept: path.Join(d.LogDir, prefix+"*") + " " + path.Join(d.SnapshotDir, prefix+"*"),
	})
	return nil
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

// renewIdentity gives the directory an id that no ensemble has admitted.
func (s *Store) renewIdentity(prefix string, renewal uint64) error {
	if s.identityErr != nil {
		if err := s.dir.moveAsideIfExists(prefix, path.Join(s.dir.EpochDir, IdentityFile)); err != nil {
			return err
		}
		s.identityErr = nil
	}
	id := s.Identity().renewed(renewal)
	id.Member = false
	return s.SetIdentity(id)
}

// moveHistoryAside moves the newest files first. An intact acceptedEpoch stays, and so does an intact membership.
func (s *Store) moveHistoryAside(prefix string) error {
	d := s.dir
	snapshots, segments, err := d.list()
	if err != nil {
		return err
	}
	var files []string
	for _, segment := range slices.Backward(segments) {
		files = append(files, segment.Path)
	}
	for _, snapshot := range snapshots {
		files = append(files, snapshot.Path)
	}
	membership := smallFileCheck{MembershipFile, func() error { _, _, err := s.Membership(); return err }}
	for _, c := range append(s.smallFileChecks(), membership) {
		if (c.name != AcceptedEpochFile && c.name != MembershipFile) || c.read() != nil {
			files = append(files, path.Join(d.EpochDir, c.name))
		}
	}
	for _, file := range files {
		if err := d.moveAsideIfExists(prefix, file); err != nil {
			return err
		}
	}
	return nil
}

func (d *DataDir) moveAsideIfExists(prefix, file string) error {
	if !exists(d.fs, file) {
		return nil
	}
	return d.moveAside(prefix, file)
}

// wasRenewed reports whether a repair or a move has given the directory a new id. It has then belonged to an ensemble.
func (d *DataDir) wasRenewed() bool {
	id, _, _ := readIdentity(d.fs, d.EpochDir)
	return id.Renewal != 0 && uint64(id.Directory) == d.DatabaseID^id.Renewal
}
