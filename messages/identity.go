package messages

import (
	"encoding/json"
	"fmt"
	"strconv"
)

// EnsembleID identifies an ensemble. It is random and created once, at bootstrap. 0 means that there is none yet.
type EnsembleID uint64

// String returns 16 hexadecimal digits.
func (id EnsembleID) String() string { return fmt.Sprintf("%016x", uint64(id)) }

// MarshalJSON implements json.Marshaler. The id is a string, because JSON numbers lose precision beyond 53 bits.
func (id EnsembleID) MarshalJSON() ([]byte, error) { return json.Marshal(id.String()) }

// UnmarshalJSON implements json.Unmarshaler.
func (id *EnsembleID) UnmarshalJSON(data []byte) error { return unmarshalHex(data, (*uint64)(id)) }

// DirectoryID identifies a data directory. It is the random database id in the directory's snapshots and log. 0 means unknown.
type DirectoryID uint64

// String returns 16 hexadecimal digits.
func (id DirectoryID) String() string { return EnsembleID(id).String() }

// MarshalJSON implements json.Marshaler.
func (id DirectoryID) MarshalJSON() ([]byte, error) { return json.Marshal(id.String()) }

// UnmarshalJSON implements json.Unmarshaler.
func (id *DirectoryID) UnmarshalJSON(data []byte) error { return unmarshalHex(data, (*uint64)(id)) }

func unmarshalHex(data []byte, id *uint64) error {
	var text string
	if err := json.Unmarshal(data, &text); err != nil || text == "" {
		return err
	}
	n, err := strconv.ParseUint(text, 16, 64)
	if err != nil {
		return fmt.Errorf("invalid id %q: expected up to 16 hexadecimal digits", text)
	}
	*id = n
	return nil
}

// Roster holds the ids of an ensemble and of its members' data directories. It can be copied as a value, because the Entries slice is
// never modified.
type Roster struct {
	Ensemble  EnsembleID `json:"ensemble"`
	CreatedMs int64      `json:"created_ms"` // when the id was created, in Unix milliseconds
	// Epoch is the epoch of the last leader that proposed the id, or 0 if a standalone server created it.
	Epoch uint32 `json:"epoch"`
	// Confirmed is true once a quorum has stored the ensemble id. Until then, a later leader may choose a different id.
	Confirmed bool          `json:"confirmed"`
	Entries   []RosterEntry `json:"entries"` // sorted by server id; former members keep their entry
}

// RosterEntry identifies the data directory that is allowed to vote under a server id.
type RosterEntry struct {
	Server    ServerID    `json:"server"`
	Address   string      `json:"address"`   // the first address in the server's server.N line; empty if it was never a member
	Directory DirectoryID `json:"directory"` // 0 if the server has not presented a directory id yet
	// Admitted is false while Directory is replacing a previous directory. Neither directory may vote during that time.
	Admitted bool `json:"admitted"`
	// Version determines which of two entries for the same server id is newer. Its epoch is that of the leader that wrote the entry.
	Version Zxid `json:"version"`
}

// Credentials are the data that a server presents in the handshake of an election or learner link.
type Credentials struct {
	Server    ServerID
	Directory DirectoryID
	Roster    Roster // the newest roster that the server knows
	Admitted  bool   // the directory has been admitted under this server id at some time
	Member    bool   // an ensemble member with this server id has used the directory, even if its ensemble had no ensemble id
	Empty     bool   // the directory holds no transaction
	Trusted   bool   // the directory may vote before it is admitted, for example because it has an "initialize" file
}

// RosterUpdate carries the leader's roster to a learner that presented Credentials. Serial increases during a leader's term.
type RosterUpdate struct {
	Serial uint64
	Roster Roster
}

// RosterAck reports that a learner has durably stored the roster from a RosterUpdate.
type RosterAck struct {
	Serial uint64
}

// DigestQuery asks a learner to compute the digest of its tree after the transactions that were committed before this message.
type DigestQuery struct{}

// TreeDigest is the digest of a tree at a zxid. The leader sends its own digest to learners that presented Credentials, during
// synchronization and after a DigestQuery.
type TreeDigest struct {
	Zxid Zxid
	Sum  uint64
}

// DigestMismatch is the last message that a learner sends to the leader when their digests differ.
type DigestMismatch struct {
	Own TreeDigest
}
