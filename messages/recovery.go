package messages

import (
	"encoding/json"
	"fmt"
	"slices"
)

// An ensemble that has permanently lost a majority of its servers can continue with the survivors if an operator runs `troupe recover`.
// The recovery is recorded in a znode called the recovery mark, which every server replicates with the rest of the data. A leader uses
// the mark to recognize servers whose state predates the recovery.

// RecoveryPath is the znode that records the last recovery. It is under ConfigPath, where only a superuser can write.
const RecoveryPath = ConfigPath + "/recovery"

// RecoveryGap is the minimum difference between the first epoch of a recovered ensemble and the highest epoch known to any survivor.
// The gap is needed because the lost servers may have accepted a few higher epochs. Ordinary elections never come close to using this
// many epochs, so such a gap implies a recovery.
const RecoveryGap = 1 << 16

// RecoveryEpoch returns the lowest epoch that a recovered ensemble may start with, given the highest epoch known to the survivors. Each
// recovery adds its own offset to this epoch, so that different recoveries can be distinguished.
func RecoveryEpoch(highest uint32) uint32 { return (highest/RecoveryGap + 2) * RecoveryGap }

// RecoveryMark is the data of the znode at RecoveryPath.
type RecoveryMark struct {
	Epoch     uint32 `json:"epoch"`   // first epoch of the recovered ensemble
	TimeMs    int64  `json:"time_ms"` // Unix milliseconds
	Server    int    `json:"server"`  // the server whose data the ensemble continued with
	LastEpoch uint32 `json:"last_epoch"`
	LastZxid  Zxid   `json:"last_zxid"` // the last zxid in that server's history
	Survivors []int  `json:"survivors"`
	// Lost holds the server.N lines of the members that the recovery removed and that have not returned with a new data directory.
	Lost []string `json:"lost"`
	// GivenUp holds the server.N lines of the members that this recovery and earlier recoveries removed, newest first. Unlike Lost, it
	// keeps a line after a server with that id has rejoined, because the new member may be a different machine.
	GivenUp []string `json:"given_up,omitempty"`
	// Earlier lists the previous recoveries in this history, oldest first.
	Earlier []RecoveryFork `json:"earlier,omitempty"`
}

// RecoveryFork is the point at which the recovered ensemble's history diverged from the old history, to which the lost members may have
// added more transactions.
type RecoveryFork struct {
	Epoch     uint32 `json:"epoch"` // first epoch of the recovered ensemble
	LastEpoch uint32 `json:"last_epoch"`
	LastZxid  Zxid   `json:"last_zxid"`
}

// Forks returns all recoveries in this history, oldest first. A nil mark has none.
func (m *RecoveryMark) Forks() []RecoveryFork {
	if m == nil {
		return nil
	}
	return append(slices.Clone(m.Earlier), RecoveryFork{m.Epoch, m.LastEpoch, m.LastZxid})
}

// ForkedFrom returns the recovery at which this history diverged from another history. The arguments are the current epoch and the last
// zxid of the other history. ok is false if no recovery discarded any of the other history's transactions.
func (m *RecoveryMark) ForkedFrom(current uint32, last Zxid) (f RecoveryFork, ok bool) {
	for _, f := range m.Forks() {
		if current >= f.Epoch || last.Epoch() >= f.Epoch {
			continue
		}
		if current > f.LastEpoch || last > f.LastZxid && (current == f.LastEpoch || current == 0) {
			return f, true
		}
	}
	return RecoveryFork{}, false
}

// Continues reports whether this mark's history includes the recovery that the other mark describes. Either mark may be nil.
func (m *RecoveryMark) Continues(other *RecoveryMark) bool {
	switch {
	case other == nil:
		return true
	case m == nil:
		return false
	case len(m.Earlier) == 0 && m.LastEpoch >= other.Epoch: // a stored mark may lack the list of earlier recoveries
		return true
	}
	return slices.ContainsFunc(m.Forks(), func(f RecoveryFork) bool { return f.Epoch == other.Epoch })
}

// Encode returns the data of the znode.
func (m *RecoveryMark) Encode() []byte {
	text, err := json.Marshal(m)
	if err != nil {
		panic("failed to encode the recovery mark: " + err.Error()) // unreachable: it has only numbers and strings
	}
	return text
}

// ParseRecoveryMark parses the data of the znode.
func ParseRecoveryMark(data []byte) (*RecoveryMark, error) {
	m := &RecoveryMark{}
	if err := json.Unmarshal(data, m); err != nil {
		return nil, fmt.Errorf("%s: %w", RecoveryPath, err)
	}
	return m, nil
}

// Survived reports whether a server was one of the survivors of the recovery.
func (m *RecoveryMark) Survived(id ServerID) bool { return slices.Contains(m.Survivors, int(id)) }
