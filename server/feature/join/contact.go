package join

import (
	"net"
	"strconv"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/pack"
)

// Members dial the election port of every absent member about ten times per second. These connections show a server that has lost its
// disk that its ensemble still exists. The handshake does not include the dialing member's election port, but the member's first
// election notification contains the whole membership. The candidate therefore occasionally accepts a connection, answering with the
// server id that the member asked for. It reads the first notification and closes the connection. It never votes.

const (
	// overhearIntervalMs is the minimum time between two accepted election connections. It keeps the dialing member, which logs each
	// connection, from flooding its log.
	overhearIntervalMs = 2000
	// maxOverheard limits the frame size on an accepted election connection. A notification contains at most two memberships.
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
			msg, rest, err = pack.Decode(t.in)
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
		// Do not accept the connection if this server has promised to support a proposal. A founder already knows the members, and the new
		// ensemble must not count it as present before it has started.
		if now >= t.c.overhearAt && b.promise.Process == 0 {
			t.done, t.c.overhearAt = false, now+overhearIntervalMs
		}
	})
	var reply any = &messages.Hello{Protocol: h.Protocol, Purpose: h.Purpose, From: h.To, To: h.From, Incarnation: link.CandidateIncarnation}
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
