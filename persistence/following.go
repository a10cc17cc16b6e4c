package persistence

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/internal/smallfile"
)

// FollowingFile is the name of the file that records how this server's data relates to a ZooKeeper ensemble.
const FollowingFile = smallfile.Following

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
func (s *Store) Following() (Following, error) { return s.dir.following() }

// ReadFollowing is like Store.Following for the data directory of a server, running or not.
func ReadFollowing(fsys disk.FS, dataDir string) (Following, error) {
	return dirAt(fsys, dataDir, "").following()
}

func (d *DataDir) following() (f Following, err error) {
	_, err = d.small.Read(FollowingFile, func(text string) error {
		err := json.Unmarshal([]byte(text), &f)
		if err == nil && !slices.Contains([]FollowingState{FollowingCopy, FollowingOver, FollowingDiffers}, f.State) {
			err = fmt.Errorf("unknown state %q", f.State)
		}
		return err
	})
	return f, err
}

// SetFollowing durably replaces the stored state.
func (s *Store) SetFollowing(f Following) error {
	const maxReason = 1024 // earlier releases read at most 4 KiB
	if len(f.Reason) > maxReason {
		f.Reason = f.Reason[:maxReason]
	}
	text, err := json.Marshal(f)
	if err != nil {
		return err
	}
	return s.dir.small.Write(FollowingFile, string(text))
}

// FollowingPeerPath returns the path of the file in which this server records that another member follows ZooKeeper. The file is used
// only when this server itself is not configured to follow ZooKeeper.
func (s *Store) FollowingPeerPath() string { return s.dir.small.Path(smallfile.FollowingPeer) }

// FollowingPeer returns the member that SetFollowingPeer has recorded, or 0 if there is none.
func (s *Store) FollowingPeer() (messages.ServerID, error) {
	var id uint64
	_, err := s.dir.small.Read(smallfile.FollowingPeer, func(text string) (err error) {
		id, err = strconv.ParseUint(text, 10, 8)
		return err
	})
	return messages.ServerID(id), err
}

// SetFollowingPeer durably records a member that follows a ZooKeeper. An id of 0 deletes the record.
func (s *Store) SetFollowingPeer(id messages.ServerID) error {
	if id == 0 {
		return s.dir.small.Remove(smallfile.FollowingPeer)
	}
	return s.dir.small.Write(smallfile.FollowingPeer, strconv.Itoa(int(id)))
}
