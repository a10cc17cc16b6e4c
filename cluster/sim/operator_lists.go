package sim

import (
	"slices"
	"time"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// This file has the procedures in which the operator edits the server.N lines. They follow the rules in operator_files.go.

// relist makes the running machines the configured members, and returns that membership. No server's configuration changes yet.
func (o *operator) relist() messages.Membership {
	slices.SortFunc(o.servers, func(a, b *server) int { return int(a.id) - int(b.id) })
	o.membership = messages.Membership{}
	for _, s := range o.servers {
		o.membership.Members = append(o.membership.Members, s.ownLine())
	}
	return o.membership
}

// configureAll writes the list of the running machines into each one's configuration.
func (o *operator) configureAll() {
	list := o.relist()
	for _, s := range o.servers {
		s.configured = list
	}
}

// moveAll gives all stopped servers new addresses.
func (o *operator) moveAll() {
	for _, s := range o.servers {
		s.portOffset++
		o.did(s, "address changed")
	}
	o.configureAll()
}

func (o *operator) changeAddresses() {
	o.stopAll()
	o.moveAll()
	o.startAll()
	o.mustServe("all addresses were changed")
}

// addMachine adds a machine with an empty disk that is switched off.
func (o *operator) addMachine(id messages.ServerID) *server {
	s := o.newServer(id, o.rand)
	if s.off = true; o.counted[id] != nil { // with db.autocreate=false, only an id that is new to the ensemble gets an initialize file
		s.disk = disk.NewMemFS()
	}
	return s
}

// resize changes the number of members and changes it back. It restarts them one at a time, or all together.
func (o *operator) resize(rolling bool) {
	size := len(o.servers)
	for _, n := range []int{pick(o.rand, 1, 2, 4, size-1, 8-size), size} {
		if o.mustServe("the last step"); o.failed() {
			return
		}
		o.editList(n, rolling)
		o.proceed()
	}
}

// editList writes a list of n machines on all machines. The added ones have the lowest unused ids, and the removed ones run until the list
// is in effect.
func (o *operator) editList(n int, rolling bool) {
	removed := o.shuffled()[min(n, len(o.servers)):]
	for id := messages.ServerID(1); len(o.servers) < n; id++ {
		if !slices.ContainsFunc(o.servers, func(s *server) bool { return s.id == id }) {
			o.addMachine(id)
		}
	}
	list := o.relist()
	for _, s := range removed {
		o.named[s.id] = true
		list.Members = slices.DeleteFunc(slices.Clone(list.Members), func(m messages.Member) bool { return m.ID == s.id })
	}
	if !rolling {
		o.stopAll()
		o.did(o.servers[0], "members edited during a full stop")
	}
	for _, s := range o.shuffled() {
		s.configured = list
		if rolling {
			s.kill("is killed to edit its members")
			s.off = false
			s.start()
			o.did(s, "members edited during a rolling restart")
			o.demand("the restarted member serves", s.serving)
		}
	}
	if !rolling {
		o.startAll()
	}
	lags := func(s *server) bool { return !s.serving() || !quorum.Same(s.life.board.Status().Members, list) }
	o.demand("the list takes effect", func() bool {
		return !slices.ContainsFunc(o.servers, func(s *server) bool { return !slices.Contains(removed, s) && lags(s) })
	})
	for _, s := range removed {
		o.switchOff(s)
	}
	o.relist()
	o.mustServe("the members were edited")
}

// rebuild starts an empty ensemble on all machines but one, and on a new machine. The machine that was left out is switched on later.
func (o *operator) rebuild() {
	o.stopAll()
	old := o.anyServer()
	o.switchOff(old)
	for _, s := range o.servers {
		o.put(s, o.newDisk(), "disk emptied")
	}
	o.addMachine(old.id).disk = o.newDisk()
	o.configureAll()
	o.rewind(0)
	o.history, o.leaders, o.restores = newHistory(o.World), map[uint32]string{}, restores{}
	o.invariants = newInvariants()
	o.plan.growth.enabled = false
	o.pass(maxClockSkew)
	o.startAll()
	o.mustServe("the rebuild")

	old.off, old.disk.Capacity = false, 0
	old.start()
	o.did(old, "old machine switched on next to a rebuilt ensemble")
	o.proceedFor(o.between(500*time.Millisecond, 2*time.Second))
	o.mustServe("an old machine was switched on")
	old.kill("is switched off")
	old.off = true
}
