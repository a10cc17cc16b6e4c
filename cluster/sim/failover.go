package sim

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/messages"
)

// In failover mode, a run has a few rounds. Each round starts with a healthy ensemble, leaves requests at every point of their path, and
// then removes the leader. It ends when the ensemble is healthy again, and accounts for each connection that a member has closed (F1, F2).

// failover is the state of a run in failover mode.
type failover struct {
	*World
	*round
	visits []*visit // all connections so far
	// doubtfulUntil is the end of the last round in which session moves may have been forgotten. A transfer keeps the older connections, and
	// the next failover closes them.
	doubtfulUntil int64
}

// round is one failover.
type round struct {
	began     int64                       // when the first fault was injected
	deposed   map[*server]bool            // servers that led when they were harmed
	harmed    map[*server]bool            // servers that were killed, suspended or cut off
	rejoined  map[*server]bool            // servers that lost their leader and found it again
	copied    map[*server]bool            // servers that received a snapshot
	lagged    map[*server]bool            // servers whose data became too old to serve
	needsTree map[*server]bool            // new leaders with a learner that has rebuilt its pipeline, and waits for their digest
	overtaken map[*server]bool            // servers that learned of a new leader before they had lost their own
	received  map[*server][]messages.Zxid // the proposals that a server has received as a follower, or made as the leader
	cutOff    map[*server]int64           // since when a server has been unable to reach a quorum
	stalls    [][2]*server                // paths that stall until the leader is removed
	blank     map[*server]bool            // servers that have crashed and have not served since
	forgotten bool                        // such a server has promised to follow a leader that was not established yet
	preparing bool                        // the leader has not been removed yet
	repairs   []func()
	witnesses []*visit // the connections that were open when the leader was removed
	paths     []string // nodes that were written around the failover
}

func newRound(now int64) *round {
	return &round{
		began: now, deposed: map[*server]bool{}, harmed: map[*server]bool{}, rejoined: map[*server]bool{}, needsTree: map[*server]bool{},
		copied: map[*server]bool{}, lagged: map[*server]bool{}, blank: map[*server]bool{},
		overtaken: map[*server]bool{}, cutOff: map[*server]int64{}, received: map[*server][]messages.Zxid{},
	}
}

const failoverRounds = 4

// drawFailover replaces a plan with one in which sessions outlast an election.
func (w *World) drawFailover(r *rand.Rand) {
	const ms = time.Millisecond
	w.plan = plan{
		voters: pick(r, 3, 3, 5), observers: pick(r, 0, 0, 1), clients: 6,
		tick: 200 * ms, initLimit: 10, syncLimit: pick(r, 3, 5, 10), holdClients: pick(r, 0, 0, 0, 0, 0, 0, 3000*ms, 500*ms, 100*ms, noHold),
		commitLogCount: pick(r, 3, 500, 500), snapshotFactor: pick(r, -1, 100.0, 100, 100), snapCount: pick(r, 30, 100_000),
		observerLog: r.IntN(3) > 0, readOnly: r.IntN(8) == 0, linearizable: r.IntN(4) == 0,
		localSessions: r.IntN(5) == 0, localUpgrading: r.IntN(3) > 0, largest: 2000, buffer: 64 << 10, segmentBytes: 16 << 10,
		delay: pick(r, ms/10, ms/2, 2*ms), jitter: pick(r, 0, ms/2, 3*ms), diskDelay: pick(r, 0, ms, 10*ms),
	}
	w.plan.localUpgrading = w.plan.localUpgrading && w.plan.localSessions
	if r.IntN(3) == 0 {
		place := pick(r, custom.BeforeRequest, custom.BeforePrep, custom.BeforePrep, custom.BeforeProposal, custom.BeforeReply)
		w.stages = holdingStages(r.Uint64(), 20*ms, place)
		w.stats.add("run with a stage at " + place.String())
	} else if r.IntN(3) == 0 {
		w.stages = unrelatedStages(custom.BeforePrep, custom.BeforeProposal)
		w.stats.add("run with stages for other paths")
	}
}

