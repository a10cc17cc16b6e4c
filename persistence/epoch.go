package persistence

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"path"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// Names of the epoch files.
const (
	AcceptedEpochFile = "acceptedEpoch" // the newest epoch that this server has promised to follow
	CurrentEpochFile  = "currentEpoch"  // the epoch of the history that this server holds
)

// maxEpochFile is the maximum size of an epoch file in bytes.
const maxEpochFile = 64

// ReadEpoch returns the number in an epoch file; ok is false if the file does not
// exist, as on a server that never took part in an ensemble. A file that holds
// anything else than what WriteEpoch writes is a *disk.DamageError: a server that
// forgets what it promised can let two leaders be elected.
func ReadEpoch(fsys disk.FS, dir, name string) (epoch uint32, ok bool, err error) {
	file := path.Join(dir, name)
	b, err := disk.ReadSmallFile(fsys, file, maxEpochFile)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, false, nil
	}
	if err != nil {
		return 0, false, fmt.Errorf("read epoch: %w", err)
	}
	digits, _, _ := strings.Cut(string(b), " ")
	n, err := strconv.ParseUint(digits, 10, 32)
	if err != nil || string(b) != checkedLine(digits) || strconv.FormatUint(n, 10) != digits {
		return 0, false, &disk.DamageError{File: file, What: "expected a decimal epoch followed by a matching checksum",
			Remedy: "restore the file from a copy, or remove it while the other members have a leader; " +
				"the server then derives the epoch from its own history"}
	}
	return uint32(n), true, nil
}

// WriteEpoch replaces an epoch file. When it returns the new value is durable; a
// crash before leaves the old one.
func WriteEpoch(fsys disk.FS, dir, name string, epoch uint32) error {
	if err := disk.WriteFileAtomic(fsys, path.Join(dir, name), []byte(epochLine(epoch))); err != nil {
		return fmt.Errorf("write epoch %d: %w", epoch, err)
	}
	return nil
}

func epochLine(epoch uint32) string { return checkedLine(strconv.FormatUint(uint64(epoch), 10)) }

// checkedLine adds a checksum to a line of text, so that a person can read the file
// and a flipped bit cannot make it another number.
func checkedLine(text string) string {
	return fmt.Sprintf("%s crc32c=%08x\n", text, crc32.Checksum([]byte(text), disk.Castagnoli))
}

// Epoch reads one of this server's epoch files; 0 when it has never been written. name is AcceptedEpochFile or
// CurrentEpochFile.
func (s *Store) Epoch(name string) (uint32, error) {
	epoch, found, err := ReadEpoch(s.o.FS, s.dir.EpochDir, name)
	if !found && s.restoreFromMemory(name) {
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
	temp := s.takePrepared(epoch)
	if temp == "" {
		return WriteEpoch(s.o.FS, s.dir.EpochDir, name, epoch)
	}
	if err := disk.Publish(s.o.FS, temp, path.Join(s.dir.EpochDir, name)); err != nil {
		return fmt.Errorf("write epoch %d: %w", epoch, err)
	}
	return nil
}
