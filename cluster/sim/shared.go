package sim

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// In shared-fault mode, the disks of all members, or of a majority of the voters, get the same fault. No other leader could do better, so
// elections must stop and readers must stay connected (L5). The disks then recover one after the other, and writes must resume (L1).

const sharedIsNotWorse = "L5"

// sharedFault is a fault of several disks.
type sharedFault struct {
	name  string
	apply func(r *sharedRun)
	// fills is true if the disks become full. Each disk that fills later than the leader's justifies one transfer.
	fills bool
	idle  bool // no client writes during the fault
}

var sharedFaults = []sharedFault{
	{name: "filled by the data", apply: (*sharedRun).fillEqually, fills: true},
	{name: "filled in turn", apply: (*sharedRun).fillInTurn, fills: true},
	{name: "filled abruptly", apply: (*sharedRun).fillAbruptly, fills: true},
	{name: "stalled", apply: (*sharedRun).stall},
	{name: "stalled while idle", apply: (*sharedRun).stall, idle: true},
	{name: "slow", apply: (*sharedRun).slowDown},
	{name: "slow while idle", apply: (*sharedRun).slowDown, idle: true},
}

// sharedRun is a run in shared-fault mode. Each server has one reader and one writer.
type sharedRun struct {
	*liveness
	fault    sharedFault
	affected []*server
	writing  bool
	readers  []sharedReader
	searches map[*server]int64 // the number of each server's elections before the fault
	epoch    uint32            // before the fault
}

// sharedReader is a client that must keep the connection that it had before the fault.
type sharedReader struct {
	*probe
	first *visit
}

// drawShared restricts a plan to settings with which a planned change of leader keeps all clients, and disks fill quickly.
func (p *plan) drawShared(r *rand.Rand) {
	p.drawLiveness(r)
	p.voters, p.reconfig, p.spares, p.lastCounter, p.holdClients = pick(r, 3, 3, 5), false, 0, 0, 0
	p.tick, p.initLimit, p.segmentBytes, p.largest = 100*time.Millisecond, 10, 16<<10, pick(r, 1000, 3000)
	p.linearizable, p.faults = false, nil
}

// runShared goes through the phases of a run in shared-fault mode.
func (w *World) runShared(o *livenessOptions) {
	r := &sharedRun{liveness: &liveness{World: w, planted: o.bug, healthy: w.servers}, searches: map[*server]int64{}}
	defer func() {
		for _, s := range w.servers {
			s.kill("is killed at the end of the run") // this ends the goroutines of blocked turns
		}
	}()
	faults := slices.DeleteFunc(slices.Clone(sharedFaults), func(f sharedFault) bool {
		return o.faults != nil && !slices.Contains(o.faults, f.name)
	})
	if len(faults) == 0 {
		w.fail("harness", "%q contains no shared fault", o.faults)
		return
	}
	r.fault = pick(w.rand, faults...)
	r.connect()
	if w.failed() {
		return
	}
	r.chooseAffected()
	r.fault.apply(r)
	r.hold(8 * w.plan.syncTime())
	r.recoverDisks()
	r.conclude()
	w.liveness = nil
	w.heal()
	w.await("all servers have applied the same transactions", w.plan.waitTimeout(), w.same)
	if !w.failed() {
		w.agree()
	}
}

// connect starts the ensemble and its clients.
func (r *sharedRun) connect() {
	r.heal()
	r.await("all members serve", r.plan.waitTimeout(), func() bool { return len(r.names((*server).serving)) == len(r.servers) })
	for _, s := range r.servers {
		reader := r.newProbe(s)
		reader.healthy = false
		r.probes, r.readers = append(r.probes, r.newProbe(s), reader), append(r.readers, sharedReader{probe: reader})
	}
	r.await("all clients have sessions", r.plan.waitTimeout(), func() bool {
		return !slices.ContainsFunc(r.probes, func(p *probe) bool { return p.visit == nil || !p.visit.ready })
	})
	if r.failed() {
		return
	}
	r.World.liveness = r.liveness
	for i := range r.readers {
		r.readers[i].first = r.readers[i].visit
	}
	for _, s := range r.servers {
		r.searches[s] = s.life.board.Status().Looking
		r.epoch = max(r.epoch, s.life.board.Status().Epoch)
	}
	r.writing = true
	r.hold(r.between(r.plan.tick, 10*r.plan.tick))
	if r.fault.idle {
		r.writing = false
		r.hold(r.between(r.plan.tick, r.plan.syncTime()))
	}
}

// chooseAffected chooses all servers, or in a third of the runs a bare majority of the voters.
func (r *sharedRun) chooseAffected() {
	extent := "all"
	r.affected = slices.Clone(r.servers)
	if r.rand.IntN(3) == 0 {
		extent, r.affected = "a majority", r.affected[:r.plan.voters]
	}
	r.rand.Shuffle(len(r.affected), func(i, j int) { r.affected[i], r.affected[j] = r.affected[j], r.affected[i] })
	if extent != "all" {
		r.affected = r.affected[:r.plan.voters/2+1]
	}
	r.stats.add("shared fault: " + r.fault.name + ", " + extent)
	r.trace.say("world", "the disks of %v are %s", r.names(func(s *server) bool { return slices.Contains(r.affected, s) }), r.fault.name)
}

func (r *sharedRun) stall() {
	r.block(diskFault{hung: true, all: r.rand.IntN(2) == 0})
}

func (r *sharedRun) slowDown() {
	r.block(diskFault{delay: r.plan.syncTime() * pick[time.Duration](r.rand, 6, 10, 14, 20, 40) / 10})
}

func (r *sharedRun) block(f diskFault) {
	for _, s := range r.affected {
		s.setDiskFault(f)
	}
}

