package cluster

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
)

// This server's ports for the other servers. They follow its own line among the members: while a change is proposed
// that moves them, both the old and the new ones are open, because some servers may know the one and others the other.

// peerPort is where the other servers come in for one purpose.
type peerPort struct {
	name    string
	target  link.SetTarget
	port    func(messages.MemberAddress) int
	open    []openPort
	closing []string      // the listeners of ports that are being closed
	opened  int           // so far; no name is used twice
	tries   int           // to open the first one, which another process has
	logged  link.LogLimit // why one can't be opened
}

// openPort is one port.
type openPort struct {
	address string
	port    int
	pid     *actor.PID // its listener
}

func (w *peerPort) has(child string) bool {
	return slices.Contains(w.closing, child) || slices.ContainsFunc(w.open, func(d openPort) bool { return d.pid.Id == child })
}

// portsOf are where a line of this server has its ports, one for each address.
func (a *peerActor) portsOf(w *peerPort, own messages.Member) (ports []openPort) {
	for i, address := range hostPorts(own.Addresses, w.port) {
		d := openPort{address: address, port: w.port(own.Addresses[i])}
		if a.m.ListenOnAllIPs {
			d.address = net.JoinHostPort("", strconv.Itoa(d.port))
		}
		if !slices.Contains(ports, d) {
			ports = append(ports, d)
		}
	}
	return ports
}

func (a *peerActor) listen(ctx actor.Context, w *peerPort, d openPort, acceptor engine.Acceptor) (err error) {
	o := link.DefaultListenerOptions()
	o.Links[messages.ForElection] = a.m.electionLinks()
	targets := []link.SetTarget{w.target}
	if w.target.Purpose == messages.ForElection {
		targets = append(targets, link.SetTarget{Purpose: messages.ForCalls, Target: a.m.Calls})
	}
	props := link.NewListener(a.m.rt, acceptor, a.m.Self, targets, o)
	w.opened++
	if d.pid, err = ctx.SpawnNamed(props, fmt.Sprintf("%s-%d", w.name, w.opened)); err == nil {
		w.open = append(w.open, d)
	}
	return err
}

// admitLearners tells the peer listeners who takes learners' links; nil: nobody.
func (a *peerActor) admitLearners(ctx actor.Context, leader *actor.PID) {
	for _, w := range a.listeners {
		if w.target.Purpose != messages.ForLearning {
			continue
		}
		w.target.Target = leader
		for _, d := range w.open {
			ctx.Send(d.pid, w.target)
		}
	}
}

// listenPause is the time between two attempts to open a port that is in use.
const listenPause = time.Second

// updateListeners opens the ports that this server's own lines name, and closes those that it named before. A leader's learners
// come through them, so they stay until it has left. A server without a line keeps what it has.
func (a *peerActor) updateListeners(ctx actor.Context) {
	if _, over := a.state.(*halted); over || a.m.Alone {
		return
	}
	a.moveClients(ctx)
	for _, w := range a.listeners {
		var wanted []openPort
		inEffect := 0 // how many of these aren't only proposed
		for i, line := range a.members.Entries(a.m.Self.ID) {
			if wanted = append(wanted, a.portsOf(w, line)...); i == 0 {
				inEffect = len(wanted)
			}
		}
		if len(wanted) == 0 {
			continue
		}
		if a.status.State != messages.Leading {
			a.closeListeners(ctx, w, wanted)
		}
		for i, d := range wanted {
			a.wantListener(ctx, w, d, i < inEffect)
		}
	}
}

// moveClients lets the port for clients follow this server's line in the members in effect. Where no line has said it, it is where the
// configuration says; a line without a client port changes nothing.
func (a *peerActor) moveClients(ctx actor.Context) {
	own, _ := a.members.Current().Member(a.m.Self.ID)
	own = a.members.moves.apply(own)
	at := own.Client()
	if a.m.MoveClients == nil || !a.m.Reconfig || at == "" || at == a.clientsAt {
		return
	}
	own, ready, err := a.resolveClientAddress(own)
	if !ready {
		a.retryLater(ctx)
		return
	}
	if err == nil {
		err = a.m.MoveClients(own)
	}
	if err != nil {
		if a.clientsLogged.Allow(err.Error(), a.m.rt.Clock.MonoUs()) {
			a.log.Error().Err(err).Str("address", at).Msg("failed to listen on the new client address; keeping the old one and retrying")
		}
		a.retryLater(ctx)
		return
	}
	a.clientsAt = at
	a.log.Info().Str("address", at).Msg("listening for clients on the new address from the membership; existing connections stay open")
}

func (a *peerActor) closeListeners(ctx actor.Context, w *peerPort, wanted []openPort) {
	w.open = slices.DeleteFunc(w.open, func(d openPort) bool {
		if slices.ContainsFunc(wanted, func(o openPort) bool { return o.address == d.address }) {
			return false
		}
		w.closing = append(w.closing, d.pid.Id)
		ctx.Stop(d.pid)
		return true
	})
}

// wantListener opens a port, unless it is open. One that is only proposed may be the same port by another name of the host: then
// what there is will do until the change is in effect.
func (a *peerActor) wantListener(ctx actor.Context, w *peerPort, d openPort, inEffect bool) {
	there := func(o openPort) bool { return o.address == d.address || !inEffect && o.port == d.port }
	if len(w.closing) > 0 || slices.ContainsFunc(w.open, there) {
		return // it may be the one that is being closed
	}
	acceptor, err := a.m.Network.Listen(d.address)
	if err == nil {
		a.log.Info().Str("address", d.address).Msg("listening for other servers")
		err = a.listen(ctx, w, d, acceptor)
	}
	if err == nil {
		return
	}
	if a.givesUp(w, err) {
		a.m.Failed(fmt.Errorf("failed to bind the election port after %d attempts (electionPortBindRetry): %w", a.m.ElectionTries, err))
		return
	}
	if !a.awaitsFirstLookup(d.address) && w.logged.Allow(err.Error(), a.m.rt.Clock.MonoUs()) {
		a.log.Error().Err(err).Msg("failed to listen on this server's member address; retrying")
	}
	a.retryLater(ctx)
}

// givesUp counts the attempts to open the election port that another process has, one a pause, and tells whether there are no more.
func (a *peerActor) givesUp(w *peerPort, err error) bool {
	if a.m.ElectionTries <= 1 || w.opened > 0 || w.target.Purpose != messages.ForElection || !errors.Is(err, syscall.EADDRINUSE) {
		return false
	}
	if !a.retrying { // else the pause isn't over, and something else has led here
		w.tries++
	}
	return w.tries+1 >= a.m.ElectionTries
}

// retryLater opens later what can't be opened now.
func (a *peerActor) retryLater(ctx actor.Context) {
	if !a.retrying {
		a.retrying = true
		self, root := ctx.Self(), a.m.rt.System.Root
		a.m.rt.Clock.After(listenPause, func() { root.Send(self, retryListening{}) })
	}
}

// listenerClosed goes on when a port has closed.
func (a *peerActor) listenerClosed(ctx actor.Context, child string) {
	for _, w := range a.listeners {
		if i := slices.Index(w.closing, child); i >= 0 {
			w.closing = slices.Delete(w.closing, i, i+1)
			a.updateListeners(ctx)
		}
	}
}
