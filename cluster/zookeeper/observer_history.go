package zookeeper

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/zookeeper/txn"
)

// This file delivers ZooKeeper's transactions to the learner and matches them with pending client requests.

// takeHistory processes the history that the leader has sent so far, and reports whether it was valid and without gaps.
func (o *Observer) takeHistory() bool {
	history := o.unconfirmed
	o.unconfirmed = nil
	for _, t := range history {
		if o.transaction(t); o.step != joinCopying {
			return false
		}
	}
	return true
}

// transaction forwards a transaction to the learner and completes the request that produced it.
func (o *Observer) transaction(t *txn.Txn) {
	zxid := t.Header.Zxid
	known := zxid <= o.last
	if !known && !zxid.Follows(o.last) {
		o.disconnect("gap in the history: ZooKeeper's leader at %s sent transaction %v after %v", o.status.Leader, zxid, o.last)
		return
	}
	if o.status.Quiet = 0; known {
		// When ZooKeeper's leader cannot decode a request, it sends a rejection that reuses the zxid of another transaction.
		if r := o.answered(&t.Header); r != nil {
			o.complete(r, t.Err, t.Results)
		}
		return
	}
	if err := messages.CheckImportedSession(t.Header.Session); err != nil {
		o.stop("%v; then restart this server with an empty data directory", err)
		return
	}
	if o.sync.step != syncWaiting && zxid.Epoch() > o.last.Epoch() {
		o.newEpoch(zxid.Epoch())
	}
	p := messages.Proposal{Header: t.Header, Body: o.sessions.apply(&t.Header, o.ownMembers(t))}
	var err error
	if p.Encoded, err = messages.EncodeTxn(&p.Header, p.Body); err != nil {
		o.stop("cannot encode a transaction from ZooKeeper: %v", err)
		return
	}
	o.last, o.status.Zxid = zxid, zxid
	o.digest.after(t)
	if r := o.answered(&t.Header); r != nil {
		if t.Err != messages.ErrOK {
			o.complete(r, t.Err, t.Results)
		} else {
			p.Origin, p.Ticket = o.learner, r.Ticket
		}
	} else if o.step != joinUpToDate {
		o.completeUnknown(o.requests.movedOn(&t.Header)...)
	}
	if o.sync.step == syncWaiting {
		o.sync.history = append(o.sync.history, p)
		return
	}
	if o.sums != nil && t.Checked {
		o.sums.Expect(zxid, t.Digest)
	}
	o.informs = append(o.informs, p)
}

// ownMembers keeps ZooKeeper's membership out of /zookeeper/config, which holds this ensemble's membership.
func (o *Observer) ownMembers(t *txn.Txn) messages.TxnBody {
	if set, ok := t.Body.(*messages.SetDataTxn); ok && set.Path == messages.ConfigPath {
		o.configured(string(set.Data))
		return &messages.MultiTxn{}
	}
	return t.Body
}

// forward sends the accumulated output to the learner. Rejected writes are sent first, because the stage that replies to clients must
// learn of a rejection before a later write of the same session arrives.
func (o *Observer) forward() {
	if len(o.outcomes) > 0 {
		o.sync.send(&messages.RemoteCompletions{Server: o.learner, Items: o.outcomes})
		o.outcomes = nil
	}
	if len(o.informs) > 0 {
		o.sync.send(&messages.Inform{Items: o.informs})
		o.informs = nil
	}
}
