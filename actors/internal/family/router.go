package family

import (
	"slices"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
)

// The library's package router registers a proxy process under the router's name. It also spawns an actor, with default props, that is
// the parent of the routees. The routees are members, but that actor is not. Its name is the proxy's name with this suffix.
const routerSuffix = "/router"

// routerTimeout is how long the library waits for the routees before it reports that a router has terminated.
const routerTimeout = 10 * time.Second

// router replaces the library's proxy process, which has two problems. When its parent stops or restarts, it leaves the routees running.
// When it is stopped directly, it blocks the caller until the routees have stopped, which would deadlock a test that has one goroutine.
//
// Stopping a router frees its name immediately. Its parent and its watchers receive Terminated when the routees have stopped.
type router struct {
	parent     *member
	pid, actor *actor.PID
	announced  chan struct{} // closed when the watchers and the parent have been told that the router has terminated

	// The family's mutex guards these fields.
	proxy               actor.Process // nil after the router has been stopped
	stopped, terminated bool
	watchers            actor.PIDSet
	timer               engine.Timer
}

// spawnRouter spawns a child that has its own spawn function, and replaces its process if it is a router.
func (m *member) spawnRouter(id string, spawn func(id string) (*actor.PID, error)) (*actor.PID, error) {
	f, registry := m.family, m.family.rt.System.ProcessRegistry
	_, taken := registry.GetLocal(id)
	_, stopping := registry.GetLocal(id + routerSuffix)
	alias := id
	if !taken && (stopping || m.routerOf(id+routerSuffix) != nil) {
		alias += registry.NextID() // the library waits forever if the name of the router's actor is in use
	}
	pid, err := spawn(alias)
	if err != nil {
		return pid, err
	}
	proxy, found := registry.GetLocal(alias)
	_, ordinary := proxy.(*actor.ActorProcess)
	if _, hasActor := registry.GetLocal(alias + routerSuffix); ordinary || !found || !hasActor {
		return pid, nil
	}
	r := &router{proxy: proxy, parent: m, pid: actor.NewPID(pid.Address, id), actor: actor.NewPID(pid.Address, alias+routerSuffix)}
	r.announced = make(chan struct{})
	f.mu.Lock()
	m.routers = append(m.routers, r)
	f.routers[r.actor.Id] = r
	f.mu.Unlock()
	registry.Remove(pid)
	registry.Add(r, id)
	return r.pid, nil
}

// routerOf returns the child router whose actor has the given name, or nil.
func (m *member) routerOf(actorID string) *router {
	m.family.mu.Lock()
	defer m.family.mu.Unlock()
	if i := slices.IndexFunc(m.routers, func(r *router) bool { return r.actor.Id == actorID }); i >= 0 {
		return m.routers[i]
	}
	return nil
}

// stopRouters stops the member's routers without waiting for their routees. The library's list of children is not enough: the Terminated
// message of an earlier router removes its successor of the same name from that list.
func (m *member) stopRouters() {
	m.family.mu.Lock()
	routers := slices.Clone(m.routers)
	m.family.mu.Unlock()
	for _, r := range routers {
		r.SendSystemMessage(r.pid, &actor.Stop{})
	}
}

// target returns the proxy while the router runs. Afterward it returns the process that has its name, as a PID does for an ordinary actor.
func (r *router) target() (process actor.Process, stopped bool) {
	f := r.parent.family
	f.mu.Lock()
	defer f.mu.Unlock()
	if !r.stopped {
		return r.proxy, false
	}
	process, _ = f.rt.System.ProcessRegistry.Get(r.pid)
	return process, true
}

// SendUserMessage implements actor.Process.
func (r *router) SendUserMessage(pid *actor.PID, msg any) {
	next, stopped := r.target()
	if stopped {
		next.SendUserMessage(pid, msg)
		return
	}
	switch actor.UnwrapEnvelopeMessage(msg).(type) {
	case *actor.PoisonPill: // as in the library, the router's actor finishes its messages, but the routees do not
		r.stop(r.parent.family.rt.System.Root.Poison)
	case interface{ ManagementMessage() }:
		next.SendUserMessage(pid, msg)
		r.parent.family.awaitRouter(r.actor)
	default:
		next.SendUserMessage(pid, msg)
	}
}

