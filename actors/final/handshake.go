package final

import (
	"github.com/troupekeeper/troupe/actors/internal/handshake"
	"github.com/troupekeeper/troupe/messages"
)

// answerHandshake sends the answer to a connect request that has waited in the commit processor. code is the result of its barrier.
func (f *Processor) answerHandshake(c *connState, r *messages.Request, code messages.ErrCode) {
	answer := handshake.AnswerOf(r)
	ready := &messages.SessionReady{Conn: c.id, Session: r.Session, Timeout: answer.Timeout, Password: answer.Password}
	switch {
	case code != messages.ErrOK && answer.Kind == handshake.OpenLocal:
		f.out = f.out.To(messages.SlotRequest, &messages.SessionClosed{Session: r.Session}) // which closes the connection
	case code != messages.ErrOK:
		f.out = f.out.To(messages.SlotConn, &messages.CloseConn{Conn: c.id, Reason: "cannot reattach the session: " + code.Error()})
	case answer.Kind == handshake.Refuse:
		f.out = f.out.To(messages.SlotConn, &messages.SessionRefused{Conn: c.id})
	case answer.Kind == handshake.Resume:
		f.resumeSession(ready)
	case answer.Kind == handshake.OpenLocal:
		f.ops.answered(messages.OpCreateSession, code)
		f.out = f.out.To(messages.SlotLocal, &messages.SessionOpened{Session: r.Session, Timeout: ready.Timeout}) // its timeout starts now
		fallthrough
	default:
		f.out = f.out.To(messages.SlotConn, ready)
	}
}

// resumeSession continues a global session, unless a transaction has closed it since it was validated.
func (f *Processor) resumeSession(ready *messages.SessionReady) {
	s, ok := f.tree.Session(ready.Session)
	if !ok {
		f.out = f.out.To(messages.SlotConn, &messages.SessionRefused{Conn: ready.Conn})
		f.out = f.out.To(messages.SlotRequest, &messages.SessionClosed{Session: ready.Session})
		return
	}
	ready.Password = s.Password
	f.out = f.out.To(messages.SlotConn, ready)
}
