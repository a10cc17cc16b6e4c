package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/cluster/guarantees"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/probes"
	"github.com/troupekeeper/troupe/server/feature/status"
)

const statusIsTrue = "L4"

// WithStatusCheck adds the check of L4 to the options of a run in liveness mode or with an operator.
func WithStatusCheck(o Options) Options {
	if o.commands != nil {
		o.commands.checkStatus = func(w *World) {
			d := &deployment{World: w, wait: w.pass}
			d.check(guarantees.StatusOptions{Healthy: true, Detection: refusalMemory, Rand: w.rand, StopLeader: w.rand.IntN(2) == 0})
			for _, s := range w.servers {
				s.off = false
			}
			w.calm()
		}
		return o
	}
	o.liveness.observe = func(l *liveness, held time.Duration) {
		d := &deployment{World: l.World, wait: l.proceed}
		options := guarantees.StatusOptions{Detection: l.statusDetection(), Held: held, StopLeader: l.rand.IntN(2) == 0}
		if held > 0 { // a stop ends the healthy majority, so it comes last
			options.Rand = l.rand
			if l.repeating { // no answer can foresee the next crash of a member that is in sync, which would be a second failure
				l.repeating, options.Held = false, 0
			}
		}
		d.check(options)
		if held > 0 && l.rand.IntN(2) == 0 && d.loseServingMember() {
			d.check(guarantees.StatusOptions{Detection: options.Detection})
		}
	}
	return o
}

// loseServingMember causes a failure that no answer has declared harmless, so that the check also sees ensembles that are down. It reports
// whether there was a member to lose.
func (d *deployment) loseServingMember() bool {
	serving := slices.DeleteFunc(slices.Clone(d.servers), func(s *server) bool { return !s.serving() })
	if d.failed() || len(serving) == 0 {
		return false
	}
	s := pick(d.rand, serving...)
	s.off, s.vanished, d.wait = true, d.rand.IntN(2) == 0, d.pass
	s.kill("is switched off without approval")
	return true
}

// statusDetection returns how long an answer may be false. A stalled leader steps down after three times syncLimit at the latest, and a
// silent election link is noticed after linkTimeout.
func (w *World) statusDetection() time.Duration { return 3*w.plan.syncTime() + linkTimeout }

// refusalMemory exceeds the time for which status reports a server that was refused, such as a machine that the operator has switched off.
const refusalMemory = 20 * time.Second

// deployment implements guarantees.Deployment.
type deployment struct {
	*World
	wait      func(time.Duration)
	misreport func(*server, *feature.Env) // plants a bug; may be nil
	writers   []*probeWriter
	skipped   time.Duration
}

// probeWriter opens one session after the other with a server, and writes once in each.
type probeWriter struct {
	*client
	// The last write was sent on this connection, in this session and with this xid.
	sentOn       *visit
	sentIn       messages.SessionID
	sentXid      int32
	wanted       bool // it has not succeeded since the last call of Probe began
	acknowledged bool
	ready        func() bool
	// wasReady is true if the server was ready when it acknowledged a write since the last question. Without it, a member that keeps
	// joining and dropping out could be between two roles at every question, and would appear never to be ready.
	wasReady bool
}

const probeCheckInterval = 20 * time.Millisecond

func (d *deployment) check(o guarantees.StatusOptions) {
	if d.failed() {
		return
	}
	o.Interval, o.Recovery = 600*time.Millisecond, d.plan.waitTimeout()
	o.Count = func(event string) { d.stats.add("status: " + event) }
	d.startWriters()
	err := guarantees.CheckStatus(d, o)
	d.dismissWriters()
	if err != nil {
		d.fail(statusIsTrue, "%v", err)
	}
}

func (d *deployment) startWriters() {
	for _, s := range d.servers {
		p := &probeWriter{client: d.newClient(s), ready: func() bool { return d.ready(s) }}
		p.idle, p.timeout = true, int32(40*d.plan.tick.Milliseconds())
		d.writers = append(d.writers, p)
		p.work()
	}
}

