//go:build unix

package replay

import (
	"cmp"
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

const (
	defaultTimeoutMS = 30_000
	expiryIntervalUS = 250_000
	// maxUncheckedEvents limits the expected events of a session that sends no requests.
	maxUncheckedEvents = 256
)

// A survey is what the first pass learns for the second.
type survey struct {
	initial     map[string]int32 // data sizes of the nodes that existed before the recording
	resumed     map[string]bool  // sessions that were resumed while the model did not have them; they never expire by time
	first, last int64            // the times of the first and last entry of a session
	requests    int64
	connections int // the most that were open together
	truncated   bool
	digest      []byte // of the uncompressed recording
}

// A session is a recorded session, or the replay's own.
type session struct {
	id             int
	label          string
	timeout        int32
	connections    int
	disconnectedAt int64
	last           *mark
	lastRemoval    *mark      // the prefix of the latest write that deleted one of its ephemeral nodes, which closing must not preempt
	unanswered     []answered // steps whose recorded replies had not arrived when the latest step was sent
	ephemerals     map[*node]bool
	watched        map[string]bool
	events         []event // expected, and not yet attached to a step
}

// A planner turns sorted entries into steps.
type planner struct {
	survey *survey
	copies int         // 0 in the first pass
	submit func(*step) // nil in the first pass

	root     *node
	own      *session // makes the changes that are not in the recording
	sessions map[string]*session
	watches  watchTable
	order    ordering

	now, nextExpiry int64
	steps           int64
	opened          int
	tentative       bool // the model contains changes of a multi that has not been emitted
	summary         Summary
}

func newPlanner(s *survey, copies int, submit func(*step)) *planner {
	p := &planner{
		survey: s, copies: copies, submit: submit, sessions: map[string]*session{}, watches: watchTable{},
		root:    &node{path: messages.RootPath, recorded: unknownVersion, open: submit == nil, unsized: submit == nil},
		order:   ordering{queues: map[string]*queue{}},
		summary: Summary{Skipped: map[string]int64{}, Truncated: true},
	}
	p.own = &session{timeout: defaultTimeoutMS}
	return p
}

// seed creates the nodes that existed before the recording.
func (p *planner) seed() {
	for _, path := range slices.Sorted(maps.Keys(p.survey.initial)) {
		size := p.survey.initial[path]
		p.observe(p.present(path, size), &Stat{Size: size, Version: unknownVersion})
	}
	p.summary.InitialNodes, p.summary.Adjustments = p.root.descendants(), 0
}

func (p *planner) visit(e *Entry) {
	switch e.Type {
	case Gap:
		p.summary.Dropped += e.Count
	case End:
		p.summary.Truncated = false
	case Connect:
		p.advance(e.At)
		s := p.session(e)
		s.connections++
		if s.last == nil {
			d := p.draft(s)
			d.action = action{code: messages.OpCreateSession, op: &Op{}}
			p.emit(d)
		}
	case Disconnect:
		if s := p.sessions[e.Session]; s != nil {
			s.connections, s.disconnectedAt = s.connections-1, e.At
		}
	case Expired:
		// The server gives the same reply to a wrong password, so a session that has a connection stays open.
		if s := p.sessions[e.Session]; s != nil && p.mayExpire(s) {
			p.advance(e.At)
			p.expire(s)
		}
	case Request:
		p.advance(e.At)
		p.request(e)
	}
}

// advance sets the time for the next steps, and closes the sessions that must have expired. A server expires a session at most one tick
// after its timeout, and a timeout is at least two ticks.
func (p *planner) advance(at int64) {
	if p.now = at; at < p.nextExpiry {
		return
	}
	p.nextExpiry = at + expiryIntervalUS
	for _, s := range p.sessions {
		if p.mayExpire(s) && at > s.disconnectedAt+int64(s.timeout)*1500 {
			p.expire(s)
		}
	}
}

func (p *planner) mayExpire(s *session) bool {
	return s.connections <= 0 && s.disconnectedAt > 0 && !p.survey.resumed[s.label]
}

func (p *planner) expire(s *session) {
	if p.sessions[s.label] == s {
		p.summary.Expired++
		p.close(s, nil)
	}
}

func (p *planner) session(e *Entry) *session {
	s := p.sessions[e.Session]
	if s == nil {
		if e.Resumed && p.submit == nil {
			p.survey.resumed[e.Session] = true
		}
		p.opened++
		s = &session{
			id: p.opened, label: e.Session, timeout: cmp.Or(e.TimeoutMS, defaultTimeoutMS),
			ephemerals: map[*node]bool{}, watched: map[string]bool{},
		}
		p.sessions[e.Session] = s
	}
	return s
}

func (p *planner) request(e *Entry) {
	reason := p.obstacle(&e.Op)
	if e.Answered == 0 {
		reason = "no reply was recorded"
	}
	if reason != "" {
		countReason(p.summary.Skipped, reason, 1)
		return
	}
	s := p.session(e)
	if e.OpCode() == messages.OpCloseSession {
		p.close(s, e)
		return
	}
	d := p.draft(s)
	if d.action = p.plan(d, &e.Op); e.Code != messages.ErrOK {
		d.revert()
	}
	p.watches.register(s, &d.action)
	p.emitRecorded(d, e)
}

// close ends a session. e is nil if the client did not request that.
func (p *planner) close(s *session, e *Entry) {
	p.checkEvents(s)
	delete(p.sessions, s.label)
	for key := range s.watched {
		p.watches.set(s, key, 0)
	}
	d := p.draft(s)
	d.action = action{code: messages.OpCloseSession, op: &Op{Name: messages.OpCloseSession.String()}, count: -1}
	d.after = append(d.after, s.last, s.lastRemoval)
	for n := range s.ephemerals {
		d.remove(n)
	}
	if e == nil {
		p.emit(d)
	} else {
		p.emitRecorded(d, e)
	}
}

// finish closes the sessions that are open at the end of the recording.
func (p *planner) finish() {
	for _, s := range p.sessions {
		p.close(s, nil)
	}
}

// checkEvents emits a request whose only purpose is to verify that the expected events have arrived.
func (p *planner) checkEvents(s *session) {
	if len(s.events) > 0 {
		d := p.draft(s)
		d.action = p.plan(d, &Op{Name: messages.OpSync.String(), Path: messages.RootPath})
		p.emit(d)
	}
}

// adjust emits a write that is not in the recording.
func (p *planner) adjust(op *Op) {
	p.summary.Adjustments++
	d := p.draft(p.own)
	d.action = p.plan(d, op)
	p.emit(d)
}

func (p *planner) newMark(session int) *mark {
	m := &mark{session: session, copies: make([]outcome, p.copies)}
	for i := range m.copies {
		m.copies[i].done = make(chan struct{})
	}
	return m
}

func (p *planner) draft(s *session) *draft {
	return &draft{owner: s, step: &step{mark: p.newMark(s.id), at: p.now, label: s.label, timeout: s.timeout}}
}

// emitRecorded emits a recorded request. It waits for the session's replies that the client had when it sent the request.
func (p *planner) emitRecorded(d *draft, e *Entry) {
	s := d.owner
	var previous *mark
	for len(s.unanswered) > 0 && s.unanswered[0].at <= e.At {
		previous, s.unanswered = s.unanswered[0].mark, s.unanswered[1:]
	}
	s.unanswered = append(s.unanswered, answered{e.Answered, d.mark})
	d.after, d.measured = append(d.after, previous), true
	if p.emit(d); d.prefix != nil {
		p.order.answer(e.Answered, d.prefix)
	}
}

func (p *planner) emit(d *draft) {
	p.steps++
	d.index, d.owner.last = p.steps, d.mark
	if p.submit == nil {
		return
	}
	if d.code.IsWrite() && d.code != messages.OpCreateSession {
		d.prefix = p.newMark(noSession)
		d.prefix.index = d.index
	}
	d.events, d.owner.events = d.owner.events, nil
	d.weight = d.op.Weight() + 100*len(d.events) + p.copies*(250+dataBytes(&d.action))
	p.order.add(d)
	p.submit(d.step)
	var crowded []*session
	for _, change := range d.changes {
		if owner := change.place.node.owner; owner != nil && change.kind == messages.EventNodeDeleted {
			owner.lastRemoval = d.prefix
		}
		change.cause = d.mark
		p.watches.trigger(change, func(s *session, e event) {
			if s.events = append(s.events, e); len(s.events) == maxUncheckedEvents {
				crowded = append(crowded, s)
			}
		})
	}
	for _, s := range crowded {
		p.checkEvents(s)
	}
}

// dataBytes returns the size of the data in the request and the reply.
func dataBytes(a *action) int {
	n := a.op.Size
	if a.code == messages.OpGetData && a.stat != nil {
		n += int(a.stat.Size)
	}
	for i := range a.parts {
		n += dataBytes(&a.parts[i])
	}
	return n
}
