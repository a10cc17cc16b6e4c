package election

import (
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
)

// PeerOptions are how soon a lost member is found again.
type PeerOptions struct {
	// RetryPause is the time between two attempts to reach the member, always the same: after a partition an ensemble needs
	// its links at once, and an attempt costs little.
	RetryPause time.Duration
	// DialTimeout is how long one attempt may take. It must be short, because the kernel asks again ever more rarely whether
	// a host that doesn't answer is there; a new attempt asks at once. A network whose round trip takes longer needs more.
	DialTimeout time.Duration
	Link        link.Options
}

// DefaultPeerOptions find a member again within a second of its return. The cost is up to ten SYNs per second for each member that is down.
// The setting cnxTimeout replaces the dial timeout.
func DefaultPeerOptions() PeerOptions {
	return PeerOptions{RetryPause: 100 * time.Millisecond, DialTimeout: 500 * time.Millisecond, Link: link.ElectionOptions()}
}

// lostDialBacks is how many times a member is dialled back in vain before the link of its next request is kept: it may have moved, and
// can't tell where to before there is a link.
const lostDialBacks = 2

// startGrace is how long a member may take to start or restart before its missing link is logged as a warning.
const startGrace = time.Minute

type (
	// electionRetry is the end of a pause; one of an earlier pause has another number.
	electionRetry struct{ pause uint64 }
	// linkGone tells, behind all that a link has said, that its actor has ended.
	linkGone struct{ link *actor.PID }
	// requestKept tells that the other side seems to keep the link of a dial-back request.
	requestKept struct{ link *actor.PID }
)

// electionPeerActor keeps the link for elections to one other member. It owns one link at a time; the next one begins
// when the last one's Down has come, so nothing of an old link comes behind something of a newer one.
type electionPeerActor struct {
	engine.PrivateChildren
	rt       *engine.Runtime
	network  link.Network
	self     link.Identity
	member   link.Destination
	election *actor.PID
	opts     PeerOptions
	pairing  pairing
	log      zerolog.Logger
	serial   *uint64 // of links that were dialled; it outlives a restart

	link         *actor.PID // dialled or adopted
	up           bool       // PeerUp was said
	asksDialBack bool       // the link is a dial-back request
	since        int64      // when it came up or was first missed, monotonic microseconds
	peer         messages.Hello
	next         *actor.PID // is adopted when the link is down
	nextRemote   string
	redial       bool                   // the next one is dialled without a pause
	asked        bool                   // the present one is dialled because the member has asked for it
	lost         int                    // how many of those, one after the other, have not come about
	unsent       *messages.Notification // the newest one that there was no link for
	timer        engine.Timer
	pause        uint64
	logLimit     link.LogLimit // what was said about why there is no link
	turned       int           // how many dial-back requests in a row the member has answered by closing them
	remote       string        // address of the other end of the link
	duplicate    duplicate
	disputed     bool // PeerDisputed was said
}

// NewPeer makes the props of the actor that keeps the link for elections to a member. The election actor hears
// PeerUp and PeerDown in turns and, between them, each *messages.Notification of the member. It sends the ones that
// are to go out; while there is no link the newest of them is kept. A Accepted from the member, for elections, is to be
// passed on to this actor. Its class is Private; whoever has spawned it spawns another one.
func NewPeer(rt *engine.Runtime, network link.Network, self link.Identity, m link.Destination, election *actor.PID, o PeerOptions,
) *actor.Props {
	serial := new(uint64)
	return rt.SharedProps("electionpeer", func() actor.Actor {
		return &electionPeerActor{
			PrivateChildren: engine.PrivateChildren{Runtime: rt}, rt: rt, network: network, self: self, member: m, election: election,
			opts: o, pairing: pairing{self: self.ID, peer: m.ID, unknown: m.Address == ""}, serial: serial,
			log: rt.Log.With().Str("component", "election peer").Uint8("server", uint8(m.ID)).Logger(),
		}
	})
}

