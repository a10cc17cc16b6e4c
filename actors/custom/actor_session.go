package custom

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// A custom stage may have a session of its own, for operations that it wants to be done. Its wrapper then acts as a
// connection without a socket: it sends requests to the request processor and gets replies as frames. Custom stages
// BeforeRequest don't see these requests.

// ErrSession means that the stage's session has ended before the answer came: the operation may have happened or not.
var ErrSession = errors.New("the stage's session has ended")

// Answer is the outcome of an operation that a stage has submitted.
type Answer struct {
	Err  error         // nil, a messages.ErrCode, or ErrSession
	Zxid messages.Zxid // the zxid in the reply's header
	Body []byte        // the record in the reply

	Rejection *messages.Rejection // the custom stage that rejected the operation, and its reason; nil if no stage did
}

// Submit is low-level: use Create, Set or Delete if they suffice. It has an operation done in the stage's own session; the first call opens
// that session. body is the record that a client would send. The session may do everything, whatever the ACLs say. done is called with the
// outcome like the stage's other methods, and may return items that the stage has kept; it may be nil. Operations happen in the order of
// the calls. Stages BeforePrep and later places see these operations like all others, this stage too. On this member, Item.Client begins
// with "stage:".
//
// The session is closed when this instance of the stage stops or fails. Its operations that have no answer by then are either executed
// before the first operation of the next instance, or not at all. Later calls are ignored.
//
// If done is nil, the server reports an error as a failure of the stage, unless a node to create exists or a node to delete is missing.
func (e *Env) Submit(op messages.OpCode, body []byte, done func(Answer) []Item) {
	e.submit(&stageSubmit{op: op, body: bytes.Clone(body), done: done})
}

func (e *Env) submit(m *stageSubmit) {
	m.unchecked = m.done == nil
	if done := m.done; done != nil && e.guard != nil {
		m.done = func(answer Answer) []Item { return e.callback(func() []Item { return done(answer) }) }
	}
	if h := e.runner.host; h != nil {
		if m.done = h.submit(m.done); m.done == nil {
			return
		}
	}
	m.instance = e.runner.instance
	e.runner.tell(m)
}

// Create submits the creation of a node. flags are those of the client protocol. The node gets the ACL of its parent, unless it is a
// state node; see StatePath.
func (e *Env) Create(path string, data []byte, flags int32, done func(Answer) []Item) {
	if messages.HasPathPrefix(path, e.StatePath("")) {
		r := jute.CreateRequest{Path: path, Data: data, ACL: stateACL(e.env.Options), Flags: flags}
		e.submit(&stageSubmit{op: messages.OpCreate, body: r.Append(nil, messages.OpCreate), done: done, state: path})
		return
	}
	r := jute.CreateRequest{Path: path, Data: data, ACL: messages.InheritedACL(), Flags: flags}
	e.Submit(messages.OpCreate, r.Append(nil, messages.OpCreate), done)
}

// Set submits new data for a node. Version -1 accepts any version.
func (e *Env) Set(path string, data []byte, version int32, done func(Answer) []Item) {
	r := jute.SetDataRequest{Path: path, Data: data, Version: version}
	e.Submit(messages.OpSetData, r.Append(nil), done)
}

// Delete submits the deletion of a node. Version -1 accepts any version.
func (e *Env) Delete(path string, version int32, done func(Answer) []Item) {
	r := jute.PathVersion{Path: path, Version: version}
	e.Submit(messages.OpDelete, r.Append(nil), done)
}

type stageSubmit struct {
	instance  int
	op        messages.OpCode
	body      []byte
	done      func(Answer) []Item
	state     string // the path of the state node that the operation creates; otherwise empty
	xid       int32
	sent      bool
	unchecked bool // the stage will not see the result
}

// stageSessionTimeout is the timeout of a stage's session in milliseconds. The wrapper touches the session with each check.
const stageSessionTimeout = 40_000

// ownSession is the session of a stage.
type ownSession struct {
	conn    messages.ConnID // 0: there is none
	stats   *engine.ConnStats
	id      messages.SessionID
	ready   bool
	xid     int32
	split   jute.Splitter
	waiting []*stageSubmit

	closedBy *messages.Rejection // the rejection of the session or of a reply, if that is why the session ends
}

