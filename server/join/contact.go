package join

import (
	"net"
	"strconv"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/pack"
)

// Members dial the election port of every absent member about ten times per second. A server that lost its disk learns from this that
// its ensemble exists. The handshake does not include the caller's election port, but the first notification contains the whole
// membership. So the candidate occasionally accepts a link under the id that was dialed, reads that notification and closes the link.
// It never votes.

const (
	// overhearIntervalMs is the minimum time between two accepted links, because the member logs each one.
	overhearIntervalMs = 2000
	// maxOverheard limits the frame size on such a link. A notification contains at most two memberships.
	maxOverheard = 4 * messages.MaxMembershipBytes
)

// Watch wraps the election port's acceptor so that the candidate learns of members that dial it. Call it after Listen.
func (c *Candidate) Watch(a engine.Acceptor) engine.Acceptor { return watchedAcceptor{a, c} }

type watchedAcceptor struct {
	engine.Acceptor
	c *Candidate
}

// Start implements engine.Acceptor.
func (a watchedAcceptor) Start(accepted func(engine.Transport), failed func(error)) {
	a.Acceptor.Start(func(t engine.Transport) { accepted(&watchedTransport{Transport: t, c: a.c}) }, failed)
}

// watchedTransport handles election links itself and passes all other connections through.
type watchedTransport struct {
	engine.Transport
	c *Candidate

	in          []byte
	greeted     bool // a member has sent Hello
	passThrough bool
	done        bool
}

// Start implements engine.Transport.
func (t *watchedTransport) Start(received func(chunk []byte, err error)) {
	t.Transport.Start(func(chunk []byte, err error) {
		if t.passThrough || len(chunk) == 0 {
			received(chunk, err)
			return
		}
		if !t.done {
			t.in = append(t.in, chunk...)
		}
		if t.read(); t.passThrough {
			received(t.in, nil)
		}
	})
}

// read handles the complete frames that have arrived.
func (t *watchedTransport) read() {
	for !t.done {
		size, err := pack.FrameSize(t.in, maxOverheard)
		if err == nil && (size == 0 || size > len(t.in)) {
			return
		}
		var msg any
		var rest []byte
		if err == nil {
			msg, rest, err = pack.DecodePointer(t.in)
		}
		hello, _ := msg.(*messages.Hello)
		n, _ := msg.(*messages.Notification)
		switch {
		case !t.greeted && (hello == nil || hello.Purpose != messages.ForElection):
			t.passThrough = true
			return
		case !t.greeted:
			t.greet(hello)
		case n != nil:
			m, _ := messages.ParseMembership(n.Members) // the contact itself has already been recorded
			t.c.decide(func(b *Bootstrap, _ int64) { b.Contacted(m) })
			fallthrough
		case err != nil:
			t.done = true
			t.Close()
		}
		t.in = rest
	}
}

func (t *watchedTransport) greet(h *messages.Hello) {
	t.greeted, t.done = true, true
	t.c.decide(func(b *Bootstrap, now int64) {
		b.Contacted(messages.Membership{})
		if host, _, err := net.SplitHostPort(t.Remote()); err == nil && len(b.listed) == 0 {
			b.met(net.JoinHostPort(host, strconv.Itoa(b.Line.Addresses[0].ElectionPort)), now) // most ensembles use one port everywhere
		}
		// A founder knows its members already, and a new ensemble must not count it as present before it has started.
		if now >= t.c.overhearAt && b.promise.Process == 0 {
			t.done, t.c.overhearAt = false, now+overhearIntervalMs
		}
	})
	var reply any = &messages.Hello{Protocol: h.Protocol, Purpose: h.Purpose, From: h.To, To: h.From, Incarnation: 1}
	refuses := t.done
	if refuses {
		reply = &messages.HelloRefused{Reason: "the server at this address is not a member yet and is trying to join"}
	}
	frame, _ := pack.Encode(nil, reply) // both types always encode
	t.WriteRest(frame, func(error) {
		if refuses {
			t.Close()
		}
	})
}
