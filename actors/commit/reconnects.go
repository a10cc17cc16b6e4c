package commit

import (
	"github.com/troupekeeper/troupe/actors/internal/failover"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// The answers to reconnects wait in the commit processor. actors/stage/handshake.go has the rules.

// verdict puts the leader's decision into an Unchecked answer, unless that has been discarded.
func (c *Processor) verdict(m *messages.ReconnectVerdict) {
	q := c.byRequest.get(m.Ticket)
	if q == nil {
		return
	}
	if item := q.find(m.Ticket); item.outcome == nil {
		r := &item.request
		answer := stage.HandshakeAnswer{Kind: stage.KindOf(m.Valid), Timeout: m.Timeout, Password: stage.HandshakeAnswerOf(r).Password}
		*r = answer.Request(r.Conn, r.Session, r.Ticket)
	}
}

// withdrawAnswers discards the waiting answers to reconnects that the next leader must decide again, and adds those reconnects to
// c.reconnects. After a transfer, those are only the ones whose barrier has not completed.
func (c *Processor) withdrawAnswers(transferred bool) {
	var queues []*sessionQueue
	c.eachWaiting(func(item *queuedRequest) {
		r := &item.request
		if r.Op != messages.OpReattach || c.abandoned[r.Conn] {
			return
		}
		switch answer := stage.HandshakeAnswerOf(r); {
		case answer.Kind == stage.ResumeLocal || answer.Kind == stage.OpenLocal:
		case transferred && (item.outcome != nil || len(answer.Password) == 0):
		case len(answer.Password) == 0:
			c.abandon(r, "the leader that has checked the session has failed")
		default:
			item.outcome = &messages.Completion{Ticket: r.Ticket, Err: failover.ErrCheckAgain}
			queues = append(queues, c.sessions[r.Session])
			c.reconnects = append(c.reconnects,
				&messages.Revalidate{Conn: r.Conn, Session: r.Session, Timeout: answer.Timeout, Password: answer.Password})
		}
	})
	for _, q := range queues {
		c.settle(q)
	}
}
