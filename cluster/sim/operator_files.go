package sim

import (
	"maps"
	"path"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// This file has the procedures that ZooKeeper's operators carry out on data directories. operator_lists.go has those that edit the
// server.N lines. After each one, all members must serve, or name a command that makes them serve (promise L3).

// guardsYield is the name of that promise in Result.Property.
const guardsYield = "L3"

// maxClockSkew exceeds the difference between two machines' wall clocks, from which the ages of ensemble ids are taken.
const maxClockSkew = 30 * time.Second

// onFiles returns a procedure that starts with all members in sync, and during which no fault destroys data.
func onFiles(name string, fits func(*plan) bool, run func(*operator)) procedure {
	return procedure{name, fits, func(o *operator) {
		usual, every := o.plan.faults, o.plan.faultEvery
		o.plan.faults = slices.DeleteFunc(slices.Clone(usual), func(f *fault) bool { return !slices.Contains(growthFaults, f.name) })
		if o.settle(); !o.failed() {
			run(o)
		}
		o.plan.faults, o.plan.faultEvery = usual, every
	}}
}

func fileProcedures() []procedure {
	byFiles := func(p *plan) bool { return listed(p) && !p.reconfig }
	return []procedure{
		onFiles("cut the power of all", nil, (*operator).cutAllPower),
		onFiles("wipe a minority", listed, (*operator).wipeMinority),
		onFiles("wipe a majority", listed, (*operator).wipeMajority),
		onFiles("copy one directory to all", listed, (*operator).copyToAll),
		onFiles("rotate directories", listed, (*operator).rotateDirectories),
		onFiles("roll all back to copies", listed, (*operator).rollBackAll),
		onFiles("replace disks during a downgrade", listed, (*operator).replaceDuringDowngrade),
		onFiles("change all addresses", listed, (*operator).changeAddresses),
		onFiles("resize with a full stop", byFiles, func(o *operator) { o.resize(false) }),
		onFiles("resize with a rolling restart", byFiles, func(o *operator) { o.resize(true) }),
		onFiles("rebuild next to an old machine", listed, (*operator).rebuild),
	}
}

// shuffled returns the servers in a random order.
func (o *operator) shuffled() []*server {
	all := slices.Clone(o.servers)
	o.rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// stopAll cuts the power of all servers. They stay off until startAll.
func (o *operator) stopAll() {
	for _, s := range o.servers {
		s.cutPower(false)
		s.off = true
	}
}

// stopInSync stops all servers at a moment when each disk has the entire history.
func (o *operator) stopInSync() {
	o.heal()
	o.await("every disk has the entire history", o.plan.waitTimeout(), func() bool {
		return o.same() && !slices.ContainsFunc(o.servers, func(s *server) bool {
			return !s.serving() || s.life.epoch != o.servers[0].life.epoch || o.sharedBy(s, s.disk.CrashClone(nil)) != o.history.last()
		})
	})
	o.stopAll()
}

// sharedBy returns the newest transaction of the history in a copy of a running server's disk.
func (o *operator) sharedBy(s *server, copied *disk.MemFS) messages.Zxid {
	last, err := o.lastSharedOn(copied, s.life.store.Dir())
	if err != nil {
		o.fail("harness", "read the copy of %s: %v", s.name, err)
	}
	return last
}

// startAll starts the servers in a random order, with pauses in which those that run may elect a leader.
func (o *operator) startAll() {
	for _, s := range o.shuffled() {
		s.off, s.disk.Capacity = false, 0
		s.start()
		o.proceedFor(pick[time.Duration](o.rand, 0, 0, 20, 300, 2000) * time.Millisecond)
	}
}

func (o *operator) allServing() bool { return len(o.names((*server).serving)) == len(o.servers) }

// namedCommand returns the command that a waiting server names, or "".
func (o *operator) namedCommand() string {
	for _, s := range o.reachable() {
		if e := s.life.board.Status().Excluded; e != nil && e.Command != "" {
			return e.Command
		}
	}
	return ""
}

// mustServe ends the faults and checks that all servers serve without any command.
func (o *operator) mustServe(after string) {
	o.demand("all members serve after "+after, o.allServing)
}

// demand ends the faults, and fails the run unless the guards allow something in time.
func (o *operator) demand(what string, done func() bool) {
	if o.failed() {
		return
	}
	o.heal()
	end := o.clock.us + o.plan.waitTimeout().Microseconds()
	o.waitFor(what, func() bool { return done() || o.clock.us > end })
	if done() {
		return
	}
	o.fail(guardsYield, "expected that %s, but only %v serve; exclusions: %q", what, o.names((*server).serving), o.exclusions())
}

func (o *operator) exclusions() (reasons []string) {
	for _, s := range o.reachable() {
		if e := s.life.board.Status().Excluded; e != nil {
			reasons = append(reasons, e.Reason)
		}
	}
	return reasons
}

// put gives a stopped server a disk. The disk counts as a new volume, even if the server has used it before.
func (o *operator) put(s *server, d *disk.MemFS, action string) {
	o.mount(s, medium{&volume{}, d}, action)
}

func (o *operator) cutAllPower() {
	o.stopAll()
	o.startAll()
	o.mustServe("a power loss")
}

func (o *operator) wipeMinority() {
	for _, s := range o.shuffled()[:(len(o.servers)-1)/2] {
		o.put(s, disk.NewMemFS(), "disk emptied")
	}
	o.proceed()
	o.mustServe("the loss of a minority of the disks")
}

// wipeMajority empties most disks, often while the others are behind. The ensemble must name a command instead of losing writes silently.
func (o *operator) wipeMajority() {
	all := o.shuffled()
	survivors := 1 + o.rand.IntN((len(all)-1)/2)
	if o.rand.IntN(2) == 0 {
		o.cutOff(2*time.Second, all[:survivors]...)
		o.proceed()
	}
	for _, s := range all[survivors:] {
		o.put(s, disk.NewMemFS(), "disk emptied")
	}
	o.proceedFor(o.between(0, 3*time.Second))
	o.demand("a member names troupe recover", func() bool { return o.namedCommand() == "troupe recover" })
	o.did(all[0], "named command run")
	o.orderRecovery(false)
	o.mustServe("the command that they named")
}

// copyToAll copies one member's directory over all directories, sometimes some time after the copy was made, or to new addresses.
func (o *operator) copyToAll() {
	source := o.anyServer()
	copied := source.disk.CrashClone(nil)
	fork := o.sharedBy(source, copied)
	led := maps.Clone(o.leaders)
	if o.rand.IntN(2) == 0 {
		o.proceed()
	}
	o.stopAll()
	o.leaders = led // no server can know that later epochs were used
	for _, s := range o.servers {
		o.put(s, copied.CrashClone(nil), "copy of one directory mounted")
	}
	o.rewind(fork)
	if o.rand.IntN(3) == 0 {
		o.moveAll()
	}
	o.startAll()
	o.mustServe("one directory was copied to all")
}

// rotateDirectories gives some or all members the directory of the next one.
func (o *operator) rotateDirectories() {
	o.stopAll()
	ring := o.shuffled()[:2+o.rand.IntN(len(o.servers)-1)]
	first := medium{disk: ring[0].disk}
	applied := ring[0].applied
	for i, s := range ring[:len(ring)-1] {
		s.applied = ring[i+1].applied
		o.put(s, ring[i+1].disk, "another member's disk mounted")
	}
	ring[len(ring)-1].applied = applied
	o.put(ring[len(ring)-1], first.disk, "another member's disk mounted")
	o.startAll()
	o.mustServe("directories were swapped")
}

// rollBackAll restores images of all machines that were taken at the same moment.
func (o *operator) rollBackAll() {
	fork := o.history.last()
	led := maps.Clone(o.leaders)
	var copies []*disk.MemFS
	for _, s := range o.servers {
		copies = append(copies, s.disk.CrashClone(nil))
	}
	o.proceedFor(o.between(0, 2*time.Second))
	o.stopAll()
	for i, s := range o.servers {
		o.put(s, copies[i], "older copy of the directory mounted")
	}
	o.leaders = led // no server can know that later epochs were used
	o.rewind(fork)
	o.startAll()
	o.mustServe("all members were rolled back")
}

// replaceDuringDowngrade replaces disks one at a time, and leaves the identity files as a release without identities would: unchanged on
// the old disks, and missing on the new ones. It then starts all members with this release.
func (o *operator) replaceDuringDowngrade() {
	file := path.Join(troupeDir, persistence.IdentityFile)
	all := o.shuffled()
	replaced := 1 + o.rand.IntN(len(all)-1)
	before := map[*server][]byte{}
	for _, s := range all[replaced:] {
		text, err := disk.ReadSmallFile(s.disk, file, 1<<20)
		if before[s] = text; err != nil {
			o.fail("harness", "%v", err)
		}
	}
	for _, s := range all[:replaced] {
		o.put(s, disk.NewMemFS(), "disk emptied")
		o.mustServe("a disk was replaced")
	}
	o.stopInSync()
	for _, s := range all {
		s.disk.Capacity = 0
		err := s.disk.Remove(file)
		if text, kept := before[s]; err == nil && kept {
			err = disk.WriteFileAtomic(s.disk, file, text)
		} else if err == nil {
			err = disk.SyncNames(s.disk, troupeDir)
		}
		if err != nil {
			o.fail("harness", "%v", err)
		}
	}
	o.pass(maxClockSkew)
	o.ensemble = 0 // the new directories may create another id before they meet an old one
	o.startAll()
	o.mustServe("disks were replaced during a downgrade")
}