// SendSystemMessage implements actor.Process.
func (r *router) SendSystemMessage(pid *actor.PID, msg any) {
	f := r.parent.family
	switch msg := msg.(type) {
	case *actor.Stop: // from the parent, which does not wait for the routees in the library either
		r.stop(f.rt.System.Root.Stop)
		r.terminate()
	case *actor.Watch:
		f.mu.Lock()
		late := r.terminated
		r.watchers.Add(msg.Watcher)
		f.mu.Unlock()
		if late {
			r.notify(msg.Watcher)
		}
	case *actor.Unwatch:
		f.mu.Lock()
		r.watchers.Remove(msg.Watcher)
		f.mu.Unlock()
	default:
		if proxy, stopped := r.target(); !stopped {
			proxy.SendSystemMessage(pid, msg)
			f.awaitRouter(r.actor)
		}
	}
}

// Stop implements actor.Process.
func (r *router) Stop(pid *actor.PID) {
	if next, stopped := r.target(); stopped {
		next.Stop(pid)
		return
	}
	r.stop(r.parent.family.rt.System.Root.Stop)
}

// stop frees the router's name and calls stopActor, unless the router has already been stopped.
func (r *router) stop(stopActor func(*actor.PID)) {
	f := r.parent.family
	timer := f.After(routerTimeout, r.terminate)
	f.mu.Lock()
	first := !r.stopped
	if first {
		r.stopped, r.timer, r.proxy = true, timer, nil
		f.rt.System.ProcessRegistry.Remove(r.pid)
	}
	f.mu.Unlock()
	if !first {
		timer.Stop()
		return
	}
	stopActor(actor.NewPID(r.actor.Address, r.actor.Id)) // r.actor would cache the library's mailbox, which never releases its actor
	f.awaitRouter(r.actor)
}

// terminate notifies the watchers and the parent of a stopped router, once.
func (r *router) terminate() {
	m := r.parent
	m.family.mu.Lock()
	if !r.stopped || r.terminated {
		m.family.mu.Unlock()
		return
	}
	r.terminated = true
	m.routers = slices.DeleteFunc(m.routers, func(other *router) bool { return other == r })
	r.watchers.Remove(m.pid)
	watchers := slices.Clone(r.watchers.Values())
	m.family.mu.Unlock()
	r.timer.Stop()
	for _, watcher := range watchers {
		r.notify(watcher)
	}
	m.Mailbox.PostSystemMessage(&actor.Terminated{Who: r.pid})
	m.family.mu.Lock()
	if m.family.routers[r.actor.Id] == r {
		delete(m.family.routers, r.actor.Id)
	}
	m.family.mu.Unlock()
	close(r.announced)
}

func (r *router) notify(watcher *actor.PID) {
	if process, ok := r.parent.family.rt.System.ProcessRegistry.Get(watcher); ok {
		process.SendSystemMessage(watcher, &actor.Terminated{Who: r.pid})
	}
}

// awaitRouter waits until a router's actor has handled its messages or has stopped. That actor runs on its own goroutine, so a test that
// runs one step at a time would otherwise see the server idle before a routee has been restarted or stopped.
func (f *Family) awaitRouter(pid *actor.PID) {
	if !f.stepped || !strings.HasSuffix(pid.Id, routerSuffix) || f.member(pid) != nil {
		return
	}
	registry, r := f.rt.System.ProcessRegistry, f.stoppingRouter(pid)
	for range 2 { // the first Touch can overtake a system message, if both arrive just after the mailbox has checked for those
		watched, running := registry.Get(pid)
		if !running {
			break
		}
		if r != nil {
			watched = r // an actor that is stopping answers a Watch immediately
		}
		future := f.rt.System.Root.RequestFuture(pid, &actor.Touch{}, routerTimeout)
		watched.SendSystemMessage(pid, &actor.Watch{Watcher: future.PID()}) // an actor that stops first never replies
		_ = future.Wait()                                                   // an error means that the actor has stopped
		watched.SendSystemMessage(pid, &actor.Unwatch{Watcher: future.PID()})
	}
	if _, running := registry.Get(pid); !running && r != nil { // an actor leaves the registry before it notifies its parent
		<-r.announced
	}
}

// stoppingRouter returns the stopped router that will terminate when the given actor does, or nil.
func (f *Family) stoppingRouter(pid *actor.PID) *router {
	f.mu.Lock()
	defer f.mu.Unlock()
	if r := f.routers[pid.Id]; r != nil && r.stopped {
		if _, listening := f.rt.System.ProcessRegistry.Get(r.parent.pid); listening {
			return r
		}
	}
	return nil
}
