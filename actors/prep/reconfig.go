package prep

import (
	"errors"
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// ensembleState is what prep knows of the ensemble.
type ensembleState struct {
	stage.Ensemble
	changing  messages.Zxid       // zxid of a change of members that isn't applied yet; 0: there is none
	followers []messages.ServerID // those that acknowledge proposals
	outsiders []messages.Member   // see messages.Followers
	rejected  func(error)         // hears why a change was rejected; may be nil

	features func() []messages.FeatureEntry // returns the last known features of the servers; may be nil
}

// InEnsemble makes it the processor of an ensemble, which validates changes of members. rejected is called with the reason
// for each one that is rejected, as the client gets only a code.
func (p *Processor) InEnsemble(e stage.Ensemble, rejected func(error)) {
	p.ensemble = &ensembleState{Ensemble: e, rejected: rejected}
}

// Followers takes the list of servers that acknowledge proposals.
func (p *Processor) Followers(m *messages.Followers) {
	if p.ensemble != nil {
		p.ensemble.followers = m.Servers
		p.ensemble.outsiders = m.Outsiders
	}
}

// reconfig validates a change of members. The order of the checks is ZooKeeper's.
func (p *Processor) reconfig(r *messages.Request, q *jute.ReconfigRequest) (messages.TxnBody, messages.ErrCode) {
	e := p.ensemble
	switch {
	case !p.opts.ReconfigEnabled && !fromServer(r):
		return nil, messages.ErrReconfigDisabled
	case e == nil:
		return nil, messages.ErrUnimplemented // a server that runs alone has no members
	}
	if code := p.checkSession(r); code != messages.ErrOK {
		return nil, code
	}
	next, err := p.changed(q, fromServer(r))
	if err == nil {
		_, code := p.writable(r, messages.ConfigPath, messages.PermWrite)
		if code == messages.ErrOK {
			return p.enterMembers(next), messages.ErrOK
		}
		err = fmt.Errorf("%w: reconfiguration requires WRITE permission on %s", code, messages.ConfigPath)
	}
	if e.rejected != nil {
		e.rejected(err)
	}
	var code messages.ErrCode
	if !errors.As(err, &code) {
		code = messages.ErrBadArguments
	}
	return nil, code
}

// changed returns the membership after a change, if that change is allowed now. The error wraps the code for the client.
func (p *Processor) changed(q *jute.ReconfigRequest, ownRequest bool) (messages.Membership, error) {
	e := p.ensemble
	if e.changing != 0 {
		return messages.Membership{}, fmt.Errorf("%w: the reconfiguration at zxid %v is not committed "+
			"yet", messages.ErrReconfigInProgress, e.changing)
	}
	rules := p.opts.Change
	if ownRequest && q.NewMembers != nil { // these are lists with which servers run
		rules.Verbatim = true
		rules.StandaloneEnabled = false
	}
	if !rules.TLSPort && e.features != nil {
		rules.TLSPort = slices.ContainsFunc(e.features(), func(f messages.FeatureEntry) bool {
			_, isMember := e.Members.Member(f.Server)
			return isMember && f.Features&messages.FeatureTLSPort != 0
		})
	}
	next, err := e.Members.Change(messages.MembershipChange{
		Joining: q.Joining, Leaving: q.Leaving, Members: q.NewMembers, Expected: q.ConfigID,
	}, rules, p.zxid)
	if err != nil {
		return next, err
	}
	if _, found := next.Member(0); found {
		return next, fmt.Errorf("%w: invalid server id 0: ids must be from 1 to %d", messages.ErrBadArguments, messages.MaxServerID)
	}
	ok, err := e.Quorum(next, e.followers)
	if err != nil {
		return next, fmt.Errorf("%w: %w", messages.ErrBadArguments, err)
	}
	if !ok {
		return next, fmt.Errorf("%w: the new voters are %v, but only %v are in sync and acknowledging proposals",
			messages.ErrNewConfigNoQuorum, next.Voters(), e.followers)
	}
	return next, nil
}

// enterMembers makes the transaction for a new membership.
func (p *Processor) enterMembers(m messages.Membership) messages.TxnBody {
	txn := messages.ReconfigTxn(m)
	node := p.pending.must(messages.ConfigPath)
	node.version, node.data, node.mzxid, node.mtime = txn.Version, len(txn.Data), p.zxid, p.time
	p.pending.set(messages.ConfigPath, &node, p.zxid)
	p.ensemble.Members, p.ensemble.changing = m, p.zxid
	return txn
}

// restateMembers gives the members a version of this epoch, when a term of leadership begins and the tree doesn't say who
// they are. A membership that was never established has version 0, and each server may have another one; a proposed and
// committed one takes precedence over all of those (ZOOKEEPER-1783).
func (p *Processor) restateMembers() (messages.TxnBody, messages.ErrCode) {
	m := p.ensemble.Members
	m.Version = p.zxid
	return p.enterMembers(m), messages.ErrOK
}

// isMembersNode tells whether a client tries to write the node that only a change of members may write: a server that starts
// reads there whether a change that it knows of is in its log.
func (p *Processor) isMembersNode(r *messages.Request, path string) bool {
	return p.ensemble != nil && path == messages.ConfigPath && !fromServer(r)
}