func (r *sharedRun) fillEqually() {
	for _, s := range r.affected {
		s.leaveFree(2 * r.plan.segmentBytes)
	}
	r.awaitRejections()
}

// fillInTurn leaves each disk one more segment than the last.
func (r *sharedRun) fillInTurn() {
	for i, s := range r.affected {
		s.leaveFree(int64(i)*r.plan.segmentBytes + r.plan.segmentBytes/2)
	}
	r.awaitRejections()
}

// fillAbruptly leaves only the space that the servers have reserved, as another program would.
func (r *sharedRun) fillAbruptly() {
	for _, s := range r.affected {
		s.leaveFree(0)
	}
	r.awaitRejections()
}

// awaitRejections writes until no quorum has space, and then for long enough that each server checks its disk several times.
func (r *sharedRun) awaitRejections() {
	r.mayRefuse(messages.ErrNotReadOnly)
	hasSpace := func(s *server) bool {
		return int(s.id) <= r.plan.voters && s.up() && !s.life.rt.Metrics.DiskFull.Load()
	}
	for end := r.clock.us + r.plan.waitTimeout().Microseconds(); len(r.names(hasSpace)) > r.plan.voters/2 && !r.failed(); {
		if r.clock.us > end {
			r.fail("harness", "the disks of %v have not filled", r.names(hasSpace))
		}
		r.hold(r.plan.tick)
	}
	r.hold(3 * time.Second)
}

// request lets each client send its next request, and lets some time pass.
func (r *sharedRun) request() {
	for _, p := range r.probes {
		v, path := p.visit, "/"+p.name
		switch {
		case !p.healthy:
			p.send()
		case !r.writing || v == nil || !v.ready || len(v.asked) > 0:
		case !r.history.at(path, never).exists:
			v.ask(question{op: messages.OpCreate, path: path}, createRequest(path))
		default:
			set := jute.SetDataRequest{Path: path, Data: make([]byte, 1+r.rand.IntN(r.plan.largest)), Version: -1}
			v.ask(question{op: messages.OpSetData, path: path}, set.Append(nil))
		}
	}
	r.pass(r.between(r.plan.tick/2, 3*r.plan.tick/2))
}

// hold lets the clients work for a while, and checks L5.
func (r *sharedRun) hold(d time.Duration) {
	for end := r.clock.us + d.Microseconds(); r.clock.us < end && !r.failed(); {
		r.request()
		r.checkElections()
		r.checkReaders()
	}
}

func (r *sharedRun) checkElections() {
	var limit int64
	if r.fault.fills {
		limit = int64(r.plan.voters / 2)
	}
	for _, s := range r.servers {
		if !s.up() {
			continue // checkReaders reports that
		}
		status := s.life.board.Status()
		elections := status.Looking - r.searches[s]
		if r.fault.fills { // a member may search several times during one change of leader, so the terms are counted
			elections = int64(status.Epoch) - int64(r.epoch)
		}
		r.stats.longest("elections while disks are "+r.fault.name, elections)
		if elections > limit {
			r.fail(sharedIsNotWorse, "%s has started %d elections while the disks are %s; at most %d can help",
				s.name, elections, r.fault.name, limit)
		}
	}
}

func (r *sharedRun) checkReaders() {
	for _, c := range r.readers {
		switch v := c.first; {
		case c.visit != v && r.lostInChangeOfLeader(v.s):
			r.stats.add("reader of a full member disconnected in a change of leader")
		case c.visit != v:
			r.fail(sharedIsNotWorse, "%s has disconnected a reader while the disks are %s", v.s.name, r.fault.name)
		case len(v.asked) > 0 && r.clock.us-v.asked[0].at > r.lagLimit().Microseconds():
			r.fail(sharedIsNotWorse, "%s has not answered a read for %v while the disks are %s", v.s.name, r.lagLimit(), r.fault.name)
		}
	}
}

// lostInChangeOfLeader reports whether a member with a full disk has taken part in an election. If its log lacks a committed transaction
// then, it cannot keep its clients. checkElections limits those elections.
func (r *sharedRun) lostInChangeOfLeader(s *server) bool {
	return r.fault.fills && slices.Contains(r.affected, s) && s.up() && s.life.board.Status().LastEnd != nil &&
		slices.ContainsFunc(r.servers, func(other *server) bool { return other.up() && other.life.board.Status().Looking > r.searches[other] })
}

// recoverDisks ends the fault on one disk after the other, and checks that writes resume. In half of the runs one disk stays faulty, so the
// others must now do without it. If all stalled or slow disks recover within syncLimit, the readers must not notice that either.
func (r *sharedRun) recoverDisks() {
	recovering := r.affected
	if r.rand.IntN(2) == 0 {
		i := max(slices.IndexFunc(r.affected, (*server).leads), 0) * r.rand.IntN(2)
		r.faulty = []*server{r.affected[i]}
		recovering = slices.Delete(slices.Clone(r.affected), i, i+1)
	}
	for _, s := range recovering {
		r.trace.say(s.name, "has a working disk again")
		s.disk.Capacity = 0
		s.setDiskFault(diskFault{})
		r.pass(r.between(0, r.plan.syncTime()/time.Duration(len(recovering))))
	}
	r.healthy = slices.DeleteFunc(slices.Clone(r.servers), func(s *server) bool { return slices.Contains(r.faulty, s) })
	r.writing = true
	if r.faulty == nil && !r.fault.fills {
		r.hold(4 * r.plan.syncTime())
	}
	since := r.clock.us
	for _, p := range r.probes {
		p.healthy, p.writtenAt = p.healthy && r.isHealthy(p.always), since
	}
	for !r.failed() && slices.ContainsFunc(r.probes, func(p *probe) bool { return p.healthy && p.sentAt < since }) {
		r.request()
		r.checkProgress()
	}
}
