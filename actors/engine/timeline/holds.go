package timeline

import "github.com/troupekeeper/troupe/messages"

const (
	// holdsKept is the number of holds kept per period. It exceeds SlowestKept, because the leader's stages serve the clients of all members.
	holdsKept = 10 * SlowestKept
	minHoldUs = 1000
)

// Hold is the time for which a custom stage has delayed a write, including the wait for the stage.
type Hold struct {
	Stage   string // its id
	Session messages.SessionID
	Xid     int32
	Us      int64
}

func (h Hold) micros() int64 { return h.Us }

// Held records that a custom stage has delayed a request, if that is a write and the delay is among the longest.
func (t *Timeline) Held(stage string, r *messages.Request, us int64) {
	if us >= minHoldUs && r.Op.IsWrite() && t.holds.qualifies(us) {
		addSlowest(&t.holds, Hold{Stage: stage, Session: r.Session, Xid: r.Xid, Us: us}, holdsKept)
	}
}

// Holds returns the longest holds of the same periods as Slowest, longest first. Each lasted at least a millisecond.
func (t *Timeline) Holds() []Hold { return listSlowest(&t.holds, 2*holdsKept) }
