package persistence

import (
	"errors"
	"fmt"
	"path"
	"strconv"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/internal/smallfile"
)

// Names of the epoch files.
const (
	AcceptedEpochFile = smallfile.AcceptedEpoch // the newest epoch that this server has promised to follow
	CurrentEpochFile  = smallfile.CurrentEpoch  // the epoch of the history that this server holds
)

// ReadEpoch returns the number in an epoch file; ok is false if the file does not
// exist, as on a server that never took part in an ensemble. A file that holds
// anything else than what WriteEpoch writes is a *disk.DamageError: a server that
// forgets what it promised can let two leaders be elected.
func ReadEpoch(fsys disk.FS, dir, name string) (epoch uint32, ok bool, err error) {
	ok, err = smallfile.Dir{FS: fsys, Name: dir}.Read(name, func(text string) error {
		n, err := strconv.ParseUint(text, 10, 32)
		if err != nil || strconv.FormatUint(n, 10) != text {
			return errors.New("expected a decimal epoch")
		}
		epoch = uint32(n)
		return nil
	})
	return epoch, ok, err
}

// WriteEpoch replaces an epoch file. When it returns the new value is durable; a
// crash before leaves the old one.
func WriteEpoch(fsys disk.FS, dir, name string, epoch uint32) error {
	return smallfile.Dir{FS: fsys, Name: dir}.Write(name, fmt.Sprint(epoch))
}

// Epoch reads one of this server's epoch files; 0 when it has never been written. name is AcceptedEpochFile or
// CurrentEpochFile.
func (s *Store) Epoch(name string) (uint32, error) {
	epoch, found, err := ReadEpoch(s.o.FS, s.dir.EpochDir, name)
	if !found && s.restoreFromMemory(name, err) {
		epoch, _, err = ReadEpoch(s.o.FS, s.dir.EpochDir, name)
	}
	return epoch, err
}

// Epochs reads both of them for a history that ends at last. Whoever has logged a transaction of an epoch has promised to follow that
// epoch, and has all that was before it: a file that was lost, or brought back from an older copy, is written anew by that. There
// are none yet when the server ran alone before.
func (s *Store) Epochs(last messages.Zxid) (accepted, current uint32, err error) {
	if accepted, err = s.Epoch(AcceptedEpochFile); err != nil {
		return 0, 0, err
	}
	if current, err = s.Epoch(CurrentEpochFile); err != nil {
		return 0, 0, err
	}
	holds := current
	if holds == 0 {
		holds = last.Epoch()
	}
	promised := max(accepted, holds, last.Epoch())
	if promised != accepted {
		s.o.Notice(fmt.Sprintf("%s contains %d, but this server's history shows that it accepted epoch %d or later; rewriting the file",
			path.Join(s.dir.EpochDir, AcceptedEpochFile), accepted, promised))
		err = s.SetEpoch(AcceptedEpochFile, promised)
	}
	if err == nil && holds != current {
		err = s.SetEpoch(CurrentEpochFile, holds)
	}
	return promised, holds, err
}

// MayVote tells whether this server has all that it has ever acknowledged; see DataDir.MayVote.
func (s *Store) MayVote() bool { return s.dir.MayVote() }

// Synced tells, durably, that it has all that its leader has.
func (s *Store) Synced() error { return s.dir.Synced() }

// SetEpoch durably replaces an epoch file. It needs one fsync if PrepareEpoch has prepared the epoch, and otherwise two.
func (s *Store) SetEpoch(name string, epoch uint32) error {
	temp := s.nextEpochs.takeIntact(s.o.FS, epoch)
	if temp == "" {
		return WriteEpoch(s.o.FS, s.dir.EpochDir, name, epoch)
	}
	if err := disk.Publish(s.o.FS, temp, path.Join(s.dir.EpochDir, name)); err != nil {
		return fmt.Errorf("write epoch %d: %w", epoch, err)
	}
	return nil
}
