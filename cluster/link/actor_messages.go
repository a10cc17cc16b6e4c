package link

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// What a link and its owner say to each other beside the messages that it carries. All of these are sent as values,
// not as pointers; the messages that a link has read reach the owner as pointers (*messages.Propose …), in the order
// in which the other side sent them, between one Up and one Down. An owner that fails must stop and not be
// restarted: the link ends when its owner has ended.
type (
	// Up is a link's first message to its owner: both sides have said Hello. Peer is the other side's. From now on
	// every message sent to Link goes out to the other side, in order, until the link is down.
	Up struct {
		Link *actor.PID
		Peer messages.Hello
		// Credentials are the other side's; nil on a link for calls, on one without a Gate, and for a candidate.
		Credentials *messages.Credentials
	}
	// Down is a link's last message to its owner, sent exactly once, also when the link never came up (then without a
	// Up before it). Of what was sent to the link and not yet read by the other side, any number of the last messages
	// is lost, and none is sent again. When the other side has said no Hello, Peer holds no more than whom the link was to reach.
	Down struct {
		Link   *actor.PID
		Peer   messages.Hello
		Reason string
		Cause  DownCause
		// Stopped means that the connection was intact, and the link actor was stopped after a panic or together with its parent.
		Stopped bool
		// DialFailed means that no connection was established.
		DialFailed bool
	}
	// Accepted offers a link that another server has dialled, to the target of its purpose. The link reads nothing
	// more until it is given an owner by Adopt, or is turned away by Close, whose reason who has dialled is told; if
	// neither happens it closes after a while, Options.AdoptTimeout.
	Accepted struct {
		Link   *actor.PID
		Peer   messages.Hello
		Remote string // address of the other end, host:port
		// Credentials are the other side's; nil on a link for calls, and on one without a Gate.
		Credentials *messages.Credentials
		// LacksToken means that this server has a join token, and the other side is a learner that has not proved that it has the same one.
		LacksToken bool
	}
	// Adopt gives a link that was accepted its owner, who gets Up and all that follows. If the link has broken
	// meanwhile the owner gets the Down alone. Queue, if not nil, measures what waits to be written.
	Adopt struct {
		Owner *actor.PID
		Queue *Queue
	}
	// Queue measures the messages that a link writes together: how many there are, and how long the first has waited, in microseconds.
	Queue struct{ Length, Time *engine.Summary }
	// Close ends a link: what has been sent to it before is still written as far as the socket takes it at once.
	// The owner hears Down with this reason.
	Close struct{ Reason string }
	// Packed is messages that pack.Encode has made frames of, for who sends the same to several links. Nobody may
	// change the bytes afterwards.
	Packed struct{ Frames []byte }
)

// Dial is what a link that dials needs to know.
type Dial struct {
	Network Network
	Address string        // host:port of the other side
	Timeout time.Duration // of the connection; the Hello has its own
	Hello   messages.Hello
	Owner   *actor.PID
	Options Options
	Gate    Gate // nil: identities are not checked
}

// New makes the props of a link that dials. The owner hears Up when both sides have said Hello, or Down; it
// spawns the link as its child and embeds actors.PrivateChildren. The props are good for one link. n spreads links
// over the loops of connections.
func New(rt *engine.Runtime, n uint64, d Dial) *actor.Props {
	kept := &linkOnce{}
	return rt.ConnProps("link", n, func() actor.Actor {
		core := NewDialledStream(d.Hello, d.Options, d.Gate)
		core.checkDialed = d.checkStaleAddress
		return &linkActor{rt: rt, n: n, core: core, dial: &d, owner: d.Owner, once: kept, log: linkLog(rt)}
	})
}

// newAccepted makes those of a link on a connection that was accepted. listener knows whether somebody is there for it.
func newAccepted(rt *engine.Runtime, n uint64, t engine.Transport, self Identity, listener *actor.PID, o Options) *actor.Props {
	kept := &linkOnce{}
	return rt.ConnProps("link", n, func() actor.Actor {
		core := NewAcceptedStream(self.ID, self.Incarnation, o)
		core.gate = self.Gate
		return &linkActor{rt: rt, n: n, core: core, transport: t, listener: listener, once: kept, log: linkLog(rt)}
	})
}

func linkLog(rt *engine.Runtime) zerolog.Logger {
	return rt.Log.With().Str("component", "link").Logger()
}

// Identity is who a server is to the others.
type Identity struct {
	ID messages.ServerID
	// Incarnation tells one run of the server's process from another. A later one should have a larger number.
	Incarnation uint64
	// Gate checks the ensemble and data directory of other servers; nil: they are not checked. The peer actor sets it.
	Gate Gate
}