// run goes through the rounds.
func (f *failover) run() {
	f.heal()
	f.awaitHealth()
	for i := range f.plan.clients {
		c := f.newClient(nil)
		if c.reads, c.restartsXids = false, i%2 == 0; i > 0 {
			c.timeout = int32(40 * f.plan.tick.Milliseconds())
		}
		f.clients = append(f.clients, c)
	}
	for range failoverRounds {
		f.playRound()
	}
	f.net.HealAll()
	f.pass(f.plan.tick) // the last delayed requests arrive
	f.readBack(f.history.children(messages.RootPath, never))
	f.await("all servers have applied the same transactions", f.plan.waitTimeout(), f.same)
	if !f.failed() {
		f.agree()
	}
}

func (f *failover) playRound() {
	f.await("all clients are connected", f.plan.waitTimeout(), func() bool { return len(f.connected()) == len(f.clients) })
	f.work(4, 20*time.Millisecond)
	if f.awaitHealth(); f.failed() {
		return
	}
	f.round = newRound(f.clock.us)
	f.preparing = true
	f.prepare()
	f.preparing = false
	for _, stall := range f.stalls {
		f.net.Heal(stall[0].name, stall[1].name)
	}
	f.witnesses = f.connected()
	scenario := pick(f.rand, failoverScenarios...)
	f.trace.say("world", "failover: %s", scenario.name)
	if leader := f.leader(); leader != nil {
		f.stats.add("failover: " + scenario.name)
		scenario.play(f, leader)
	}
	f.workUntil(pick(f.rand, 2*time.Second, 3*time.Second, 5*time.Second), f.recovered)
	f.work(3, 20*time.Millisecond)
	for len(f.repairs) > 0 {
		repair := f.repairs[0]
		f.repairs = f.repairs[1:]
		repair()
	}
	f.awaitHealth()
	f.readBack(f.paths)
	f.judge()
}

// leader returns the running leader with the newest epoch, or nil.
func (f *failover) leader() (leader *server) {
	for _, s := range f.servers {
		if s.leads() && s.life.hasLeader() && !s.life.process.paused && (leader == nil || s.life.epoch > leader.life.epoch) {
			leader = s
		}
	}
	return leader
}

// follows reports whether a server serves in the term of a leader, which may be nil.
func (s *server) follows(leader *server) bool {
	return leader != nil && s.serving() && s.life.hasLeader() && s.life.epoch == leader.life.epoch
}

// recovered reports whether the servers that were not harmed serve under one of them.
func (f *failover) recovered() bool {
	leader := f.leader()
	missing := func(s *server) bool { return !f.harmed[s] && !s.follows(leader) }
	return leader != nil && !f.harmed[leader] && !slices.ContainsFunc(f.servers, missing)
}

func (f *failover) awaitHealth() {
	f.await("all members serve", f.plan.waitTimeout(), func() bool {
		f.checkDeadlines()
		leader := f.leader()
		return !slices.ContainsFunc(f.servers, func(s *server) bool { return !s.follows(leader) })
	})
}

// observe notes what a message reveals about the round.
func (f *failover) observe(a *recorder, msg any) {
	if a.kind == engine.PeerActor && a.l.board.Status().Lagging {
		f.lagged[a.s] = true
	}
	switch m := msg.(type) {
	case *messages.SessionMoves:
		if a.kind == "learnerhandler" && !a.l.hasLeader() && !m.InPlace {
			f.needsTree[a.s] = true
		}
	case *messages.Proposals:
		if a.kind == "leader" && a.l.hasLeader() {
			f.noteReceived(a.s, m.Items)
		}
	case *messages.Propose:
		if a.kind == "learner" && a.l.hasLeader() {
			f.noteReceived(a.s, m.Items)
		}
	case election.LeaderElsewhere:
		f.overtaken[a.s] = true
	case *messages.SnapBegin:
		f.copied[a.s] = true
	case *messages.LearnerInfo: // at the leader
		if a.kind == "learnerhandler" && !a.l.hasLeader() {
			f.forgotten = f.forgotten || f.blank[a.s] || f.blank[f.servers[m.Server-1]]
		}
	}
}

// foundLeader is called when a server starts to serve in an epoch, before its life records the epoch.
func (f *failover) foundLeader(s *server, role stage.Role, epoch uint32) {
	delete(f.blank, s)
	if role != stage.RoleLeader && s.life.epoch == epoch {
		f.rejoined[s] = true
	}
}
