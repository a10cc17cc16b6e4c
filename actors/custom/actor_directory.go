package custom

import (
	"sync"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/internal/family"
	"github.com/troupekeeper/troupe/actors/stage"
)

const (
	// maxInbound is the number of waiting messages above which an actor accepts none from other stages. It is well below the number at
	// which the actor fails, so that the sender of a flood gets the error and the receiver keeps working.
	maxInbound = family.MaxWaiting / 4
	// maxInstances is how many instances of a stage may exist on a server. All but one of them are blocked and cannot be stopped.
	maxInstances = 16
)

// directory finds the custom stages of a server by ID. It outlives pipelines.
type directory struct {
	mu        sync.Mutex
	role      stage.Role
	addresses map[string]*address // read-only
}

// address is the entry of one stage. The directory's mutex guards its fields.
type address struct {
	spec      Spec
	host      *host // the current instance, or nil
	failed    bool
	early     []any // messages for the next instance
	instances int   // instances that have not exited
}

func directoryOf(env *stage.Env) *directory {
	return engine.Shared(env.Runtime, func() *directory {
		d := &directory{addresses: map[string]*address{}}
		for _, s := range env.Options.Stages {
			if active, ok := s.(Active); ok && active.Actor != nil {
				d.addresses[active.ID] = &address{spec: active.Spec}
			}
		}
		return d
	})
}

// setRole records the server's role, and drops the messages for actors that do not run in it.
func (d *directory) setRole(role stage.Role) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.role = role
	for _, to := range d.addresses { // each by itself, so map order does not matter
		if !to.spec.RunsOn(role) {
			to.early = nil
		}
	}
}

func (d *directory) send(id string, msg any) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch to := d.addresses[id]; {
	case to == nil:
		return ErrUnknownActor
	case !to.spec.RunsOn(d.role):
		return ErrActorOff
	case to.failed:
		return ErrActorFailed
	case len(to.early) >= maxInbound, to.host != nil && to.host.family.Waiting() >= maxInbound:
		return ErrActorBusy
	case to.host == nil: // the stages of a new pipeline start one after another
		to.early = append(to.early, msg)
	default:
		to.host.family.Send(msg)
	}
	return nil
}

// open makes h the current instance of its stage. It returns the number of earlier instances that have not exited.
func (d *directory) open(h *host) (earlier int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	to := d.addresses[h.spec.ID]
	for _, msg := range to.early {
		h.family.Send(msg)
	}
	to.host, to.failed, to.early = h, false, nil
	to.instances++
	return to.instances - 1
}

// close records that h has been stopped.
func (d *directory) close(h *host, failed bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if to := d.addresses[h.spec.ID]; to.host == h {
		to.host, to.failed = nil, failed
	}
}

// exited records that no code of h is running any more.
func (d *directory) exited(h *host) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.addresses[h.spec.ID].instances--
}
