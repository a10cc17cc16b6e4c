package prep

import (
	"bytes"
	"math"
	"slices"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/internal/clientcode"
	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Processor validates writes in arrival order against the tree plus all transactions that are proposed but not yet applied. It turns
// each valid write into a transaction with the next zxid and rejects the others. A transaction describes the resulting state rather
// than the request, so no later stage can reject it.
type Processor struct {
	opts    stage.PrepOptions
	auth    *auth.Registry
	pending *pending
	last    messages.Zxid // zxid of the latest proposal
	epoch   uint32        // epoch of the zxids to assign
	full    bool          // the log's disk is full, so only closeSession is accepted

	neverUsedMs int64 // see stage.SweepOptions.NeverUsed

	refusal func(*tree.Tree, *messages.Request) *messages.Rejection // see custom.NewCodecGuard; may be nil

	// See contain.go.
	panicked  func(r *messages.Request, reason any) // called when a request causes a panic; if nil, the panic is not recovered
	applied   messages.Zxid                         // the tree has applied at least the transactions up to this zxid
	discarded messages.Zxid                         // the overlay lacks the changes up to this zxid

	// State of the request that is being validated.
	zxid    messages.Zxid
	now     int64
	time    int64 // timestamp of the request's transaction; the current time, except for a put
	granted int   // total bytes of the ACLs in the request's transaction so far
	removed int64 // total bytes of the deletes that the request's recursive removals have produced so far
	limited bool  // the request has exceeded a limit
	ends    bool  // the request closes a session in several transactions, and a later transaction answers it

	encoder        messages.TxnEncoder
	proposals      []messages.Proposal
	lastBatch      int                          // size of the last batch, used to size the next one
	rejected       []messages.Completion        // on a standalone server
	rejectedRemote []messages.RemoteCompletions // on a leader, by server; 0 is this one
	syncs          []messages.SyncRequest
	owners         sessionOwners
	lastWrites     lastWrites                                 // only on a leader
	ensemble       *ensembleState                             // nil on a standalone server
	overQuota      func(root, what string, used, limit int64) // called when a soft quota is exceeded; may be nil
	beyondQuota    []string                                   // paths of writes rejected by a hard quota
	exceededQuotas []string                                   // paths of those quotas
	quotaChanges   quotaChanges
	subtreeCache   policy.Cache
	stageNodes     []policy.StageNode
	sender         policy.Client                        // the result of client, which therefore allocates nothing
	overLimit      func(r *messages.Request, err error) // called when a request exceeds a limit; may be nil
	inFlight       inFlight
	memory         memoryLedger
	endings        []ending
	firstPuts      map[messages.SessionID]messages.Zxid // see countsChild
	timeClose      func() (ended func())                // measures how long closing a session takes; may be nil
}

// New returns the processor for a server whose tree has applied all transactions up to the given zxid. overQuota, if not nil, is called
// when a soft quota is exceeded.
func New(o stage.PrepOptions, reg *auth.Registry, last messages.Zxid, overQuota func(root, what string, used, limit int64)) *Processor {
	p := &Processor{opts: o, auth: reg, pending: newPending(), last: last, applied: last, epoch: last.Epoch(), overQuota: overQuota}
	if o.Keeper.Enabled() {
		p.pending.newChildren = newChildren{}
	}
	return p
}

// Lead switches the processor to leader mode, in which it assigns zxids in the given epoch and tracks session owners.
func (p *Processor) Lead(epoch uint32) { p.epoch, p.owners = epoch, sessionOwners{} }

// Validate processes a batch of writes at time nowMs (Unix milliseconds) and returns how many it consumed. The rest must wait until
// more proposed transactions have been applied. t may change only while the processor pauses (pace.go).
func (p *Processor) Validate(t *tree.Tree, items []messages.Request, nowMs int64) (taken int) {
	p.pending.tree = t
	p.now = nowMs
	p.pending.settleUsage()
	var hints tree.Hints
	for taken < len(items) && !p.Crowded() && !p.waitsForQuota(&items[taken]) {
		if next := items[taken:]; taken%tree.PrefetchGroup == 0 {
			hints = t.Prefetch(len(next), func(i int) string { return jute.PeekPath(next[i].Body) })
		}
		p.pending.hint = hints[taken%tree.PrefetchGroup]
		p.validateContained(&items[taken])
		taken++
	}
	p.pending.tree = nil
	return taken
}

// Applied removes the changes up to zxid from the overlay of pending changes, after the tree has applied them.
func (p *Processor) Applied(zxid messages.Zxid) (trimmed int) {
	p.applied = max(p.applied, zxid)
	p.inFlight.applied(zxid)
	p.memory.applied(zxid)
	p.lastWrites.applied(zxid)
	if e := p.ensemble; e != nil && e.changing <= zxid {
		e.changing = 0
	}
	return p.pending.trim(zxid)
}

// DiskFull sets whether the log's disk is full.
func (p *Processor) DiskFull(full bool) { p.full = full }

// Flush returns the results since the last call. Rejected writes come first, because the commit processor must learn of a rejection
// before a later write of the same session can be committed.
func (p *Processor) Flush() messages.Outbox {
	var out messages.Outbox
	if len(p.rejected) > 0 {
		out = out.To(messages.SlotCommit, &messages.Completions{Items: p.rejected})
		p.rejected = nil
	}
	for i := range p.rejectedRemote {
		for part := range messages.Batches(p.rejectedRemote[i].Items, (*messages.Completion).Size) {
			out = out.To(messages.SlotNext, &messages.RemoteCompletions{Server: p.rejectedRemote[i].Server, Items: part})
		}
	}
	p.rejectedRemote = nil
	if len(p.proposals) > 0 {
		out = out.To(messages.SlotNext, &messages.Proposals{Items: p.proposals})
		p.lastBatch = len(p.proposals)
		p.inFlight.sent(p.last)
		p.proposals = nil
	}
	if len(p.syncs) > 0 {
		out = out.To(messages.SlotNext, &messages.SyncRequests{Items: p.syncs})
		p.syncs = nil
	}
	return out
}

// Outstanding returns the number of pending changes, which are proposed but not yet applied.
func (p *Processor) Outstanding() int { return p.pending.queue.Len() }

// next returns the zxid of the next proposal. When the counter is exhausted it starts a new epoch, so that the counter never overflows
// into the epoch bits.
func (p *Processor) next() messages.Zxid {
	if p.last.Epoch() == p.epoch && p.last.Counter() == math.MaxUint32 {
		p.epoch++
	}
	if p.last.Epoch() != p.epoch {
		return messages.MakeZxid(p.epoch, 1)
	}
	return p.last + 1
}

func (p *Processor) validate(r *messages.Request) {
	if r.Op == messages.OpSync || r.Fresh && r.Op.IsRead() {
		p.sync(r)
		return
	}
	if p.refusal != nil {
		if by := p.refusal(p.pending.tree, r); by != nil {
			r = new(stage.RejectedBy(r, messages.ErrSystemError, by))
		}
	}
	p.zxid, p.time, p.granted, p.removed = p.next(), p.now, 0, 0
	p.memory.holder = holder{}
	p.limited = false
	var body messages.TxnBody
	var results []messages.ErrCode
	code := p.admit(r)
	if code == messages.ErrOK {
		body, results, code = p.decide(r)
	}
	if code != messages.ErrOK {
		p.reject(r, code, results)
		return
	}
	if p.ends {
		p.ends = false
		r = &messages.Request{Session: r.Session, Op: r.Op} // this transaction answers no request
	}
	p.propose(r, body)
}

// propose turns a validated request into a transaction and queues it.
func (p *Processor) propose(r *messages.Request, body messages.TxnBody) {
	header := messages.TxnHeader{Zxid: p.zxid, Time: p.time, Session: r.Session, Xid: r.Xid, Op: r.Op}
	if r.Op.IsKeeper() {
		header.Op = equivalentOp(body)
	}
	encoded, err := p.encode(&header, body)
	if err != nil {
		panic("prep: " + err.Error()) // a bug: no input can cause it
	}
	p.last = p.zxid
	p.inFlight.add(len(encoded))
	p.memory.propose(p.zxid)
	if p.owners != nil {
		p.lastWrites.add(r.Session, p.zxid)
	}
	if p.proposals == nil {
		p.proposals = make([]messages.Proposal, 0, engine.BatchCap(p.lastBatch, 1))
	}
	p.proposals = append(p.proposals, messages.Proposal{Header: header, Origin: r.Origin, Ticket: r.Ticket, Encoded: encoded, Body: body})
}

// reject completes a request without a transaction. In an ensemble, the leader actor forwards the result to the client's server once a
// quorum has confirmed that the state behind the rejection was current.
func (p *Processor) reject(r *messages.Request, code messages.ErrCode, results []messages.ErrCode) {
	rejection := messages.Completion{Origin: r.Origin, Ticket: r.Ticket, After: p.last, Err: code, Results: results}
	p.memory.request = growth{}
	if results != nil && p.limited {
		rejection.Rejection = &clientcode.AtLimit
	}
	if r.Op == messages.OpSetACL && slices.Contains(probeResults, code) {
		rejection.Rejection = p.ownerRejection(r)
	}
	if code == messages.ErrOutOfMemory && r.Op != messages.OpRejected {
		p.rejectForMemory(r, &rejection)
	}
	if r.Op == messages.OpRejected {
		if stageCode, _ := stage.RejectedAs(r); stageCode == code { // the checks in admit take precedence over the stage
			rejection.Rejection = stage.RejectionOf(r)
		}
	}
	p.complete(rejection)
}

// complete queues a rejection for the server that the request came from.
func (p *Processor) complete(rejection messages.Completion) {
	if p.owners == nil { // a standalone server
		p.rejected = append(p.rejected, rejection)
		return
	}
	for i := range p.rejectedRemote {
		if p.rejectedRemote[i].Server == rejection.Origin {
			p.rejectedRemote[i].Items = append(p.rejectedRemote[i].Items, rejection)
			return
		}
	}
	p.rejectedRemote = append(p.rejectedRemote, messages.RemoteCompletions{Server: rejection.Origin, Items: []messages.Completion{rejection}})
}

// sync forwards a sync or a linearizable read, keeping its position among the writes. A read does not need to see uncommitted
// transactions, so it does not wait for them.
func (p *Processor) sync(r *messages.Request) {
	if code := p.owners.check(r); code != messages.ErrOK {
		p.reject(r, code, nil)
		return
	}
	request := messages.SyncRequest{Server: r.Origin, Ticket: r.Ticket}
	switch {
	case stage.IsBarrier(r):
		request.After = min(p.lastWrites.of(r.Session), p.last)
	case r.Op == messages.OpSync:
		request.After = p.last
	}
	p.syncs = append(p.syncs, request)
}

// admit runs the checks that precede validation. On a full disk it returns NotReadOnly, because that is the only error code that tells
// a client that the server is read-only. Closing a session is always allowed, because it frees space.
func (p *Processor) admit(r *messages.Request) messages.ErrCode {
	if code := p.owners.check(r); code != messages.ErrOK {
		return code
	}
	if p.full && r.Op != messages.OpCloseSession {
		return messages.ErrNotReadOnly
	}
	size := len(r.Body)
	if r.Op == messages.OpRejected {
		_, was := stage.RejectedAs(r)
		size = len(was.Body)
	}
	return p.checkLength(r, "bytes in the request", size)
}

// decide calls the handler for the request's operation. `results` is set only for a failed multi.
func (p *Processor) decide(r *messages.Request) (body messages.TxnBody, results []messages.ErrCode, code messages.ErrCode) {
	d := jute.NewBorrowingDecoder(r.Body) // the encoder later moves the values out of the request
	switch r.Op.Base() {
	case messages.OpRejected:
		code, _ = stage.RejectedAs(r)
		return nil, nil, code
	case messages.OpCreate:
		req := jute.DecodeCreateRequest(&d, r.Op)
		return ifDecoded(&d, func() (messages.TxnBody, messages.ErrCode) { return p.create(r, r.Op, &req) })
	case messages.OpDelete:
		req := jute.DecodePathVersion(&d)
		req.Version = p.guardedVersion(&d, req.Path, req.Version)
		return ifDecoded(&d, func() (messages.TxnBody, messages.ErrCode) { return p.delete(r, &req) })
	case messages.OpDeleteContainer:
		path := d.String()
		return ifDecoded(&d, func() (messages.TxnBody, messages.ErrCode) { return p.deleteContainer(r, path) })
	case messages.OpSetData:
		req := jute.DecodeSetDataRequest(&d)
		req.Version = p.guardedVersion(&d, req.Path, req.Version)
		return ifDecoded(&d, func() (messages.TxnBody, messages.ErrCode) { return p.setData(r, &req) })
	case messages.OpSetACL:
		req := jute.DecodeSetACLRequest(&d)
		if p.importOpensSubtree(&req) {
			return nil, nil, messages.ErrInvalidACL
		}
		req.Version = p.guardedVersion(&d, req.Path, req.Version)
		return ifDecoded(&d, func() (messages.TxnBody, messages.ErrCode) { return p.setACL(r, &req) })
	case messages.OpPut:
		req := jute.DecodePutRequest(&d)
		return ifDecoded(&d, func() (messages.TxnBody, messages.ErrCode) { return p.put(r, &req) })
	case messages.OpMulti:
		return p.multi(r)
	case messages.OpReconfig:
		if fromServer(r) && len(r.Body) == 0 {
			body, code = p.restateMembers()
			return body, nil, code
		}
		req := jute.DecodeReconfigRequest(&d)
		return ifDecoded(&d, func() (messages.TxnBody, messages.ErrCode) { return p.reconfig(r, &req) })
	case messages.OpCreateSession:
		timeout, password := d.Int(), bytes.Clone(d.Buffer())
		return ifDecoded(&d, func() (messages.TxnBody, messages.ErrCode) { return p.createSession(r, timeout, password) })
	case messages.OpCloseSession:
		body, code = p.closeSession(r)
		return body, nil, code
	}
	if r.Op.IsKeeper() && r.Op.IsWrite() {
		body, code = p.keeperWrite(r, &d)
		return body, nil, code
	}
	return nil, nil, messages.ErrUnimplemented
}

// ifDecoded calls validate only if decoding succeeded.
func ifDecoded(d *jute.Decoder, validate func() (messages.TxnBody, messages.ErrCode),
) (messages.TxnBody, []messages.ErrCode, messages.ErrCode) {
	if d.Err() != nil {
		return nil, nil, messages.ErrMarshalling
	}
	body, code := validate()
	return body, nil, code
}

// fromServer reports whether the server itself issued the request. Such requests skip the session and ACL checks.
func fromServer(r *messages.Request) bool { return r.Conn == 0 && r.Session == 0 }

// checkSession returns an error code if the session may not write. Local sessions are always accepted, because only their own server
// knows whether they are alive.
func (p *Processor) checkSession(r *messages.Request) messages.ErrCode {
	if fromServer(r) || r.Local {
		return messages.ErrOK
	}
	return p.pending.checkSession(r.Session)
}

// checkOwner checks the session of a create. A local session cannot own a node, because no other server knows about the session. The
// same error code is returned for a create inside a multi. This differs from ZooKeeper, where a follower returns "session expired" for
// such a multi even though the session is alive.
func (p *Processor) checkOwner(r *messages.Request, op messages.OpCode, flags int32) messages.ErrCode {
	if r.Local && stage.MakesEphemeral(op, flags) {
		return messages.ErrEphemeralOnLocalSession
	}
	return p.checkSession(r)
}

// nextVersion checks the current version against the expected one (-1 matches any) and returns the next version.
func nextVersion(current, expected int32) (int32, messages.ErrCode) {
	if expected != -1 && expected != current {
		return 0, messages.ErrBadVersion
	}
	return current + 1, messages.ErrOK
}
