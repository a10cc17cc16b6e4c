package sim

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// volume is the identity of a disk. The simulation tracks it itself, so that no check depends on the ids that the servers record.
type volume struct {
	foreign    bool // its data belongs to another ensemble
	standalone bool // a standalone server has written to it
	// id and members are what a server started with --join has stored about its ensemble. id is 0 if it has stored nothing yet.
	id      messages.ServerID
	members messages.Membership
}

// medium is a volume with its contents.
type medium struct {
	volume *volume
	disk   *disk.MemFS
}

func emptyMedium() medium { return medium{&volume{}, disk.NewMemFS()} }

// mount restarts a server on another disk and returns the previous one.
func (o *operator) mount(s *server, m medium, action string) (previous medium) {
	s.kill("is killed to change its disk")
	previous = medium{s.volume, s.disk}
	s.volume, s.disk, m.disk.Capacity = m.volume, m.disk, 0
	o.named[s.id] = true
	o.did(s, action)
	s.startIn(o.between(0, 500*time.Millisecond))
	return previous
}

// offerQuorum gives a server that must not vote the opportunity to form a quorum. In most runs, the server is partitioned for a while
// together with just enough other servers to form a quorum if its vote counted.
func (o *operator) offerQuorum(s *server) {
	d := o.between(time.Second, 3*time.Second)
	if o.rand.IntN(3) > 0 {
		side := []*server{s}
		for _, i := range o.rand.Perm(len(o.servers)) {
			if other := o.servers[i]; other.id != s.id && len(side) <= len(o.members().Voters())/2 {
				side = append(side, other)
			}
		}
		o.cutOff(d, side...)
	}
	o.proceedFor(d)
}

func (o *operator) emptyDisk() {
	s := o.anyServer()
	o.mount(s, emptyMedium(), "disk emptied")
	o.offerQuorum(s)
}

// mountReplaced gives a member a new disk, and later mounts its previous disk by mistake.
func (o *operator) mountReplaced() {
	s := o.anyServer()
	replaced := o.mount(s, emptyMedium(), "disk emptied")
	o.settle()
	current := o.mount(s, replaced, "replaced directory mounted")
	o.offerQuorum(s)
	o.mount(s, current, "own disk mounted again")
}

// mountOlderCopy rolls a member back to a copy of its own directory, as restoring a machine image does. The copy has the same directory
// id, so no server can detect that the member has forgotten its acknowledgments. The procedure therefore has three preconditions: all
// other members have every transaction and epoch that the member has acknowledged, the copy has the current membership, and nothing
// fails until the member is in sync again.
func (o *operator) mountOlderCopy() {
	s := o.anyServer()
	if !s.up() {
		return
	}
	older, members := medium{s.volume, s.disk.CrashClone(nil)}, s.life.members
	o.settle()
	o.await("all servers have applied the same transactions in one epoch", o.plan.waitTimeout(), func() bool {
		return o.same() && !slices.ContainsFunc(o.servers, func(other *server) bool {
			return !other.serving() || other.life.epoch != s.life.epoch
		})
	})
	if o.failed() || o.members().Version > members {
		return
	}
	o.mount(s, older, "older copy of the directory mounted")
	o.waitFor("the older copy is in sync", s.serving)
}

// mountOtherMember starts a member on a copy of another member's directory. The operator empties the copy afterwards even if the
// ensemble admitted it, because two directories with the same id could not be distinguished in a later swap.
func (o *operator) mountOtherMember() {
	s := o.anyServer()
	o.mount(s, medium{&volume{}, o.otherThan(s).disk.CrashClone(nil)}, "copy of another member's disk mounted")
	o.offerQuorum(s)
	o.mount(s, emptyMedium(), "disk emptied")
}

// swapDisks swaps the disks of two of three members, and swaps them back later.
func (o *operator) swapDisks() {
	a := o.anyServer()
	b := o.otherThan(a)
	swap := func(action string) {
		b.kill("is killed to change its disk")
		o.put(b, o.mount(a, medium{&volume{}, b.disk}, action).disk, action)
	}
	swap("another member's disk mounted")
	o.offerQuorum(a)
	swap("own disk mounted again")
	// A roll call that was interrupted may have admitted only one of the swapped directories. The operator then follows the remedy.
	replaced := func(s *server) bool {
		if !s.up() {
			return false
		}
		e := s.life.board.Status().Excluded
		return e != nil && e.Kind == cluster.ExcludedReplaced
	}
	o.waitFor("the swapped members serve or are excluded", func() bool {
		return a.serving() && (b.serving() || replaced(b)) || replaced(a) && b.serving()
	})
	for _, s := range []*server{a, b} {
		if replaced(s) {
			o.mount(s, emptyMedium(), "replaced directory emptied")
		}
	}
}

// mountForeign starts a member on the disk that has the same server id in another ensemble.
func (o *operator) mountForeign() {
	s := o.anyServer()
	disks, err := foreignDisks(pick(o.rand, 1, 20)) // the ensemble with 20 epochs wins most elections
	if err != nil {
		o.fail("harness", "%v", err)
		return
	}
	own := o.mount(s, medium{&volume{foreign: true}, disks[s.id-1].CrashClone(nil)}, "another ensemble's disk mounted")
	o.offerQuorum(s)
	o.mount(s, own, "own disk mounted again")
}

// foreignEnsembles caches the disks of other ensembles by their number of epochs. All runs of a process share them.
var foreignEnsembles sync.Map

// foreignDisks runs an ensemble of five for a number of epochs, with writes in each.
func foreignDisks(epochs int) (disks []*disk.MemFS, err error) {
	if cached, ok := foreignEnsembles.Load(epochs); ok {
		return cached.([]*disk.MemFS), nil
	}
	w := newWorld(Options{Seed: 1<<63 + uint64(epochs), tune: func(p *plan) {
		*p = plan{
			voters: 5, tick: 500 * time.Millisecond, initLimit: 10, syncLimit: 5, commitLogCount: 100, snapCount: 100,
			segmentBytes: 16 << 10, buffer: 64 << 10,
		}
	}})
	for range epochs {
		w.serveAndKill(w.servers)
	}
	if w.failed() {
		return nil, fmt.Errorf("the other ensemble violates %s: %s", w.property, w.reason)
	}
	for _, s := range w.servers {
		disks = append(disks, s.disk)
	}
	foreignEnsembles.Store(epochs, disks)
	return disks, nil
}

// serveAndKill starts some servers, writes to each, and kills them.
func (w *World) serveAndKill(servers []*server) {
	defer func(all []*server) { w.servers = all }(w.servers)
	w.servers = servers
	for _, s := range servers {
		s.start()
	}
	w.await("the started servers serve", w.plan.waitTimeout(), func() bool { return len(w.names((*server).serving)) == len(servers) })
	w.probe()
	w.dismiss()
	for _, s := range servers {
		s.kill("is killed")
	}
}

// dismiss stops all clients, so that they do not observe what follows.
func (w *World) dismiss() {
	for _, c := range w.clients {
		c.gone = true
		if c.visit != nil {
			c.visit.close()
		}
	}
	w.clients = nil
	w.dismissed = w.clientSerial
}
