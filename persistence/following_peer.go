package persistence

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// FollowingPeerPath returns the path of the file in which this server records that another member follows ZooKeeper. The file is used
// only when this server itself is not configured to follow ZooKeeper.
func (s *Store) FollowingPeerPath() string { return path.Join(s.dir.EpochDir, "followingPeer") }

// FollowingPeer returns the member that SetFollowingPeer has recorded, or 0 if there is none.
func (s *Store) FollowingPeer() (messages.ServerID, error) {
	file := s.FollowingPeerPath()
	b, err := disk.ReadSmallFile(s.o.FS, file, followingLimit)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("read the id of the member that follows ZooKeeper: %w", err)
	}
	body, _, _ := strings.Cut(string(b), " crc32c=")
	id, err := strconv.ParseUint(body, 10, 8)
	if err != nil || string(b) != checkedLine(body) {
		return 0, &disk.DamageError{File: file, What: "expected a server id followed by a matching checksum",
			Lost:   "the record of which member follows ZooKeeper",
			Remedy: "make sure that followZookeeper is set on all members or on none, then delete the file"}
	}
	return messages.ServerID(id), nil
}

// SetFollowingPeer durably records a member that follows a ZooKeeper. An id of 0 deletes the record.
func (s *Store) SetFollowingPeer(id messages.ServerID) (err error) {
	if id != 0 {
		err = disk.WriteFileAtomic(s.o.FS, s.FollowingPeerPath(), []byte(checkedLine(strconv.Itoa(int(id)))))
	} else if err = s.o.FS.Remove(s.FollowingPeerPath()); err == nil || errors.Is(err, fs.ErrNotExist) {
		err = s.o.FS.SyncDir(s.dir.EpochDir)
	}
	if err != nil {
		return fmt.Errorf("store the id of the member that follows ZooKeeper: %w", err)
	}
	return nil
}
