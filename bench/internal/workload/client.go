//go:build unix

package workload

import (
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
)

type clientState uint8

const (
	clientClosed clientState = iota
	clientOpening
	clientOpen
	clientResuming  // the session is moving to a new connection
	clientRestoring // setWatches requests are outstanding
	clientClosing
)

// client is one simulated client, which has one session at a time.
type client struct {
	session *load.Session
	timeout time.Duration // to request
	probe   bool          // the client belongs to no group; the run uses it to check the state of one server
	used    bool          // the client has had a session
	state   clientState
	since   time.Duration // when the client started to connect or close

	activity                *activity // nil if the client's group has none in this phase
	joined                  bool
	next                    *opSpec
	round, step, repetition int
	inFlight                int

	requests []request // outstanding from index head
	head     int
	listing  listing // of the oldest request

	owned         map[*tree][]child // oldest first
	watches       map[*counter]watch
	subscriptions map[*counter]*subscription
}

// child is a node that a client has created and not deleted.
type child struct {
	parent    *node
	number    uint32
	origin    byte
	ephemeral bool
}

func (c *client) done() bool { return c.activity.repeat > 0 && c.round >= c.activity.repeat }

func (c *client) outstanding() int { return len(c.requests) - c.head }

func (c *client) pop() request {
	q := c.requests[c.head]
	if c.head++; c.head*2 >= len(c.requests) {
		c.requests, c.head = append(c.requests[:0], c.requests[c.head:]...), 0
	}
	return q
}

func (r *runner) open(c *client) {
	c.state, c.used = clientOpening, true
	r.busy++
	r.control.Open(c.session, c.timeout)
}

// endConnection starts a reconnect, close or expire operation. The client has no outstanding requests.
func (r *runner) endConnection(c *client, k kind, at time.Duration) {
	c.since = at
	switch k {
	case opReconnect:
		c.state = clientResuming
		r.busy++
		r.control.Reconnect(c.session)
	case opClose:
		c.state = clientClosing
		r.busy++
		r.endSession(c)
		c.session.Close()
	default:
		if r.endSession(c) {
			r.ending.expired = append(r.ending.expired, at)
			r.ending.deadline = max(r.ending.deadline, r.control.Now()+2*c.session.Timeout())
		}
		r.control.Disconnect(c.session)
		c.state = clientClosed
		c.complete()
		r.deferred = append(r.deferred, c)
	}
}

// Start is called when a session has been opened or resumed.
func (r *runner) Start(s *load.Session) {
	if r.stopped {
		return
	}
	c := r.clients[s.Index()]
	r.busy--
	r.replies++
	r.measure(opConnect, r.control.Now()-s.Reply().Latency)
	if c.state == clientResuming {
		c.state = clientRestoring
		r.restoreWatches(c)
		r.finishReconnect(c)
	} else {
		c.state = clientOpen
	}
	r.fill(c, true)
}

// finishReconnect completes a reconnect once all watches are restored.
func (r *runner) finishReconnect(c *client) {
	if c.state != clientRestoring || c.outstanding() > 0 {
		return
	}
	c.state = clientOpen
	for feed, s := range c.subscriptions {
		s.restart(feed)
	}
	r.measure(opReconnect, c.since)
	c.complete()
}

// Closed is called when the server has closed the connection of a closed session.
func (r *runner) Closed(s *load.Session) (reopen bool) {
	c := r.clients[s.Index()]
	c.state = clientClosed
	r.busy--
	c.complete()
	r.deferred = append(r.deferred, c)
	return false
}

// endings tracks the ephemeral nodes of ended sessions until every server has deleted them.
type endings struct {
	parents  []*node
	expired  []time.Duration // when the sessions that have yet to expire were disconnected
	deadline time.Duration   // by when those sessions should have expired
	waiting  int             // outstanding probe requests
	probed   bool            // a round of probes has started, and no session has ended since
	remain   bool            // that round has found ephemeral nodes
	next     time.Duration   // start of the next round
}

const probeInterval = 2 * time.Millisecond

// endSession accounts for the watches and ephemeral nodes that end with the client's session, and reports whether it had such nodes.
func (r *runner) endSession(c *client) (ephemerals bool) {
	for counter, w := range c.watches {
		r.disarm(counter, w)
	}
	clear(c.watches)
	clear(c.subscriptions)
	for t, children := range c.owned {
		kept := children[:0]
		for _, ch := range children {
			if !ch.ephemeral {
				kept = append(kept, ch)
				continue
			}
			dir := ch.parent.dir
			if dir.ending == 0 {
				r.ending.parents = append(r.ending.parents, ch.parent)
			}
			dir.ending++
			dir.deletes++
			r.changeSent(ch.parent, &dir.changes, c.since)
			ephemerals, r.ending.probed = true, false
		}
		c.owned[t] = kept
	}
	return ephemerals
}

// probeEndings polls every server until the ephemeral nodes of ended sessions are gone. It returns the time until its next action.
func (r *runner) probeEndings() time.Duration {
	e, now := &r.ending, r.control.Now()
	switch {
	case len(e.parents) == 0 || e.waiting > 0:
		return time.Second
	case e.probed && !e.remain:
		for _, parent := range e.parents {
			for ; parent.dir.ending > 0; parent.dir.ending-- {
				r.changeAcked(parent, &parent.dir.changes)
			}
		}
		for _, at := range e.expired {
			r.measure(opExpire, at)
		}
		*e, r.lastProgress = endings{}, now
		return 0
	case now < e.next:
		return e.next - now
	}
	e.probed, e.remain, e.next = true, false, now+probeInterval
	exists := &opSpec{kind: opExists}
	for _, c := range r.probes() {
		for _, parent := range e.parents {
			e.waiting++
			r.send(c, request{op: exists, node: parent, position: int(parent.dir.changes.sent)})
		}
		r.control.Flush(c.session)
	}
	return time.Second
}

// probeAnswered handles the reply to a request of a probe.
func (r *runner) probeAnswered(q request, record []byte) error {
	if q.op.kind != opExists {
		return nil
	}
	r.ending.waiting--
	if len(record) != wire.StatBytes {
		return fmt.Errorf("stat has %d bytes, want %d", len(record), wire.StatBytes)
	}
	if int(statInt(record, statCversion))-q.node.dir.initial < q.position {
		r.ending.remain = true
	}
	return nil
}

var errMissing = errors.New("timed out")

// checkStall returns an error if the run has waited too long for an event or for the deletion of ephemeral nodes.
func (r *runner) checkStall() error {
	waited := r.control.Now() - r.lastProgress
	if r.control.Now() <= max(r.lastProgress, r.ending.deadline)+r.cfg.ReplyTimeout {
		return nil
	}
	waited = waited.Round(100 * time.Millisecond)
	if len(r.ending.parents) > 0 {
		return fmt.Errorf("%w after %v: ephemeral nodes of ended sessions still exist below %s", errMissing, waited, r.ending.parents[0].path)
	}
	count, example := r.missingEvents()
	return fmt.Errorf("%w after %v waiting for watch events: %d missing, for example for %s; if the server is slow, raise --reply-timeout",
		errMissing, waited, count, example)
}
