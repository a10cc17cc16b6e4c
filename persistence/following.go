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

// FollowingFile is the name of the file that records how this server's data relates to a ZooKeeper ensemble.
const FollowingFile = "following"

const followingLimit = 4096

// FollowingState describes how this server's data relates to the ZooKeeper ensemble that it follows or has followed.
type FollowingState string

// Values of FollowingState. If FollowingFile does not exist, the data was never replicated from a running ZooKeeper.
const (
	FollowingCopy    FollowingState = "copy"    // the data is a prefix of ZooKeeper's history
	FollowingOver    FollowingState = "over"    // the takeover is complete, and this ensemble continues the history
	FollowingDiffers FollowingState = "differs" // the data differs from ZooKeeper's and must not be used
)

// Following is the durable record of how this server's data relates to a ZooKeeper ensemble.
type Following struct {
	State  FollowingState `json:"state"`
	Epoch  uint32         `json:"epoch,omitempty"`  // ZooKeeper's last epoch, in state FollowingOver
	Zxid   messages.Zxid  `json:"zxid,omitempty"`   // the end of ZooKeeper's history, or the first transaction after which the data differed
	Reason string         `json:"reason,omitempty"` // description of the difference
}

// Following returns the state that SetFollowing stored, or the zero value if there is none.
func (s *Store) Following() (Following, error) {
	return ReadFollowing(s.o.FS, path.Dir(s.dir.EpochDir))
}

// ReadFollowing is like Store.Following for the data directory of a server, running or not.
func ReadFollowing(fsys disk.FS, dataDir string) (f Following, err error) {
	file := path.Join(dataDir, ownFolder, FollowingFile)
	b, err := disk.ReadSmallFile(fsys, file, followingLimit)
	if errors.Is(err, fs.ErrNotExist) {
		return f, nil
	}
	if err != nil {
		return f, fmt.Errorf("read the state of following ZooKeeper: %w", err)
	}
	body, _, _ := strings.Cut(string(b), " crc32c=")
	if string(b) != checkedLine(body) {
		err = errors.New("missing or incorrect checksum")
	} else if err = json.Unmarshal([]byte(body), &f); err == nil {
		switch f.State {
		case FollowingCopy, FollowingOver, FollowingDiffers:
		default:
			err = fmt.Errorf("unknown state %q", f.State)
		}
	}
	if err != nil {
		return Following{}, &disk.DamageError{File: file, What: err.Error(),
			Lost:   "the record of whether this server has taken over from ZooKeeper",
			Remedy: "copy the file from another member of this server's ensemble"}
	}
	return f, nil
}

// SetFollowing durably replaces the stored state.
func (s *Store) SetFollowing(f Following) error {
	const maxReason = 1024 // keeps the file below followingLimit
	if len(f.Reason) > maxReason {
		f.Reason = f.Reason[:maxReason]
	}
	text, err := json.Marshal(f)
	if err == nil {
		err = disk.WriteFileAtomic(s.o.FS, path.Join(s.dir.EpochDir, FollowingFile), []byte(checkedLine(string(text))))
	}
	if err != nil {
		return fmt.Errorf("store the state of following ZooKeeper (%s): %w", f.State, err)
	}
	return nil
}
