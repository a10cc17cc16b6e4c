package prep

import (
	"slices"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// lastWrites lists the sessions of the proposals that the tree has not applied yet. A reconnect waits only for the proposals of its own
// session, so clients can still reconnect and read while the writes of others are stuck behind slow or full disks.
//
// It is a queue instead of a map, because writes are far more frequent than reconnects. A run of proposals from one session has one entry.
type lastWrites struct{ engine.FIFO[sessionWrite] }

type sessionWrite struct {
	session messages.SessionID
	zxid    messages.Zxid
}

func (w *lastWrites) add(session messages.SessionID, zxid messages.Zxid) {
	if items := w.Items(); len(items) > 0 && items[len(items)-1].session == session {
		items[len(items)-1].zxid = zxid
		return
	}
	w.Add(sessionWrite{session, zxid})
}

func (w *lastWrites) applied(zxid messages.Zxid) {
	items, n := w.Items(), 0
	for n < len(items) && items[n].zxid <= zxid {
		n++
	}
	w.Drop(n)
}

// of returns the zxid of a session's last proposal, or 0 if the tree has applied it. After a withdrawn speculation it may be too high.
func (w *lastWrites) of(session messages.SessionID) messages.Zxid {
	for _, write := range slices.Backward(w.Items()) {
		if write.session == session {
			return write.zxid
		}
	}
	return 0
}
