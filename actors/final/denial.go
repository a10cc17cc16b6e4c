package final

import (
	"cmp"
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

// noteFailure reports an operation that was denied, or that has made a write fail.
func (env *environment) noteFailure(r *messages.Request, op messages.OpCode, path string, code messages.ErrCode, by *messages.Rejection) {
	if code == messages.ErrNoAuth {
		env.noteDenial(r, op, path, by)
	} else if code != messages.ErrOK {
		env.metrics.Notify(engine.ClientEvent{Kind: engine.ClientFailed, Conn: r.Conn, Op: op, Paths: []string{path}, Text: code.Error()})
	}
}

// noteRefusal reports the operation at which a multi has failed.
func (env *environment) noteRefusal(r *messages.Request, outcome *messages.Completion) {
	code := cmp.Or(outcome.Err, cmp.Or(outcome.Results...))
	at := slices.Index(outcome.Results, code)
	op, path := r.Op, requestPath(r)
	if op == messages.OpMulti {
		d := jute.NewDecoder(r.Body)
		if ops := jute.DecodeMulti(&d, false); at >= 0 && at < len(ops) {
			op = ops[at].Op
			path = ops[at].Target().Path
		}
	}
	env.noteFailure(r, op, path, code, outcome.Rejection)
}
