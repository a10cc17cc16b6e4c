package sim

import (
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// Some faults do harm only within a step or two of an event, which random timing hardly ever hits. A trigger waits for such a moment and
// then injects a fault, immediately or a few steps later. In every fourth run, some kinds of triggers are set repeatedly.

// moment is what a trigger waits for. All of them are seen from outside: on the disk, in what actors are sent, by clients.
type moment string

const (
	writeTold      moment = "a write is acknowledged to a client"
	syncTold       moment = "a sync is answered"
	ackSent        moment = "a server acknowledges a proposal"
	ackTaken       moment = "the leader receives an acknowledgment"
	promiseSent    moment = "a learner acknowledges NewLeader"
	promiseTaken   moment = "the learner handler receives the acknowledgment of NewLeader"
	appliedFirst   moment = "a transaction is applied for the first time"
	established    moment = "a leader is established"
	broughtUp      moment = "a learner is told that it is up to date"
	acceptedKept   moment = "acceptedEpoch is renamed into place"
	currentKept    moment = "currentEpoch is renamed into place"
	cutBack        moment = "a learner has truncated its log"
	transferred    moment = "leadership is transferred"
	membersLogged  moment = "a reconfiguration is sent to a log"
	membersKept    moment = "the membership file is renamed into place"
	membersAcked   moment = "a reconfiguration is acknowledged"
	membersApplied moment = "a reconfiguration is applied for the first time"
)

// moments are those of all runs, membersMoments those of runs in which members change.
var (
	moments = []moment{writeTold, syncTold, ackSent, ackTaken, promiseSent, promiseTaken, appliedFirst, established, broughtUp,
		acceptedKept, currentKept, cutBack, transferred}
	membersMoments = []moment{membersLogged, membersKept, membersAcked, membersApplied}
)

// trigger waits for a moment and then injects the named fault.
type trigger struct {
	on    moment
	fault string
	skip  int           // moments that pass before
	steps int           // from the moment to the fault
	wait  time.Duration // behind those
}

// firedTrigger is a trigger whose moment has come.
type firedTrigger struct {
	trigger
	s, leader *server // whose moment it was, and whom it followed then
}

// maxTriggers is how many may wait: what never happens in a run must not keep others from being set.
const maxTriggers = 4

// drawTriggers decides whether a run has triggers, and of which kinds. It has a source of its own, as drawSpares.
func (p *plan) drawTriggers(r *rand.Rand) {
	if p.stepCost > 50 || r.IntN(4) > 0 {
		return
	}
	p.triggerEvery = pick(r, 15, 30, 60)
	from := moments
	if p.reconfig {
		p.changeEvery = min(p.changeEvery, 15)
		from = slices.Concat(moments, membersMoments, membersMoments, membersMoments)
	}
	for range 2 + r.IntN(3) {
		p.triggerMoments = append(p.triggerMoments, from[r.IntN(len(from))])
	}
	for range 1 + r.IntN(3) {
		p.triggerFaults = append(p.triggerFaults, triggeredFaults[r.IntN(len(triggeredFaults))].name)
	}
}

// setTrigger sets one of the kinds that the run has.
func (w *World) setTrigger() {
	if len(w.triggers) >= maxTriggers {
		w.triggers = slices.Delete(w.triggers, 0, 1)
	}
	t := trigger{
		on: pick(w.rand, w.plan.triggerMoments...), fault: pick(w.rand, w.plan.triggerFaults...),
		skip: pick(w.rand, 0, 0, 0, 1, 2), steps: pick(w.rand, 0, 0, 0, 1, 1, 2, 2, 8),
	}
	if w.rand.IntN(6) == 0 {
		t.wait = w.between(0, 2*time.Millisecond+w.plan.delay)
	}
	w.trace.say("world", "a trigger is set: when %s, %s", t.on, t.fault)
	w.triggers = append(w.triggers, &t)
}

// happened tells the triggers of a moment of a server. What they do comes when the present step is over: an actor, or a client,
// is in the middle of something. Only the disk stops at once: the moment may lie between two writes.
func (w *World) happened(m moment, s *server) {
	for i, t := range w.triggers {
		if t.on != m {
			continue
		}
		if t.skip--; t.skip >= 0 {
			continue
		}
		w.triggers = slices.Delete(w.triggers, i, i+1)
		w.fired = append(w.fired, &firedTrigger{trigger: *t, s: s, leader: w.leaderOf(s)})
		if onDisk(m) && t.steps == 0 && t.wait == 0 && triggeredFaultNamed(t.fault).own && s.life != nil {
			s.life.excused = true
			s.life.fs.CutPower(w.rand.IntN(3))
		}
		return
	}
}

func onDisk(m moment) bool { return m == acceptedKept || m == currentKept || m == membersKept }

// leaderOf is whom a server follows, or itself if it leads; nil if there is nobody.
func (w *World) leaderOf(s *server) *server {
	if s.life == nil || s.leads() {
		return s
	}
	leader := s.life.board.Status().Leader
	for _, o := range w.servers {
		if o.id == leader && o.life != nil {
			return o
		}
	}
	return nil
}

// runFired injects the faults of the fired triggers whose steps have passed. idle means that nothing more happens until time advances.
func (w *World) runFired(idle bool) {
	waiting := w.fired
	w.fired = nil
	for _, t := range waiting {
		if t.steps--; t.steps >= 0 && !idle {
			w.fired = append(w.fired, t)
			continue
		}
		if t.wait > 0 {
			w.later(t.wait, func() { w.injectTriggered(t) })
			continue
		}
		w.injectTriggered(t)
	}
}

func (w *World) injectTriggered(t *firedTrigger) {
	if !w.chaos {
		return
	}
	w.trace.say(t.s.name, "%s: %s", t.on, t.fault)
	w.stats.add(fmt.Sprintf("trigger: when %s", t.on))
	w.stats.add(fmt.Sprintf("trigger: then %s", t.fault))
	triggeredFaultNamed(t.fault).do(w, t.s, t.leader)
	if w.rand.IntN(2) == 0 {
		w.setTrigger() // on the way back something may go wrong again
	}
}

// noticed tells the triggers what it means that an actor has handled a message.
func (a *recorder) noticed(msg any) {
	w := a.s.w
	switch m := msg.(type) {
	case *messages.Ack:
		a.acknowledged(m)
	case *messages.NewLeaderAck:
		if a.kind == "link" {
			w.happened(promiseSent, a.s)
		} else if a.kind == "learnerhandler" {
			w.happened(promiseTaken, a.s)
		}
	case *messages.Truncated:
		if a.kind == "link" {
			w.happened(cutBack, a.s)
		}
	case *messages.UpToDate:
		if a.kind == "learner" {
			w.happened(broughtUp, a.s)
		}
	case *messages.TransferLeadership:
		if a.kind == "link" {
			w.happened(transferred, a.s)
		}
	case *messages.Proposals:
		if a.kind == "sync" && a.l.change.note(m.Items) {
			w.happened(membersLogged, a.s)
		}
	}
}

// acknowledged tells of an acknowledgement that is sent by this server's link, or taken by its leader.
func (a *recorder) acknowledged(m *messages.Ack) {
	w := a.s.w
	switch {
	case a.kind == "link":
		w.happened(ackSent, a.s)
		if c := &a.l.change; c.zxid != 0 && m.Zxid >= c.zxid {
			c.zxid = 0
			w.happened(membersAcked, a.s)
		}
	case a.kind == "leader" && m.Server != a.s.id:
		if i := slices.IndexFunc(w.servers, func(o *server) bool { return o.id == m.Server }); i >= 0 {
			w.happened(ackTaken, w.servers[i])
		}
	}
}

// loggedChange is the newest change of members that a server was given to log; 0: it has acknowledged it since.
type loggedChange struct{ zxid messages.Zxid }

func (c *loggedChange) note(items []messages.Proposal) (found bool) {
	for i := range items {
		if items[i].Header.Op == messages.OpReconfig {
			c.zxid, found = items[i].Header.Zxid, true
		}
	}
	return found
}

// watchedFS tells the triggers which files a server renames into place.
type watchedFS struct {
	disk.FS
	s *server
}

// Probe implements disk.Prober.
func (f watchedFS) Probe(name string) disk.Probe { return disk.NewProbe(f.FS, name) }

// Rename implements disk.FS.
func (f watchedFS) Rename(oldName, newName string) error {
	if err := f.FS.Rename(oldName, newName); err != nil {
		return err
	}
	switch path.Base(newName) {
	case persistence.AcceptedEpochFile:
		f.s.w.happened(acceptedKept, f.s)
	case persistence.CurrentEpochFile:
		f.s.w.happened(currentKept, f.s)
	case persistence.MembershipFile:
		f.s.w.happened(membersKept, f.s)
	}
	return nil
}
