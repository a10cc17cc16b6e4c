package guarantees

import (
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/cluster/guarantees/internal/model"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// outcome is what a client knows about its request.
type outcome uint8

const (
	unknown   outcome = iota // there is no reply
	succeeded                // the request was executed
	rejected                 // the request failed, and the model must agree
	refused                  // the request failed for a reason outside the model, such as a full disk
)

// request is a request and its reply.
type request struct {
	conn           *Connection
	index          int // in conn.requests
	xid            int32
	op             messages.OpCode
	body           []byte
	identities     []messages.Identity // of the connection when the request was sent
	keeper         bool                // the connection counts as ClickHouse's
	sent, answered moment

	outcome outcome
	header  jute.ReplyHeader
	reply   []byte           // follows the header
	code    messages.ErrCode // of the header, or the first error in a multi
	zxid    messages.Zxid    // of the state that the reply shows; 0 unless the request succeeded or was rejected

	// committed is the zxid of a write's transaction, or 0 if it has none. Check determines it.
	committed messages.Zxid
}

// String describes the request for a report.
func (r *request) String() string {
	text := fmt.Sprintf("%v#%d %s of %s at %s (sent at %v", r.op, r.xid, r.paths(), r.conn.client, r.conn.server, r.sent.time)
	switch {
	case r.outcome == succeeded:
		return fmt.Sprintf("%s, answered at %v with zxid %v)", text, r.answered.time, r.zxid)
	case r.outcome != unknown:
		return fmt.Sprintf("%s, %q at %v with zxid %v)", text, r.code, r.answered.time, r.header.Zxid)
	case r.committed != 0:
		return fmt.Sprintf("%s, outcome unknown to the client, committed as %v)", text, r.committed)
	}
	return text + ", outcome unknown)"
}

// paths describes the nodes that the request concerns.
func (r *request) paths() string {
	d := jute.NewDecoder(r.body)
	switch r.op {
	case messages.OpMulti:
		var parts []string
		for _, op := range r.multiOps() {
			parts = append(parts, op.Op.String()+" "+jute.PeekPath(single(op).Body))
		}
		return fmt.Sprintf("[%.400s]", strings.Join(parts, ", "))
	case messages.OpListWithOptions:
		return string(jute.DecodeListRequest(&d, r.op).Path)
	}
	return jute.PeekPath(r.body)
}

// multiOps returns the operations of a multi, and nil for any other request.
func (r *request) multiOps() []jute.MultiOp {
	if r.op != messages.OpMulti {
		return nil
	}
	d := jute.NewDecoder(r.body)
	return jute.DecodeMulti(&d, false)
}

// needsKeeper reports whether the request has one of Keeper's operations. A server refuses it until it knows that every member has
// keeper.compatible.
func (r *request) needsKeeper() bool { return r.op.IsKeeper() || jute.HasKeeperOp(r.multiOps()) }

// placed reports whether the reply shows the state at its zxid.
func (r *request) placed() bool { return r.outcome == succeeded || r.outcome == rejected }

// isWrite reports whether the request becomes a transaction if it succeeds. That is not true of closing a local session, and ZooKeeper
// does not support a check outside a multi.
func (r *request) isWrite() bool {
	return r.op.IsWrite() && r.op != messages.OpCloseSession && r.op != messages.OpCheck
}

// result decodes the reply. An error reply may be followed by its reason or by the results of a multi, but no other reply has further
// bytes.
func (r *request) result() (model.Result, error) {
	d := jute.NewDecoder(r.reply)
	result := model.Decode(r.op, r.header.Err, &d, r.keeper)
	if r.op == messages.OpMulti && r.header.Err != messages.ErrOK && !r.conn.givesReasons && len(r.reply) > 0 {
		results := model.Decode(r.op, messages.ErrOK, &d, r.keeper)
		if len(results.Parts) > 0 && results.Failure() != r.header.Err {
			return result, fmt.Errorf("none of the results after %v has that code", result)
		}
		if r.header.Err == messages.ErrQuotaExceeded { // the model has ZooKeeper's form, without the code in the header
			result = results
		}
	}
	if rest := d.Rest(); d.Err() == nil && len(rest) > 0 && (!r.conn.givesReasons || jute.DecodeRejection(rest) == nil) {
		return result, fmt.Errorf("%d unexpected bytes follow %v", len(rest), result)
	}
	return result, d.Err()
}

// recordReply records the reply to the request.
func (r *request) recordReply(header jute.ReplyHeader, body []byte) {
	h := r.conn.history
	r.answered, r.header, r.reply, r.code = h.now(), header, body, header.Err
	if r.op == messages.OpMulti {
		d := jute.NewDecoder(body)
		r.code = model.Decode(r.op, header.Err, &d, false).Failure()
	}
	switch {
	case r.code == messages.ErrOK:
		r.outcome, r.zxid = succeeded, header.Zxid
	case r.code == messages.ErrSessionExpired || r.code == messages.ErrSessionMoved, r.op.IsWrite() && slices.Contains(h.refusals, r.code):
		r.outcome = refused
	case r.code == messages.ErrUnimplemented && r.needsKeeper():
		r.outcome = refused
	default:
		r.outcome, r.zxid = rejected, header.Zxid
	}
}
