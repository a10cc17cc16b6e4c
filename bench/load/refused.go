//go:build unix

package load

import (
	"fmt"

	"github.com/troupekeeper/troupe/bench/wire"
)

// refusedError is the failure of a session whose connection the server closed during the handshake.
type refusedError struct {
	error
	server string
}

func (e *refusedError) Unwrap() error { return e.error }

// markRefusal returns err as a refusedError if the server closed the connection of a session that was being opened. A session that is
// reopened during the run fails with a complete explanation instead. Only the first is numbered, so that all are counted as one message.
func (l *loop) markRefusal(s *Session, err error) error {
	if !wire.ClosedByConnLimit(err) {
		return err
	}
	if !l.started {
		return &refusedError{err, s.server}
	}
	if l.controlled {
		l.reopenErr = &refusedError{err, s.server}
	} else if l.reopenErr == nil {
		l.reopenErr = fmt.Errorf("connection %d of %d was refused by %s when it was reopened; the server may have failed, or reached its "+
			"limit per client address, which includes connections that are still closing; to lift the limit, %s",
			s.index+1, l.options.Sessions, s.server, wire.ConnLimitRemedy)
	}
	return l.reopenErr
}

// countOpen returns the number of open sessions for each server.
func (l *loop) countOpen() map[string]int {
	open := make(map[string]int)
	for _, s := range l.sessions {
		if s.state == stateOpen {
			open[s.server]++
		}
	}
	return open
}

// explainRefusal returns the error for a run that could not open all sessions. Every loop must have finished opening.
func (r *run) explainRefusal(e *refusedError) error {
	open, wanted := 0, 0
	for _, l := range r.loops {
		open += l.accepted[e.server]
	}
	for i := range r.cfg.Sessions {
		if r.cfg.Servers[i%len(r.cfg.Servers)] == e.server {
			wanted++
		}
	}
	return wire.ExplainConnLimit(e.error, e.server, open, wanted)
}
