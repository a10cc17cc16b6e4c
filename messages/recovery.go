package messages

import (
	"encoding/json"
	"fmt"
	"slices"
)

// An ensemble that has lost the majority of its servers for good goes on with the survivors when an operator orders it (troupe recover).
// The mark of that is a node, which every server copies with the rest of the data: it tells a leader who belongs to the time before.

// RecoveryPath is the node of the last such recovery. It stands below ConfigPath, where nobody but a superuser writes.
const RecoveryPath = ConfigPath + "/recovery"

// RecoveryGap is by how many epochs at least a recovered ensemble begins above all that a survivor knows of: the lost servers may have
// promised a few more. Elections come nowhere near so many, so a gap of this size means a recovery.
const RecoveryGap = 1 << 16

// RecoveryEpoch is the lowest epoch with which an ensemble may be recovered when the survivors know of epochs up to highest. A recovery
// adds an offset that distinguishes it from other recoveries.
func RecoveryEpoch(highest uint32) uint32 { return (highest/RecoveryGap + 2) * RecoveryGap }

// RecoveryMark is the data of RecoveryPath.
type RecoveryMark struct {
	Epoch     uint32 `json:"epoch"`   // the first one of the recovered ensemble
	TimeMs    int64  `json:"time_ms"` // since 1970
	Server    int    `json:"server"`  // whose data the ensemble went on with,
	LastEpoch uint32 `json:"last_epoch"`
	LastZxid  Zxid   `json:"last_zxid"` // and where that ended
	Survivors []int  `json:"survivors"`
	// Lost are the lines of the members that were given up and haven't come back with a new data folder: server.N=…
	Lost []string `json:"lost"`
	// GivenUp are the lines of the members that this recovery and earlier ones gave up, newest first. Unlike Lost it keeps a line when
	// the id returns, because the new member may be another machine.
	GivenUp []string `json:"given_up,omitempty"`
	// Earlier are the earlier recoveries in this history, oldest first.
	Earlier []RecoveryFork `json:"earlier,omitempty"`
}

// RecoveryFork is the point at which a recovery left the history that lost members may have continued.
type RecoveryFork struct {
	Epoch     uint32 `json:"epoch"` // the first one of the recovered ensemble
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

// ForkedFrom returns the recovery at which this history left another one, which has the current epoch current and ends at last. ok is
// false if no recovery left any of its transactions behind.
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

// Continues reports whether this history contains the recovery of another mark. Either mark may be nil.
func (m *RecoveryMark) Continues(other *RecoveryMark) bool {
	switch {
	case other == nil:
		return true
	case m == nil:
		return false
	case len(m.Earlier) == 0 && m.LastEpoch >= other.Epoch: // written by a release that did not record earlier recoveries
		return true
	}
	return slices.ContainsFunc(m.Forks(), func(f RecoveryFork) bool { return f.Epoch == other.Epoch })
}

// Encode is the data of the node.
func (m *RecoveryMark) Encode() []byte {
	text, err := json.Marshal(m)
	if err != nil {
		panic("recovery mark: " + err.Error()) // it has numbers and strings only
	}
	return text
}

// ParseRecoveryMark reads the data of the node.
func ParseRecoveryMark(data []byte) (*RecoveryMark, error) {
	m := &RecoveryMark{}
	if err := json.Unmarshal(data, m); err != nil {
		return nil, fmt.Errorf("%s: %w", RecoveryPath, err)
	}
	return m, nil
}

// Survived tells whether a server was there when the ensemble was recovered.
func (m *RecoveryMark) Survived(id ServerID) bool { return slices.Contains(m.Survivors, int(id)) }
