package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/guarantees"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// The two halves of G6, by their names in Result.Property.
const (
	dataIsKept = "data is kept"
	dataWins   = "data wins the bootstrap"
)

// growth describes how a run's ensemble is created from a standalone server. The zero value means that all servers start empty.
type growth struct {
	enabled bool
	// punctual means that the server with the data starts no later than the others, and that there are no faults until a leader serves.
	punctual bool
	rival    bool          // a second server has different standalone data
	slowDisk time.Duration // the longest time that one server's peer and learner take for a message
}

// growing is the state of the growth procedure.
type growing struct {
	stored  guarantees.Stored
	mustWin bool // the first leader must have the standalone server's data
	aside   []*disk.MemFS
}

// growthFaults are the faults that apply to a standalone server too, and that never remove an acknowledged write by design.
var growthFaults = []string{
	"a process is killed", "a server loses power", "a server loses power during its writes", "a server loses power during synchronization",
	"all servers lose power", "a server is stopped gracefully", "a server is suspended", "a server is isolated",
	"the ensemble is partitioned", "a one-way partition occurs", "a connection breaks", "the network is slow", "a disk is full",
	"a write to the disk fails",
}

// drawGrowth makes a run start with a standalone server.
func (p *plan) drawGrowth(r *rand.Rand) {
	p.growth = growth{enabled: true, punctual: r.IntN(4) == 0, slowDisk: pick[time.Duration](r, 0, 10, 50, 100) * time.Millisecond}
	if !p.joins {
		p.bootstrapExpect, p.growth.rival = pick(r, p.voters, 0), r.IntN(5) == 0
	}
}

// grow serves clients from a standalone server, and then restarts it as a member of an ensemble whose other members are new. A server
// that refuses to give up its data is reset, as its log recommends, and the operator keeps its directory.
func (o *operator) grow() {
	usual, every := o.plan.faults, o.plan.faultEvery
	o.plan.only(growthFaults...)
	o.stored = guarantees.Stored{}
	all, first := o.servers, o.servers[0] // with --join the server with the data must be the first host
	if !o.plan.joins {
		first = all[o.rand.IntN(o.plan.voters)]
	}
	rival := o.otherThan(first)
	for _, s := range all {
		s.off = s != first
	}
	o.servers = []*server{first}
	o.serveStandalone(first)
	o.servers = all
	if o.plan.growth.rival {
		o.mountRival(rival)
	}
	o.mustWin = o.plan.bootstrapExpect > 0 || !o.plan.distrustEmpty || o.plan.growth.punctual || o.plan.joins
	o.startGrown(first)
	o.resetRefusing()
	o.plan.faults, o.plan.faultEvery = usual, every
	if !o.plan.joins { // later procedures empty several disks, which only this setting keeps from forming a new ensemble
		o.plan.bootstrapExpect = o.plan.voters
	}
}

// serveStandalone runs a standalone server with clients and faults, and stops it.
func (o *operator) serveStandalone(s *server) {
	s.standalone, s.volume.standalone = true, true
	s.start()
	for range 1 + o.rand.IntN(3) {
		o.proceed()
		o.keep(s)
	}
	if s.off = true; o.rand.IntN(2) == 0 {
		s.stop(func() {})
		o.await("the standalone server has stopped", o.plan.waitTimeout(), func() bool { return !s.up() })
	}
	s.cutPower(false)
	s.standalone, s.lives = false, 0
	o.did(s, "standalone server stopped")
}

// startStandalone starts the standalone role. The server first gets an unconfirmed ensemble id, as in package server.
func (s *server) startStandalone(l *life, reg *auth.Registry) (err error) {
	if id := l.store.Identity(); id.Roster.Ensemble == 0 {
		id.Roster = messages.Roster{Ensemble: messages.EnsembleID(s.w.rand.Uint64() | 1), CreatedMs: l.process.WallMs()}
		if err := l.store.SetIdentity(id); err != nil {
			return err
		}
	}
	role := actors.Standalone{
		Options: &l.options, Auth: reg, Store: l.store, Listeners: []*actor.PID{l.listener}, Failed: func(err error) { s.mustEnd(l, err) },
	}
	l.peer, err = l.rt.System.Root.SpawnNamed(actors.NewStandalone(l.rt, role, &l.view), actors.StandaloneName())
	return err
}

// keep ends all faults and creates a node that no client changes later.
func (o *operator) keep(s *server) {
	o.heal()
	c := o.newClient(s)
	c.idle = true
	var path string
	var asked *visit
	o.waitFor("a write that must be kept is acknowledged", func() bool {
		v := c.visit
		if v == nil || !v.ready || len(v.asked) > 0 {
			return false
		}
		if _, written := o.history.xids[c.session][c.xid]; v == asked && written {
			return true
		}
		o.serial++
		parent := fmt.Sprintf("/kept%d", o.serial) // other clients delete no grandchild of the root outside their own subtrees
		path, asked = parent+"/node", v
		for _, p := range []string{parent, path} {
			r := jute.CreateRequest{Path: p, Data: []byte(p), ACL: messages.WorldACL(messages.PermAll)}
			v.ask(question{op: messages.OpCreate, path: p}, r.Append(nil, messages.OpCreate))
		}
		return false
	})
	o.stored[path] = []byte(path)
	c.gone = true
	c.hangUp()
}

