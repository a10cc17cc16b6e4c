package prep

import (
	"math"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Processor validates each write against the tree and everything that is proposed and not yet applied, in the order in which
// writes come. It turns a valid one into a transaction with the next zxid, and rejects all others. A transaction says what
// becomes true, not what was asked for, so no later stage can reject it.
type Processor struct {
	opts    stage.PrepOptions
	auth    *auth.Registry
	pending *pending
	last    messages.Zxid // zxid of the latest proposal
	epoch   uint32        // of the zxids to give out
	full    bool          // the disk of the log is full: only closing a session is accepted

	// Of the request that is being validated.
	zxid    messages.Zxid
	now     int64
	time    int64 // of its transaction: now, but for a put
	granted int   // bytes of the ACLs in its transaction so far
	ends    bool  // it ends a session of which more is left than this transaction takes: a later one answers it

	proposals      []messages.Proposal
	lastBatch      int                          // how many proposals the last one had, for the capacity of the next
	rejected       []messages.Completion        // requests of this server's own clients
	rejectedRemote []messages.RemoteCompletions // requests of other servers' clients
	syncs          []messages.SyncRequest
	owners         sessionOwners
	ensemble       *ensembleState                             // nil on a server that runs alone
	overQuota      func(root, what string, used, limit int64) // hears of soft quotas that are exceeded; may be nil
	beyondQuota    []string                                   // paths of writes that a hard quota has rejected
	overLimit      func(r *messages.Request, err error)       // hears of requests that have come to a limit; may be nil
	inFlight       inFlight
	endings        []ending
	firstPuts      map[messages.SessionID]messages.Zxid // see countsChild
	timeClose      func() (ended func())                // measures how long it takes to end a session; may be nil
}

// New makes the processor of a server whose tree is at the zxid last. overQuota is called when a soft quota is exceeded; it
// may be nil.
func New(o stage.PrepOptions, reg *auth.Registry, last messages.Zxid, overQuota func(root, what string, used, limit int64)) *Processor {
	return &Processor{opts: o, auth: reg, pending: newPending(), last: last, epoch: last.Epoch(), overQuota: overQuota}
}

// Lead makes it the processor of a leader: zxids are of that epoch, and each session has an owner among the servers.
func (p *Processor) Lead(epoch uint32) { p.epoch, p.owners = epoch, sessionOwners{} }

// Validate takes a batch of writes at nowMs (milliseconds since 1970), and returns how many of them it has taken: the others have
// to wait until more of what is proposed has been applied. t must not change meanwhile.
func (p *Processor) Validate(t *tree.Tree, items []messages.Request, nowMs int64) (taken int) {
	p.pending.tree = t
	p.now = nowMs
	var hints tree.Hints
	for taken < len(items) && !p.Crowded() {
		if next := items[taken:]; taken%tree.PrefetchGroup == 0 {
			hints = t.Prefetch(len(next), func(i int) string { return jute.PeekPath(next[i].Body) })
		}
		p.pending.hint = hints[taken%tree.PrefetchGroup]
		p.validate(&items[taken])
		taken++
	}
	p.pending.tree = nil
	return taken
}

// Applied trims the overlay: the tree has everything up to zxid.
func (p *Processor) Applied(zxid messages.Zxid) (trimmed int) {
	p.inFlight.applied(zxid)
	if e := p.ensemble; e != nil && e.changing <= zxid {
		e.changing = 0
	}
	return p.pending.trim(zxid)
}

// DiskFull says whether the log has room for more.
func (p *Processor) DiskFull(full bool) { p.full = full }

// Flush returns what has been decided since the last call. Rejected writes come first: the commit processor must know of
// them before a later write of the same session can be committed.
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

// Outstanding is how many changes in the overlay wait to be applied.
func (p *Processor) Outstanding() int { return p.pending.queue.Len() }

// next is the zxid of the next proposal. A full counter starts the next epoch, so that a counter never overflows into the
// epoch.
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
	if r.Op == messages.OpSync || r.Fresh && stage.ShowsState(r.Op) {
		p.sync(r)
		return
	}
	p.zxid, p.time, p.granted = p.next(), p.now, 0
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
		r = &messages.Request{Session: r.Session, Op: r.Op} // it answers nobody
	}
	p.propose(r, body)
}

// propose makes the transaction that a request becomes.
func (p *Processor) propose(r *messages.Request, body messages.TxnBody) {
	header := messages.TxnHeader{Zxid: p.zxid, Time: p.time, Session: r.Session, Xid: r.Xid, Op: r.Op}
	encoded, err := messages.EncodeTxn(&header, body)
	if err != nil {
		panic("prep: " + err.Error()) // a bug: no input can cause it
	}
	p.last = p.zxid
	p.inFlight.add(len(encoded))
	if p.proposals == nil {
		p.proposals = make([]messages.Proposal, 0, engine.BatchCap(p.lastBatch, 1))
	}
	p.proposals = append(p.proposals, messages.Proposal{Header: header, Origin: r.Origin, Ticket: r.Ticket, Encoded: encoded, Body: body})
}

