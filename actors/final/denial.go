package final

import (
	"slices"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// noteIfDenied counts and reports a read of a request if its result is ErrNoAuth, and returns whether it is. A multiRead can have a million
// reads, so callers report only its first denial.
func (env *environment) noteIfDenied(r *messages.Request, op messages.OpCode, path []byte, code messages.ErrCode) bool {
	if code != messages.ErrNoAuth {
		return false
	}
	env.metrics.Errors.Count(code)
	env.noteDenial(r, op, string(path), nil)
	return true
}

// noteDenial reports a denied operation of a request. by is nil unless a custom stage has rejected it.
func (env *environment) noteDenial(r *messages.Request, op messages.OpCode, path string, by *messages.Rejection) {
	e := engine.ClientEvent{Kind: engine.ClientDenied, Session: r.Session, Conn: r.Conn, Op: op, Paths: []string{path}}
	if by != nil {
		e.Text = by.Stage
	}
	env.metrics.Notify(e)
}

// noteRefusal reports a request if it has failed with ErrNoAuth. For a multi, it reports the first operation that has this result.
func (env *environment) noteRefusal(r *messages.Request, outcome *messages.Completion) {
	at := slices.Index(outcome.Results, messages.ErrNoAuth)
	if at < 0 && outcome.Err != messages.ErrNoAuth {
		return
	}
	op, path := r.Op, requestPath(r)
	if op == messages.OpMulti {
		d := jute.NewDecoder(r.Body)
		if ops := jute.DecodeMulti(&d, false); at >= 0 && at < len(ops) {
			op = ops[at].Op
			path = ops[at].Target().Path
		}
	}
	env.noteDenial(r, op, path, outcome.Rejection)
}