// mountRival gives a server the disk of a standalone server that has fewer transactions than the history, so that it loses an election
// against the server with the history.
func (o *operator) mountRival(s *server) {
	w := newWorld(Options{Seed: o.rand.Uint64(), commands: o.commands, tune: func(p *plan) {
		*p = plan{
			voters: 1, clients: 1, tick: o.plan.tick, syncLimit: 5, snapCount: pick(o.rand, 2, 100), segmentBytes: 16 << 10, buffer: 64 << 10,
		}
	}})
	other, rival := w.operator, w.servers[0]
	rival.standalone, other.stored, w.serial = true, guarantees.Stored{}, 1_000_000
	w.clients = []*client{w.newClient(nil)}
	w.clients[0].idle = true
	other.keep(rival)
	rival.kill("is killed")
	if w.failed() {
		o.fail(w.property, "the other standalone server: %s", w.reason)
	}
	if w.history.last() >= o.history.last() {
		return
	}
	// Without bootstrapExpect its data may win, and the history does not model that.
	s.disk, s.volume.standalone, o.plan.bootstrapExpect = rival.disk, true, max(o.plan.bootstrapExpect, o.plan.voters)
	for path, data := range other.stored {
		o.stored[path] = data
	}
	o.did(s, "second standalone server's disk mounted")
}

// startGrown starts the members in a random order, with pauses that may let some of them form an ensemble before the others start.
func (o *operator) startGrown(first *server) {
	order := slices.Clone(o.servers)
	o.rand.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
	slow := pick(o.rand, first, first, o.anyServer())
	slow.slowDisk = o.plan.growth.slowDisk
	o.later(15*time.Second, func() { slow.slowDisk = 0 })
	if o.plan.growth.punctual {
		for _, s := range append([]*server{first}, order...) {
			s.off = false
			s.start()
		}
		o.waitFor("a leader serves", func() bool { return o.leader() != nil || o.noQuorumLeft() })
	}
	for _, s := range order {
		if leader := o.leader(); leader != nil && !o.failed() {
			o.keep(leader)
		}
		s.off = false
		s.start()
		o.proceedFor(pick[time.Duration](o.rand, 0, 20, 300, 3000, 6000) * time.Millisecond)
	}
	o.proceedFor(o.between(0, 2*time.Second))
	slow.slowDisk = 0
}

// checkFirstLeader checks the first leader of a grown ensemble. If the standalone server was late, the history may start again.
func (o *operator) checkFirstLeader(s *server, last messages.Zxid) {
	switch {
	case last >= o.history.last():
		o.did(s, "standalone data won")
	case o.mustWin:
		o.fail(dataWins, "%s leads the new ensemble from %v, but the standalone server has applied %v", s.name, last, o.history.last())
	default:
		o.did(s, "ensemble bootstrapped without the standalone data")
		o.rewind(last)
	}
}

// refuses reports whether a server's status says that it keeps standalone data which the ensemble lacks.
func (s *server) refuses() bool {
	if !s.up() {
		return false
	}
	e := s.life.board.Status().Excluded
	return e != nil && e.Kind == cluster.ExcludedStandaloneData
}

// noQuorumLeft reports whether one of two voters refuses to follow the other.
func (o *operator) noQuorumLeft() bool {
	return o.plan.voters == 2 && slices.ContainsFunc(o.servers[:2], (*server).refuses)
}

// resetRefusing waits until every server serves or says why it does not, and gives the latter empty disks.
func (o *operator) resetRefusing() {
	if o.failed() {
		return
	}
	o.heal()
	o.waitFor("every server serves, or reports that it keeps standalone data", func() bool {
		return o.noQuorumLeft() ||
			o.leader() != nil && !slices.ContainsFunc(o.servers, func(s *server) bool { return !s.serving() && !s.refuses() })
	})
	o.checkStored()
	for _, s := range o.servers {
		if !s.refuses() || o.failed() {
			continue
		}
		if !s.volume.standalone {
			o.fail(dataIsKept, "%s refuses to follow, but it never ran standalone", s.name)
		}
		empty := emptyMedium()
		if o.plan.voters == 2 {
			empty.disk = o.newDisk() // the bootstrap needs its vote
		}
		o.aside, s.applied = append(o.aside, o.mount(s, empty, "standalone data moved aside").disk), 0
	}
	o.settle()
	o.checkStored()
}

// checkStored checks that every write that must be kept is served, or can be read from a disk.
func (o *operator) checkStored() {
	if o.failed() {
		return
	}
	var sources []guarantees.Source
	disks := slices.Clone(o.aside)
	for _, s := range o.servers {
		if disks = append(disks, s.disk); s.serving() {
			s.life.tree.Read(func(t *tree.Tree) { sources = append(sources, sourceOf(t)) })
		}
	}
	for _, d := range disks {
		if t, _, err := persistence.LoadStopped(d.CrashClone(nil), dataDir, "", func(string) {}, func(persistence.Progress) {}); err == nil {
			sources = append(sources, sourceOf(t))
		}
	}
	if err := o.stored.Check(sources...); err != nil {
		o.fail(dataIsKept, "%v", err)
	}
}

func sourceOf(t *tree.Tree) guarantees.Source {
	return func(path string) ([]byte, bool) {
		n, ok := t.LookupString(path)
		if !ok {
			return nil, false
		}
		return n.Data(), true
	}
}
