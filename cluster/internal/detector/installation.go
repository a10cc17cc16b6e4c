package detector

import (
	"sync/atomic"

	"github.com/troupekeeper/troupe/actors/engine"
)

// Installation is a server's detector and its surroundings. It belongs to the server's runtime, because the detector's promises must
// outlive a restart of the election actor.
type Installation struct {
	// Core is used only by the election actor.
	Core *Detector
	// Contacts is for the leader and learner actors.
	Contacts *Contacts
	// Publish receives the lease and the status after each input, before the messages that rely on that lease are sent.
	Publish func(Lease, Status)
}

func slot(rt *engine.Runtime) *atomic.Pointer[Installation] {
	return engine.Shared(rt, func() *atomic.Pointer[Installation] { return new(atomic.Pointer[Installation]) })
}

// Install gives a server a detector. It must precede the start of the election actor.
func Install(rt *engine.Runtime, o Options, publish func(Lease, Status)) {
	o.Contacts = &Contacts{}
	slot(rt).Store(&Installation{Core: New(o), Contacts: o.Contacts, Publish: publish})
}

// Of returns a server's detector, or nil if it has none.
func Of(rt *engine.Runtime) *Installation { return slot(rt).Load() }
