package sim

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// checkRejection verifies that a committed state explains the error of a write. That state includes the session's earlier writes and
// everything that clients had seen when the write was sent, and it is not newer than the reply. A rejection that was based on a lost
// proposal has no such state.
func (v *visit) checkRejection(q question, h jute.ReplyHeader, body []byte) {
	hist, code := v.c.w.history, h.Err
	if code == messages.ErrOK {
		d := jute.NewDecoder(body)
		for _, result := range jute.DecodeMultiResults(&d) {
			if code == messages.ErrOK {
				code = result.Err
			}
		}
	}
	if code == messages.ErrSessionExpired || code == messages.ErrSessionMoved {
		return
	}
	floor := q.write.floor
	for number, z := range hist.xids[v.c.session] {
		if number < q.xid {
			floor = max(floor, z)
		} else if z <= h.Zxid {
			v.errorf("rejected requests", "%v#%d was rejected at %v, after the later request %d was committed as %v", q.op, q.xid, h.Zxid, number, z)
		}
	}
	for z := h.Zxid; z >= floor; z = hist.before(z) {
		if hist.explains(q, code, z) {
			v.c.w.stats.add("rejection explained by the history")
			return
		}
		if z == 0 {
			break
		}
	}
	v.errorf("rejected requests", "%v#%d of %s returned %q, which no state from %v to %v explains", q.op, q.xid, q.path, code, floor, h.Zxid)
}

// explains reports whether a write can fail with an error in the state after a transaction. All operations of a multi have the same path.
func (h *history) explains(q question, code messages.ErrCode, z messages.Zxid) bool {
	node, parent := h.at(q.path, z), h.at(messages.ParentPath(q.path), z)
	switch code {
	case messages.ErrNoNode:
		return !parent.exists || !node.exists && q.op.Base() != messages.OpCreate
	case messages.ErrNodeExists:
		return node.exists
	case messages.ErrBadVersion:
		return node.exists && (q.op == messages.OpMulti || q.write.version != -1 && q.write.version != node.version)
	case messages.ErrNotEmpty:
		return len(h.children(q.path, z)) > 0
	case messages.ErrNoChildrenForEphemerals:
		return parent.owner != 0
	case messages.ErrEphemeralOnLocalSession:
		return h.w.plan.localSessions && !h.w.plan.localUpgrading
	}
	return h.w.abilities != nil && h.w.abilities.explains(q, code, z)
}
