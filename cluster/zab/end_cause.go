package zab

import (
	"errors"

	"github.com/troupekeeper/troupe/persistence/disk"
)

// EndCause classifies the end of a role. The peer decides by the cause, and uses the reason only for logs and status.
type EndCause uint8

const (
	// EndedOther is any other end, including a link that the other side has closed or refused.
	EndedOther EndCause = iota
	// EndedCutOff means that the leader and this learner, or this leader and a quorum, were out of contact until a timeout expired. The
	// other servers may have considered this server absent while it still served clients.
	EndedCutOff
	// EndedDiskFull means that a write to this server's own disk failed with disk.ErrFull, so another attempt would fail in the same way.
	EndedDiskFull
	// EndedLeftBehind means that the leader has rejected this server because its data predates a recovery. An operator must intervene.
	EndedLeftBehind
	// EndedUnreachable means that this learner could not connect to its leader's quorum port.
	EndedUnreachable
	// EndedOtherHistory means that the leader and a learner have different transactions under the same zxids.
	EndedOtherHistory
)

var errOtherHistory = errors.New("have different data under the same zxids")

// causeOf returns the cause for an error that ends a learner's role.
func causeOf(err error) EndCause {
	switch {
	case errors.Is(err, disk.ErrFull):
		return EndedDiskFull
	case errors.Is(err, errLeftBehind):
		return EndedLeftBehind
	case errors.Is(err, errOtherHistory):
		return EndedOtherHistory
	}
	return EndedOther
}