// Receive implements actor.Actor.
func (a *electionPeerActor) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		a.since = a.rt.Clock.MonoUs()
		if a.pairing.asksDialBack() {
			a.retryLater(ctx)
		} else {
			a.dial(ctx)
		}
	case *messages.Notification:
		a.notification(ctx, m)
	case *messages.Heartbeat, *messages.HeartbeatAck, *messages.Suspicion:
		a.detectorMessage(ctx, m)
	case *messages.LeaseRenewal:
		if a.peer.Incarnation&link.RenewalFlag != 0 {
			a.detectorMessage(ctx, m)
		}
	case disputeOver:
		a.endDispute(ctx)
	case link.Accepted:
		a.accepted(ctx, m)
	case link.Up:
		a.linkUp(ctx, m)
	case link.Down:
		a.linkDown(ctx, m)
	case *actor.Terminated:
		ctx.Send(ctx.Self(), linkGone{m.Who}) // it has overtaken the link's last messages
	case linkGone:
		a.linkDown(ctx, link.Down{Link: m.link, Reason: "the link closed before it could be adopted"})
	case requestKept:
		if a.link != nil && a.link.Equal(m.link) {
			a.isUp(ctx)
		}
	case electionRetry:
		if m.pause == a.pause && a.link == nil {
			a.dial(ctx)
		}
	case *actor.Stopping, *actor.Restarting:
		a.stopTimer()
		for _, pid := range []*actor.PID{a.link, a.next} {
			if pid != nil {
				ctx.Send(pid, link.Close{Reason: "this server is closing the election link"})
			}
		}
	default:
		a.rt.Unexpected(ctx, &a.log)
	}
}

func (a *electionPeerActor) dial(ctx actor.Context) {
	if !a.pairing.mayDial() {
		return
	}
	*a.serial++
	hello := messages.Hello{
		Purpose: messages.ForElection, From: a.self.ID, To: a.member.ID, Incarnation: a.self.Incarnation, Knock: a.pairing.asksDialBack(),
	}
	props := link.New(a.rt, uint64(a.member.ID), link.Dial{
		Network: a.network, Address: a.member.At(*a.serial), Timeout: a.opts.DialTimeout, Hello: hello, Owner: ctx.Self(), Options: a.opts.Link,
		Gate: a.self.Gate,
	})
	pid, err := ctx.SpawnNamed(props, fmt.Sprintf("link-%d", *a.serial))
	if err != nil {
		a.log.Error().Err(err).Msg("failed to start the link actor")
		a.retryLater(ctx)
		return
	}
	a.link, a.asksDialBack, a.remote = pid, hello.Knock, a.member.Address
}

func (a *electionPeerActor) retryLater(ctx actor.Context) {
	a.stopTimer()
	a.pause++
	self, root, pause := ctx.Self(), a.rt.System.Root, a.pause
	a.timer = a.rt.Clock.After(a.opts.RetryPause, func() { root.Send(self, electionRetry{pause}) })
}

func (a *electionPeerActor) stopTimer() {
	if a.timer != nil {
		a.timer.Stop()
	}
}

// notification goes out if it is this server's own, and to the election if it is the member's.
func (a *electionPeerActor) notification(ctx actor.Context, n *messages.Notification) {
	switch {
	case n.From == a.self.ID && a.up:
		ctx.Send(a.link, n)
	case n.From == a.self.ID:
		a.unsent = n
	case a.link == nil:
	case n.From == a.member.ID:
		a.isUp(ctx)
		ctx.Send(a.election, n)
	default:
		ctx.Send(a.link, link.Close{Reason: fmt.Sprintf("server %d sent a notification that claims to be from server %d", a.member.ID, n.From)})
	}
}

// detectorMessage passes on a message of the failure detectors. One that finds no link, or a link to a member without a detector, is
// dropped.
func (a *electionPeerActor) detectorMessage(ctx actor.Context, msg any) {
	switch from := senderOf(msg); {
	case !a.up || a.peer.Incarnation&link.HeartbeatFlag == 0:
	case from == a.self.ID:
		ctx.Send(a.link, msg)
	case from == a.member.ID:
		ctx.Send(a.election, msg)
	}
}

func (a *electionPeerActor) accepted(ctx actor.Context, m link.Accepted) {
	now := linkState{up: a.up, incarnation: a.peer.Incarnation, dialling: a.link != nil && !a.up, unreachable: a.lost >= lostDialBacks}
	now.young = a.up && a.rt.Clock.MonoUs()-a.since < a.opts.DialTimeout.Microseconds()
	w := a.pairing.decide(m.Peer, now)
	if w != acceptLink {
		ctx.Send(m.Link, link.Close{Reason: a.rejection(w, m)})
		switch w {
		case dialBack:
			a.dialBack(ctx)
		case rejectDuplicate:
			ctx.Send(a.link, &messages.KeepAlive{}) // a host that has been started anew answers by breaking the link
			a.dispute(ctx, m.Peer.Incarnation)
		}
		return
	}
	if a.next != nil {
		ctx.Send(a.next, link.Close{Reason: "server " + fmt.Sprint(a.member.ID) + " has reconnected"})
	}
	a.next, a.nextRemote = m.Link, m.Remote
	a.replace(ctx)
}