// session handles messages about the stage's own session, and tells whether msg was one.
func (a *wrapperActor) session(ctx actor.Context, msg any) bool {
	s := &a.own
	late := a.stage.Place != stage.BeforeReply // elsewhere, a message for another connection belongs to a session that has ended
	switch m := msg.(type) {
	case *stageSubmit:
		switch {
		case m.instance != a.instance || a.fence.life.ctx.Err() != nil:
		case a.fence.life.access.Err() != nil:
			a.answer(m, Answer{Err: ErrSession})
		default:
			s.waiting = append(append(s.waiting, a.protectState(m)...), m)
			a.submit()
		}
	case checkOldSessions:
		a.checkOldSessions(m)
	case stopService:
		a.stopService()
	case serverStopping:
		a.serverStopping()
	case *messages.SessionReady:
		if s.conn == 0 || m.Conn != s.conn {
			return late
		}
		s.id, s.ready = m.Session, true
		s.stats.Session.Store(int64(m.Session))
		s.stats.Timeout.Store(m.Timeout)
		a.submit()
	case *messages.Output:
		if s.conn == 0 || m.Conn != s.conn {
			return late
		}
		a.output(m)
		if m.Report {
			ctx.Send(a.env.Final, &messages.OutputWritten{Conn: m.Conn})
		}
	case *messages.SessionRefused, *messages.CloseConn:
		if s.conn == 0 || stage.ConnOf(m) != s.conn {
			return late
		}
		if closed, ok := m.(*messages.CloseConn); ok {
			s.closedBy = closed.Rejection
		}
		a.endSession()
		a.closeOldSessions()
	default:
		return false
	}
	return true
}

// submit sends what waits, once there is a session.
func (a *wrapperActor) submit() {
	s, root := &a.own, a.env.System.Root
	if s.conn == 0 {
		if len(s.waiting) == 0 || a.mustAwaitOldSessions() {
			return
		}
		stats := &engine.ConnStats{Remote: stage.RemotePrefix + a.stage.ID, Established: a.env.Clock.WallMs(), InProcess: true}
		stats.Reasons.Store(true)
		*s = ownSession{conn: a.env.Conns.NextID(), stats: stats, waiting: s.waiting, split: jute.Splitter{Limit: 1 << 30}}
		a.env.Conns.Add(engine.ConnEntry{ID: s.conn, PID: a.fence.self, Stats: stats})
		root.Send(a.env.Request, &messages.Connect{Conn: s.conn, Timeout: stageSessionTimeout})
	}
	if !s.ready {
		return
	}
	var items []messages.Request
	for _, w := range s.waiting {
		if w.sent {
			continue
		}
		s.xid++
		w.xid, w.sent = s.xid, true
		items = append(items, messages.Request{Conn: s.conn, Session: s.id, Xid: w.xid, Op: w.op, Body: w.body, Identities: stageIdentities()})
	}
	if len(items) > 0 {
		root.Send(a.env.Request, &messages.Requests{Items: items})
	}
}

func (a *wrapperActor) output(m *messages.Output) {
	if p, ok := a.place.(*replyPlace); ok {
		p.rewrite(m)
	}
	s := &a.own
	if err := s.split.Feed(m.Join()); err != nil {
		panic("malformed reply to the stage's own session: " + err.Error())
	}
	for frame, ok := s.split.Next(); ok; frame, ok = s.split.Next() {
		d := jute.NewDecoder(frame)
		h := jute.DecodeReplyHeader(&d)
		if len(s.waiting) == 0 || s.waiting[0].xid != h.Xid {
			continue // the event of a watch that the stage has set
		}
		answer := Answer{Zxid: h.Zxid, Body: append([]byte(nil), d.Rest()...)}
		if h.Err != messages.ErrOK {
			answer.Err, answer.Rejection, answer.Body = h.Err, jute.DecodeRejection(answer.Body), nil
		}
		w := s.waiting[0]
		inEffect := h.Err == messages.ErrOK || h.Err == messages.ErrNodeExists || (w.op == messages.OpDelete && h.Err == messages.ErrNoNode)
		if w.unchecked && !inEffect {
			a.reportMistake(fmt.Errorf("the stage's %v of %.200q failed, and no callback handles the error: %w", w.op, jute.PeekPath(w.body), h.Err))
		}
		a.answer(w, answer)
		s.waiting = s.waiting[1:]
	}
}

func (a *wrapperActor) answer(w *stageSubmit, answer Answer) {
	if w.done != nil && w.instance == a.instance && a.fence.life.ctx.Err() == nil {
		a.runner.do(callOther, func() ([]Item, error) { return w.done(answer), nil })
	}
}

// stageIdentities returns the identities of a stage's sessions.
func stageIdentities() []messages.Identity {
	return []messages.Identity{{Scheme: messages.SchemeSuper}}
}

// endSession gives up the session and the operations that wait for an answer. The next operation opens a new session.
func (a *wrapperActor) endSession() {
	s, root := a.own, a.env.System.Root
	a.own = ownSession{}
	if s.conn != 0 {
		a.env.Conns.Remove(s.conn)
		closed := &messages.ConnClosed{Conn: s.conn, Session: s.id}
		root.Send(a.env.Request, closed)
		root.Send(a.env.Final, closed)
	}
	if s.ready {
		a.fence.add(s.id)
	}
	for _, w := range s.waiting {
		a.answer(w, Answer{Err: ErrSession, Rejection: s.closedBy})
	}
}

// touchSession tells the session tracker that the stage lives.
func (a *wrapperActor) touchSession(ctx actor.Context) {
	if a.own.ready {
		ctx.Send(a.env.Touches(), &messages.Touch{Session: a.own.id, Now: engine.MonoMs(a.env.Clock)})
	}
}
