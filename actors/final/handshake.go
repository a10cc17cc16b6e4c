package final

import (
	"github.com/troupekeeper/troupe/actors/internal/failover"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// answerHandshake sends the answer to a connect request that has waited in the commit processor. code is the result of its barrier.
func (cp *completer) answerHandshake(c *connState, r *messages.Request, code messages.ErrCode) {
	answer := stage.HandshakeAnswerOf(r)
	ready := &messages.SessionReady{Conn: c.id, Session: r.Session, Timeout: answer.Timeout, Password: answer.Password}
	switch {
	case code == failover.ErrCheckAgain, answer.Kind == stage.Unchecked && code == messages.ErrOK: // it has been discarded
	case code != messages.ErrOK && answer.Kind == stage.OpenLocal:
		cp.replies.send(messages.SlotRequest, &messages.SessionClosed{Session: r.Session}) // which closes the connection
	case code != messages.ErrOK:
		reason := "cannot reattach the session: " + code.Error()
		cp.replies.send(messages.SlotConn, &messages.CloseConn{Conn: c.id, Why: messages.EndRefused, Reason: reason})
	case answer.Kind == stage.Refuse:
		cp.replies.send(messages.SlotConn, &messages.SessionRefused{Conn: c.id})
	case answer.Kind == stage.Resume:
		cp.resumeSession(ready)
	case answer.Kind == stage.OpenLocal:
		cp.replies.ops.answered(messages.OpCreateSession, code)
		cp.replies.send(messages.SlotLocal, &messages.SessionOpened{Session: r.Session, Timeout: ready.Timeout}) // its timeout starts now
		fallthrough
	default:
		cp.replies.send(messages.SlotConn, ready)
	}
}

// resumeSession continues a global session, unless a transaction has closed it since it was validated.
func (cp *completer) resumeSession(ready *messages.SessionReady) {
	s, ok := cp.tree.Session(ready.Session)
	if !ok {
		cp.replies.send(messages.SlotConn, &messages.SessionRefused{Conn: ready.Conn})
		cp.replies.send(messages.SlotRequest, &messages.SessionClosed{Session: ready.Session})
		return
	}
	ready.Password = s.Password
	cp.replies.send(messages.SlotConn, ready)
}
