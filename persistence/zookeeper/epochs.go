package zookeeper

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/persistence/disk"
)

const (
	currentEpoch  = "currentEpoch"
	acceptedEpoch = "acceptedEpoch"
	updatingEpoch = "updatingEpoch" // written by 3.4; the server stopped between saving a snapshot and saving its epoch
	epochLimit    = 1 << 10         // maximum size of an epoch file in bytes; real files are far smaller

	otherMemberRemedy = "use the data directory of another member"
)

// epochs reads a member's epoch files. They must be consistent with the last transaction, as ZooKeeper requires at startup. Otherwise
// the member might follow a leader that it has promised not to follow.
func (r *reader) epochs() error {
	dir := path.Join(r.o.DataDir, versionDir)
	last := r.state.Last.Epoch()
	current, found, err := r.epoch(path.Join(dir, currentEpoch), last)
	if err != nil {
		return err
	}
	accepted, also, err := r.epoch(path.Join(dir, acceptedEpoch), max(last, current))
	if err != nil {
		return err
	}
	r.state.Member = found || also
	if last > current {
		if current, err = r.interrupted(dir, last); err != nil {
			return err
		}
	}
	if accepted < current {
		return &disk.DamageError{File: path.Join(dir, acceptedEpoch),
			What: fmt.Sprintf("the accepted epoch %d is less than the current epoch %d", accepted, current), Remedy: otherMemberRemedy}
	}
	r.state.Current, r.state.Accepted = current, accepted
	return nil
}

// interrupted returns the epoch of a server that stopped after it had received its leader's data but before it had stored the leader's
// epoch.
func (r *reader) interrupted(dir string, last uint32) (uint32, error) {
	epoch, found, err := r.epoch(path.Join(dir, currentEpoch+disk.TempSuffix), 0)
	if err != nil {
		return 0, err
	}
	if !found {
		epoch = last
		if found, err = r.exists(path.Join(dir, updatingEpoch)); err != nil {
			return 0, err
		}
	}
	if !found || epoch < last {
		return 0, &disk.DamageError{File: path.Join(dir, currentEpoch),
			What: fmt.Sprintf("the epoch is older than the last transaction, %v", r.state.Last), Remedy: otherMemberRemedy}
	}
	return epoch, nil
}

// epoch reads a file that contains a decimal epoch. It returns fallback if the file does not exist.
func (r *reader) epoch(name string, fallback uint32) (epoch uint32, found bool, err error) {
	b, err := disk.ReadSmallFile(r.fs, name, epochLimit)
	if errors.Is(err, fs.ErrNotExist) {
		return fallback, false, nil
	}
	if err != nil {
		return 0, false, err
	}
	line, _, _ := strings.Cut(string(b), "\n")
	v, err := strconv.ParseUint(strings.TrimSuffix(line, "\r"), 10, 32)
	if err != nil {
		return 0, false, &disk.DamageError{File: name, What: fmt.Sprintf("expected an epoch number, found %q", line),
			Remedy: otherMemberRemedy}
	}
	return uint32(v), true, nil
}