// dialBack answers a dial-back request. The member has lost the link if this side still has one.
func (a *electionPeerActor) dialBack(ctx actor.Context) {
	a.redial = true
	a.replace(ctx)
}

// replace goes on to the next link, when the present one is down.
func (a *electionPeerActor) replace(ctx actor.Context) {
	if a.link != nil {
		ctx.Send(a.link, link.Close{Reason: "a new link to server " + fmt.Sprint(a.member.ID) + " replaces this one"})
		return
	}
	a.goOn(ctx)
}

func (a *electionPeerActor) goOn(ctx actor.Context) {
	switch {
	case a.next != nil:
		a.stopTimer()
		a.link, a.next, a.redial = a.next, nil, false
		a.remote = a.nextRemote
		ctx.Watch(a.link) // it may be gone by now, and say nothing
		ctx.Send(a.link, link.Adopt{Owner: ctx.Self()})
	case a.redial:
		a.redial, a.asked = false, true
		a.stopTimer()
		a.dial(ctx)
	default:
		a.retryLater(ctx)
	}
}

func (a *electionPeerActor) linkUp(ctx actor.Context, m link.Up) {
	if a.link == nil || !a.link.Equal(m.Link) {
		return
	}
	a.peer = m.Peer
	if !a.asksDialBack {
		a.isUp(ctx)
		return
	}
	// The member closes this link and dials back, unless it doesn't know this server's address: then this one stays.
	self, root, link := ctx.Self(), a.rt.System.Root, m.Link
	a.stopTimer()
	a.timer = a.rt.Clock.After(a.opts.RetryPause, func() { root.Send(self, requestKept{link}) })
}

func (a *electionPeerActor) isUp(ctx actor.Context) {
	if a.up {
		return
	}
	a.up, a.lost, a.logLimit, a.turned, a.since = true, 0, link.LogLimit{}, 0, a.rt.Clock.MonoUs()
	if a.unsent != nil {
		ctx.Send(a.link, a.unsent)
		a.unsent = nil
	}
	a.log.Info().Msg("election link up")
	ctx.Send(a.election, PeerUp{ID: a.member.ID, Incarnation: a.peer.Incarnation})
	if a.disputed = a.disputed && a.duplicate.incarnation != a.peer.Incarnation; a.disputed {
		ctx.Send(a.election, PeerDisputed{ID: a.member.ID, Disputed: true})
	}
}

func (a *electionPeerActor) linkDown(ctx actor.Context, m link.Down) {
	if a.link == nil || !a.link.Equal(m.Link) {
		return
	}
	switch {
	case a.up:
		a.since = a.rt.Clock.MonoUs()
		a.log.Info().Msg("election link down: " + m.Reason)
		ctx.Send(a.election, PeerDown{ID: a.member.ID, TimedOut: timedOut(m.Cause)})
	case a.answeredRequest(parseRefusal(m)):
	case a.logLimit.Allow(m.Reason, a.rt.Clock.MonoUs()):
		level := zerolog.InfoLevel
		starting := m.Cause == link.DownConnectionRefused || parseRefusal(m) == refusalJoining
		overdue := a.rt.Clock.MonoUs()-a.since > startGrace.Microseconds()
		if (starting && overdue) || (!starting && m.Cause == link.DownRejected) {
			level = zerolog.WarnLevel
		}
		a.log.WithLevel(level).Msg("no election link yet: " + m.Reason)
	}
	if a.asked && !a.up {
		a.lost++
	}
	a.link, a.up, a.asksDialBack, a.asked = nil, false, false, false
	a.goOn(ctx)
}

// timedOut reports whether an established link has ended because the other side was silent. When the kernel gives up first, it reports a
// timeout or the last ICMP error, which is "connection refused" for a firewall that rejects packets.
func timedOut(cause link.DownCause) bool {
	return cause == link.DownSilent || cause == link.DownTimedOut || cause == link.DownConnectionRefused
}
