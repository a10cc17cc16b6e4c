package prep

import (
	"cmp"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

func (p *Processor) createSession(r *messages.Request, timeout int32, password []byte) (messages.TxnBody, messages.ErrCode) {
	p.pending.setSession(r.Session, sessionState{zxid: p.zxid})
	return &messages.CreateSessionTxn{Timeout: timeout, Password: password}, messages.ErrOK
}

// mostEnded is how many bytes of paths the end of a session has in one transaction, unless the options say otherwise.
const mostEnded = 8 << 20

// ending is a session that has ended and has more ephemerals than one transaction takes. The first transaction ends the session,
// so that its client can't come back to what is left of it; the others delete the rest, a part at a time, each when the one before
// is applied. All of them are CloseSessionTxn, which deletes what it lists also when the session is no more.
type ending struct {
	messages.Request               // the last transaction answers it
	latest           messages.Zxid // the latest transaction
}

// closeSession lists the nodes that are deleted with the session, those that are only proposed among them. From here on no
// later write of the session is accepted, so no ephemeral can be created behind the list.
func (p *Processor) closeSession(r *messages.Request) (messages.TxnBody, messages.ErrCode) {
	if code := p.pending.checkSession(r.Session); code != messages.ErrOK {
		return nil, code
	}
	if p.timeClose != nil {
		defer p.timeClose()()
	}
	var paths []string
	if count, bytes := p.pending.ephemeralUse(r.Session); bytes+messages.PathSize*count <= int64(p.mostEnded()) {
		paths = p.pending.ephemerals(r.Session)
	} else {
		paths, _ = p.pending.someEphemerals(r.Session, p.mostEnded()) // the tree will have the proposed ones when the next part is due
		p.endings = append(p.endings, ending{
			Request: messages.Request{Session: r.Session, Ticket: r.Ticket, Xid: r.Xid, Op: r.Op, Origin: r.Origin}, latest: p.zxid,
		})
		p.ends = true
	}
	p.pending.setSession(r.Session, sessionState{zxid: p.zxid, closing: true})
	p.owners.forget(r.Session)
	delete(p.firstPuts, r.Session)
	return p.enterEnd(paths), messages.ErrOK
}

func (p *Processor) enterEnd(paths []string) messages.TxnBody {
	for _, path := range paths {
		node := p.pending.must(path)
		p.enterDelete(path, &node)
	}
	return &messages.CloseSessionTxn{Paths: paths}
}

func (p *Processor) mostEnded() int {
	return min(cmp.Or(p.opts.MaxEnded, mostEnded), p.opts.TxnLimit()-messages.TxnSize(&messages.CloseSessionTxn{}))
}

// FindEndings finds the sessions whose end a leader, or this server before its last stop, has begun and not finished: those that
// are no more, and have ephemerals. It returns how many there are.
func (p *Processor) FindEndings(t *tree.Tree) int {
	for _, id := range t.EphemeralOwners() {
		if _, open := t.Session(id); !open {
			p.endings = append(p.endings, ending{Request: messages.Request{Session: id, Op: messages.OpCloseSession}})
		}
	}
	return len(p.endings)
}

// EndSessions proposes the next part of the oldest unfinished end if it is due, at nowMs (milliseconds since 1970). t must not
// change meanwhile. Call it whenever more has been applied.
func (p *Processor) EndSessions(t *tree.Tree, nowMs int64) {
	if len(p.endings) == 0 || p.endings[0].latest > t.LastZxid() {
		return
	}
	e := &p.endings[0]
	p.pending.tree, p.now, p.time, p.zxid = t, nowMs, nowMs, p.next()
	paths, all := p.pending.someEphemerals(e.Session, p.mostEnded())
	e.latest = p.zxid
	r := e.Request
	if all {
		p.endings = p.endings[1:]
	} else {
		r = messages.Request{Session: r.Session, Op: r.Op}
	}
	p.propose(&r, p.enterEnd(paths))
	p.pending.tree = nil
}
