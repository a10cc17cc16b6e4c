package guarantees

import (
	"fmt"
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// outcome is what a client knows about its request.
type outcome uint8

const (
	unknown   outcome = iota // there is no reply, or an error that does not depend on the nodes
	succeeded                // the request was executed
	rejected                 // the state of the nodes did not allow the request
)

// request is a request and its reply.
type request struct {
	conn           *Connection
	xid            int32
	op             messages.OpCode
	path           string
	watch          bool
	changes        []change
	restore        *jute.SetWatches
	sent, answered moment

	outcome outcome
	code    messages.ErrCode
	zxid    messages.Zxid // of the reply; 0 if the outcome is unknown
	shown   *state        // the node that a read returned
	names   []string      // the children that a listing returned, sorted

	// committed is the zxid of a write's transaction, or 0 if none is known. For an unanswered write, Check infers it from reads.
	committed messages.Zxid
}

type changeKind uint8

const (
	creates changeKind = iota
	sets
	deletes
)

// change is the effect that a write, or one operation of a multi, has on a node if it succeeds.
type change struct {
	by         *request
	index      int // in the multi
	kind       changeKind
	path       string
	value      uint64 // hash of the data
	sequential bool   // the path still lacks its sequence number
	ephemeral  bool
	swept      bool           // the node is a container or has a TTL
	recursive  bool           // the descendants are deleted too
	optional   bool           // the request may succeed without this effect, as Keeper's operations do
	stat       *messages.Stat // from the reply to a setData
}

// String describes the request for a report.
func (r *request) String() string {
	text := fmt.Sprintf("%v#%d %s of %s at %s (sent at %v", r.op, r.xid, r.path, r.conn.client, r.conn.server, r.sent.time)
	switch {
	case r.outcome == rejected:
		return fmt.Sprintf("%s, %q at %v with zxid %v)", text, r.code, r.answered.time, r.zxid)
	case r.outcome == succeeded:
		return fmt.Sprintf("%s, answered at %v with zxid %v)", text, r.answered.time, r.zxid)
	case r.committed != 0:
		return fmt.Sprintf("%s, outcome unknown to the client, committed as %v)", text, r.committed)
	}
	return text + ", outcome unknown)"
}

// isWrite reports whether the request becomes a transaction if it succeeds. That is not true of closing a local session, and ZooKeeper
// does not support a check outside a multi.
func (r *request) isWrite() bool {
	return r.op.IsWrite() && r.op != messages.OpCloseSession && r.op != messages.OpCheck
}

func (r *request) isListing() bool {
	return r.op == messages.OpGetChildren || r.op == messages.OpGetChildren2
}

// decode records the body of a request. A malformed request has no effect on the history, because the server rejects it.
func (r *request) decode(d *jute.Decoder) {
	switch r.op.Base() {
	case messages.OpGetData, messages.OpExists, messages.OpGetChildren:
		read := jute.DecodePathWatch(d)
		r.path, r.watch = string(read.Path), read.Watch
	case messages.OpFilteredList, messages.OpFilteredListWithStats, messages.OpListWithOptions:
		list := jute.DecodeListRequest(d, r.op)
		r.path, r.watch = string(list.Path), list.Watch
	case messages.OpRemoveWatches:
		r.path = jute.DecodePathMode(d).Path
	case messages.OpSetWatches:
		r.restore = new(jute.DecodeSetWatches(d, r.op))
	case messages.OpCreate:
		r.addChanges(jute.MultiOp{Op: r.op, Record: jute.DecodeCreateRequest(d, r.op)})
	case messages.OpSetData:
		r.addChanges(jute.MultiOp{Op: r.op, Record: jute.DecodeSetDataRequest(d)})
	case messages.OpDelete:
		r.addChanges(jute.MultiOp{Op: r.op, Record: jute.DecodePathVersion(d)})
	case messages.OpCreateIfNotExists, messages.OpRemoveRecursive, messages.OpTryRemove:
		r.addChanges(jute.MultiOp{Op: r.op, Record: jute.DecodeKeeperWrite(d, r.op)})
	case messages.OpMulti:
		r.addChanges(jute.DecodeMulti(d, false)...)
	}
}

func (r *request) addChanges(ops ...jute.MultiOp) {
	optional := jute.HasKeeperOp(ops)
	for i, op := range ops {
		c := change{by: r, index: i, kind: deletes, optional: optional}
		switch record := op.Record.(type) {
		case jute.CreateRequest:
			flags := record.Flags
			c.kind, c.path, c.value = creates, record.Path, xxhash.Sum64(record.Data)
			c.sequential = flags == stage.FlagSequential || flags == stage.FlagEphemeralSequential || flags == stage.FlagPersistentSequentTTL
			c.ephemeral = flags == stage.FlagEphemeral || flags == stage.FlagEphemeralSequential
			c.swept = op.Op == messages.OpCreateContainer || flags >= stage.FlagContainer
		case jute.SetDataRequest:
			c.kind, c.path, c.value = sets, record.Path, xxhash.Sum64(record.Data)
		case jute.RemoveRecursiveRequest:
			c.path, c.recursive = record.Path, true
		case jute.PathVersion:
			if op.Op == messages.OpDelete || op.Op == messages.OpTryRemove {
				c.path = record.Path
			}
		}
		if c.path != "" {
			r.changes, r.path = append(r.changes, c), c.path
		}
	}
}

// decodeReply records the reply to the request.
func (r *request) decodeReply(h jute.ReplyHeader, d *jute.Decoder) {
	var results []jute.MultiResult
	if r.code = h.Err; r.code == messages.ErrOK {
		results = r.decodeResults(d)
	}
	for _, result := range results {
		if result.Op == messages.OpError && r.code == messages.ErrOK {
			r.code = result.Err
		}
	}
	switch r.code {
	case messages.ErrOK:
		r.outcome, r.zxid = succeeded, h.Zxid
		r.recordSuccess(results)
	case messages.ErrNoNode, messages.ErrNodeExists, messages.ErrBadVersion, messages.ErrNotEmpty, messages.ErrNoChildrenForEphemerals:
		r.outcome, r.zxid = rejected, h.Zxid
		if r.code == messages.ErrNoNode && (r.op == messages.OpGetData || r.op == messages.OpExists || r.isListing()) {
			r.shown = &state{by: r}
		}
	}
	if r.shown != nil {
		r.shown.at = r.zxid
	}
}

// decodeResults decodes the body of a reply without an error. For a write, it returns the result of each operation.
func (r *request) decodeResults(d *jute.Decoder) []jute.MultiResult {
	switch r.op.Base() {
	case messages.OpGetData:
		reply := jute.DecodeDataReply(d)
		r.shown = &state{by: r, exists: true, stat: &reply.Stat, value: new(xxhash.Sum64(reply.Data))}
	case messages.OpExists:
		r.shown = &state{by: r, exists: true, stat: new(jute.DecodeStat(d))}
	case messages.OpGetChildren:
		reply := jute.DecodeChildrenReply(d, r.op)
		r.shown, r.names = &state{by: r, exists: true}, slices.Sorted(slices.Values(reply.Children))
		if r.op == messages.OpGetChildren2 {
			r.shown.stat = &reply.Stat
		}
	case messages.OpCreate:
		return []jute.MultiResult{{Op: r.op, Path: d.String()}}
	case messages.OpSetData:
		return []jute.MultiResult{{Op: r.op, Stat: jute.DecodeStat(d)}}
	case messages.OpMulti:
		return jute.DecodeMultiResults(d)
	}
	return nil
}

func (r *request) recordSuccess(results []jute.MultiResult) {
	for i := range r.changes {
		c := &r.changes[i]
		switch {
		case c.index >= len(results):
		case c.kind == sets:
			c.stat = &results[c.index].Stat
		case c.sequential:
			c.path, c.sequential = results[c.index].Path, false
		}
	}
}