func (d *deployment) dismissWriters() {
	for _, p := range d.writers {
		p.gone = true
		p.hangUp()
	}
	d.writers = nil
}

func (p *probeWriter) work() {
	if p.gone {
		return
	}
	w, v := p.w, p.visit
	switch sent := p.sentOn; {
	case sent != nil && len(sent.asked) == 0:
		if _, committed := w.history.xids[p.sentIn][p.sentXid]; committed {
			p.acknowledged, p.wanted, p.wasReady = true, false, p.wasReady || p.ready()
		}
		if p.sentOn = nil; v == sent {
			v.closing = true
			v.ask(question{op: messages.OpCloseSession}, nil)
		}
	case sent != nil && sent != v:
		p.sentOn = nil
	case sent == nil && p.wanted && v != nil && v.ready && !v.closing:
		w.serial++
		path := fmt.Sprintf("/probe%d", w.serial)
		v.ask(question{op: messages.OpCreate, path: path}, createRequest(path))
		p.sentOn, p.sentIn, p.sentXid = v, p.session, p.xid
	}
	w.later(probeCheckInterval, p.work)
}

// Now lets the time of a run that has failed run out, so that the checker returns.
func (d *deployment) Now() time.Duration {
	if d.failed() {
		d.skipped += time.Minute
	}
	return d.skipped + time.Duration(d.clock.us)*time.Microsecond
}

func (d *deployment) Probe(wait time.Duration) (servers []int) {
	for _, p := range d.writers {
		p.wanted = true
	}
	d.wait(wait)
	for _, p := range d.writers {
		if p.acknowledged {
			servers, p.acknowledged = append(servers, int(p.always.id)), false
		}
	}
	d.trace.say("operator", "the servers %v have acknowledged a probe write", servers)
	return servers
}

func (d *deployment) ready(s *server) bool {
	return s.up() && !probes.Failed(probes.New(d.environment(s), probes.Controls{}).Ready())
}

func (d *deployment) Ask() (answers []guarantees.Answer) {
	q, pending := &asking{deployment: d, standings: map[*life]*pendingStanding{}}, 0
	for _, p := range d.writers {
		s, l, wasReady := p.always, p.always.life, p.wasReady
		if p.wasReady = false; l == nil || l.process.paused {
			continue
		}
		pending++
		a := guarantees.Answer{Server: int(s.id), Ready: wasReady || d.ready(s)}
		answered := afterAll(2, func() {
			if pending--; s.life == l {
				d.trace.say("operator", "receives %+v", a)
				answers = append(answers, a)
			}
		})
		q.report(s, func(r *status.Report) {
			readReport(&a, r)
			d.excuseOutdated(&a)
			d.allowForGroups(&a)
			answered()
		})
		all := ids(s)
		q.standing(s, func(standing *probes.Standing) {
			for _, id := range all {
				if standing != nil && standing.CheckStop(id) == nil {
					a.Approvals = append(a.Approvals, int(id))
				}
			}
			answered()
		})
	}
	for pending > 0 && !d.failed() {
		d.wait(50 * time.Millisecond)
	}
	return answers
}

func (d *deployment) Stop(servers []int, crash bool) {
	d.dismissWriters()
	d.wait = d.pass // the healthy members may be no majority any more
	d.endLatentFaults()
	for _, s := range d.servers {
		if !slices.Contains(servers, int(s.id)) {
			continue
		}
		// A service manager kills a process that cannot stop.
		if s.off = true; !crash && s.up() && !s.life.process.paused && s.diskFault == (diskFault{}) {
			s.stop(func() {})
			for end := d.clock.us + 2*time.Second.Microseconds(); s.up() && d.clock.us < end && !d.failed(); {
				d.pass(50 * time.Millisecond)
			}
		}
		s.kill("is stopped, because the status has declared that harmless")
	}
	d.startWriters()
}