// reject completes a request without a transaction. The answer takes the way to the server whose client asked.
func (p *Processor) reject(r *messages.Request, code messages.ErrCode, results []messages.ErrCode) {
	rejection := messages.Completion{Origin: r.Origin, Ticket: r.Ticket, After: p.last, Err: code, Results: results}
	if r.Origin == 0 {
		p.rejected = append(p.rejected, rejection)
		return
	}
	for i := range p.rejectedRemote {
		if p.rejectedRemote[i].Server == r.Origin {
			p.rejectedRemote[i].Items = append(p.rejectedRemote[i].Items, rejection)
			return
		}
	}
	p.rejectedRemote = append(p.rejectedRemote, messages.RemoteCompletions{Server: r.Origin, Items: []messages.Completion{rejection}})
}

// sync passes a sync on in its place among the writes, and a linearizable read in the same way. A read needn't see what is
// only proposed, so it doesn't wait for that.
func (p *Processor) sync(r *messages.Request) {
	if code := p.owners.check(r); code != messages.ErrOK {
		p.reject(r, code, nil)
		return
	}
	request := messages.SyncRequest{Server: r.Origin, Ticket: r.Ticket}
	if r.Op == messages.OpSync {
		request.After = p.last
	}
	p.syncs = append(p.syncs, request)
}

// admit rejects what needs no validation. On a full disk the code is NotReadOnly, the only one that says that the server serves
// reads only. Closing a session is always possible, because it frees room.
func (p *Processor) admit(r *messages.Request) messages.ErrCode {
	if code := p.owners.check(r); code != messages.ErrOK {
		return code
	}
	if p.full && r.Op != messages.OpCloseSession {
		return messages.ErrNotReadOnly
	}
	return p.checkLength(r, "bytes of a request", len(r.Body))
}

// decide calls the function of the operation. results is only for a multi that fails.
func (p *Processor) decide(r *messages.Request) (body messages.TxnBody, results []messages.ErrCode, code messages.ErrCode) {
	d := jute.NewFrozenDecoder(r.Body)
	switch r.Op {
	case messages.OpRejected:
		code, _ = stage.RejectedAs(r)
		return nil, nil, code
	case messages.OpCreate, messages.OpCreate2, messages.OpCreateContainer, messages.OpCreateTTL:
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
		req.Version = p.guardedVersion(&d, req.Path, req.Version)
		return ifDecoded(&d, func() (messages.TxnBody, messages.ErrCode) { return p.setACL(r, &req) })
	case messages.OpPut:
		req := jute.DecodePutRequest(&d)
		return ifDecoded(&d, func() (messages.TxnBody, messages.ErrCode) { return p.put(r, &req) })
	case messages.OpMulti:
		ops := jute.DecodeMulti(&d, false)
		if d.Err() != nil {
			return nil, nil, messages.ErrMarshalling
		}
		return p.multi(r, ops)
	case messages.OpReconfig:
		if fromServer(r) && len(r.Body) == 0 {
			body, code = p.restateMembers()
			return body, nil, code
		}
		req := jute.DecodeReconfigRequest(&d)
		return ifDecoded(&d, func() (messages.TxnBody, messages.ErrCode) { return p.reconfig(r, &req) })
	case messages.OpCreateSession:
		timeout, password := d.Int(), d.Buffer()
		return ifDecoded(&d, func() (messages.TxnBody, messages.ErrCode) { return p.createSession(r, timeout, password) })
	case messages.OpCloseSession:
		body, code = p.closeSession(r)
		return body, nil, code
	}
	return nil, nil, messages.ErrUnimplemented
}

// ifDecoded validates only what could be decoded.
func ifDecoded(d *jute.Decoder, validate func() (messages.TxnBody, messages.ErrCode),
) (messages.TxnBody, []messages.ErrCode, messages.ErrCode) {
	if d.Err() != nil {
		return nil, nil, messages.ErrMarshalling
	}
	body, code := validate()
	return body, nil, code
}

// fromServer tells whether the server itself asks. Then neither a session nor an ACL is checked.
func fromServer(r *messages.Request) bool { return r.Conn == 0 && r.Session == 0 }

// checkSession tells whether the session may write. Whether a local session lives, only its own server knows.
func (p *Processor) checkSession(r *messages.Request) messages.ErrCode {
	if fromServer(r) || r.Local {
		return messages.ErrOK
	}
	return p.pending.checkSession(r.Session)
}

// checkOwner checks the session of a create. A local session can't own a node, as no other server knows it. The code is the same
// within a multi, where a follower of ZooKeeper answers "session expired" although the session lives.
func (p *Processor) checkOwner(r *messages.Request, op messages.OpCode, flags int32) messages.ErrCode {
	if r.Local && stage.MakesEphemeral(op, flags) {
		return messages.ErrEphemeralOnLocalSession
	}
	return p.checkSession(r)
}

func (p *Processor) allowed(r *messages.Request, acl []messages.ACL, perm messages.Perm) bool {
	return fromServer(r) || p.auth.Allowed(acl, perm, r.Identities)
}

// nextVersion compares the version with the expected one (-1: any) and returns the next one.
func nextVersion(current, expected int32) (int32, messages.ErrCode) {
	if expected != -1 && expected != current {
		return 0, messages.ErrBadVersion
	}
	return current + 1, messages.ErrOK
}
