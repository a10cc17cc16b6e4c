package guarantees

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/cluster/guarantees/internal/model"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// G1: each write is executed at most once, an acknowledged write is in the log, and a write that failed is not.

// transaction is an entry of the log.
type transaction struct {
	header   messages.TxnHeader
	body     messages.TxnBody // nil for a restore
	restored []model.Node
	known    moment   // when the test reported it
	request  *request // nil if no recorded client has requested it; Check determines it
}

// Node is the stored state of a node.
type Node struct {
	Path    string
	Data    []byte
	ACL     []messages.ACL
	Owner   messages.Owner
	Stat    messages.Stat
	Creates int64 // how many children were ever created
}

// Committed records the next committed transaction. The test must report all of them, in order and from the service's first start on.
// The caller must not change the body afterward.
func (h *History) Committed(header messages.TxnHeader, body messages.TxnBody) {
	h.addTransaction(&transaction{header: header, body: body})
}

// Restored records that the next transaction is the restore of a backup, which ends all sessions and replaces all nodes.
func (h *History) Restored(zxid messages.Zxid, nodes []Node) {
	t := &transaction{header: messages.TxnHeader{Zxid: zxid}}
	for _, n := range nodes {
		t.restored = append(t.restored, model.Node(n))
	}
	h.addTransaction(t)
}

func (h *History) addTransaction(t *transaction) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if last := h.lastZxid(); t.header.Zxid <= last {
		h.violate("G1", "the log has %v after %v", t.header.Zxid, last)
		return
	}
	t.known, h.log = h.now(), append(h.log, t)
}

func (h *History) lastZxid() messages.Zxid {
	if len(h.log) == 0 {
		return 0
	}
	return h.log[len(h.log)-1].header.Zxid
}

// inLog reports whether a zxid names a state of the service.
func (h *History) inLog(z messages.Zxid) bool {
	_, ok := slices.BinarySearchFunc(h.log, z, func(t *transaction, z messages.Zxid) int { return cmp.Compare(t.header.Zxid, z) })
	return ok || z == 0
}

// beyondLog reports whether a reply is newer than a log that is not complete yet.
func (c *checker) beyondLog(z messages.Zxid) bool { return !c.complete && z > c.lastZxid() }

// matchLog finds the request of each transaction.
func (c *checker) matchLog() {
	type key struct {
		session messages.SessionID
		xid     int32
	}
	writes := map[key][]*request{} // more than one if a client restarts its xids
	for _, r := range c.requests {
		r.committed = 0
		if r.op.IsWrite() {
			k := key{r.conn.session, r.xid}
			writes[k] = append(writes[k], r)
		}
	}
	for _, t := range c.log {
		t.request = nil
		if s := c.sessionByID[t.header.Session]; s != nil && t.header.Xid != 0 && t.header.Op != messages.OpCreateSession {
			c.match(t, s, writes[key{s.id, t.header.Xid}])
		}
	}
	for _, r := range c.requests {
		switch {
		case !r.placed():
		case r.outcome == succeeded && r.isWrite():
			c.expect(r.committed == r.zxid || c.beyondLog(r.zxid), "G1", "the log lacks the acknowledged write %v", r)
			r.committed = r.zxid
		case !c.options.ZooKeeper: // its failed writes and its elections use zxids too
			c.expect(c.inLog(r.zxid) || c.beyondLog(r.zxid), "G1", "%v shows a state that is not in the log", r)
		}
	}
}

// match chooses the request of a transaction among the writes that have its session and xid.
func (c *checker) match(t *transaction, s *session, writes []*request) {
	z := t.header.Zxid
	unanswered := slices.DeleteFunc(slices.Clone(writes), func(r *request) bool { return r.outcome != unknown || r.committed != 0 })
	i := slices.IndexFunc(writes, func(r *request) bool { return r.outcome == succeeded && r.zxid == z })
	switch {
	case i >= 0:
		t.request = writes[i]
	case len(unanswered) > 0:
		t.request = unanswered[max(0, slices.IndexFunc(unanswered, t.resembles))]
	case c.stopped || s.connections[0].resumes:
		return // the request was not recorded
	case len(writes) == 0:
		c.fail("G1", "%v is a write of session %v with the xid %d, which the client has not sent", z, s.id, t.header.Xid)
		return
	case writes[len(writes)-1].committed != 0:
		c.fail("G1", "%v was executed a second time as %v", writes[len(writes)-1], z)
		return
	default:
		c.fail("G1", "%v was committed as %v, contrary to its reply", writes[len(writes)-1], z)
		return
	}
	t.request.committed = z
}

// resembles reports whether a request contains the paths and the values of the transaction.
func (t *transaction) resembles(r *request) bool {
	if closes := t.header.Op == messages.OpCloseSession; closes || r.op == messages.OpCloseSession {
		return r.op == t.header.Op
	}
	return !slices.ContainsFunc(model.Changes(t.body), func(change messages.TxnBody) bool {
		path, data := jute.AppendString(nil, messages.TxnPath(change)), []byte(nil) // with its length, so that /a differs from /ab
		switch c := change.(type) {
		case *messages.CreateTxn:
			path, data = []byte(strings.TrimRight(c.Path, "0123456789")), c.Data
		case *messages.SetDataTxn:
			data = c.Data
		}
		return !bytes.Contains(r.body, path) || !bytes.Contains(r.body, data)
	})
}
