package commit

import (
	"github.com/troupekeeper/troupe/actors/internal/failover"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// withdrawAnswers discards the waiting answers to reconnects that a failed leader has decided, and adds those reconnects to c.reconnects.
// actors/stage/handshake.go explains why.
func (c *Processor) withdrawAnswers() {
	var queues []*sessionQueue
	c.eachWaiting(func(item *queuedRequest) {
		r := &item.request
		if r.Op != messages.OpReattach || c.abandoned[r.Conn] {
			return
		}
		switch answer := stage.HandshakeAnswerOf(r); {
		case answer.Kind != stage.Resume && answer.Kind != stage.Refuse: // the session is local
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
