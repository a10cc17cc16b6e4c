package sim

import (
	"math/rand/v2"
	"slices"
	"time"
)

// faultProfile configures a run that repeats a few kinds of faults, because some bugs show only when a fault recurs within one run.
type faultProfile struct {
	name string
	tune func(*plan)
}

var faultProfiles = []faultProfile{
	{"observers without a log, and leadership transfers", func(p *plan) {
		p.observers, p.observerLog = 1, false
		p.clients, p.delay, p.jitter, p.lastCounter = 6, 0, 5*time.Millisecond, 0
		p.only("leadership is transferred")
	}},
	{"all members change during partitions", func(p *plan) {
		p.reconfig, p.voters, p.observers, p.spares, p.changeEvery, p.stepCost = true, 3, 0, 3, 8, 0
		p.delay, p.jitter = 5*time.Millisecond, 20*time.Millisecond
		p.only("the ensemble is partitioned", "the ensemble is partitioned", "a majority is killed", "all servers lose power",
			"a server loses power during its writes", "many connections break")
	}},
	{"members change while servers restart", func(p *plan) {
		p.reconfig = true
		const change = "members change"
		p.only(change, change, change, change, "leadership is transferred", "a process is killed", "all servers lose power",
			"a server is isolated", "the ensemble is partitioned", "a server loses power during its writes")
	}},
	// Who is away while it is moved, and the others too, must be found again.
	{"members move while some are unreachable", func(p *plan) {
		p.reconfig, p.changeEvery, p.moveOneIn, p.places, p.spares, p.stepCost = true, 5, 1, 6, 1, 0
		p.only("a server is isolated", "the ensemble is partitioned")
	}},
	// A leader applies what others have on disk, and may have in a snapshot what its own log lacks.
	{"disks are slow and full", func(p *plan) {
		p.voters, p.observers, p.diskDelay, p.snapCount, p.segmentBytes, p.stepCost = 3, 0, 30*time.Millisecond, 10, 4<<10, 0
		p.only("a disk is full", "a disk is full", "a process is killed", "a server is isolated")
	}},
	// Servers that don't hear their leader for a while answer ordinary reads with what they have.
	{"linearizable reads with one-way partitions", func(p *plan) {
		p.linearizable, p.clients, p.tick, p.syncLimit = true, 10, 500*time.Millisecond, 5
		p.delay, p.jitter, p.drift, p.stepCost = time.Millisecond, 20*time.Millisecond, 500, 0
		p.only("a one-way partition occurs", "a server is isolated", "leadership is transferred")
	}},
	{"sessions are local", func(p *plan) { p.localSessions = true }},
	{"local sessions are upgraded", func(p *plan) { p.localSessions, p.localUpgrading = true, true }},
	{"one learner is synchronized at a time", func(p *plan) { p.syncsAtOnce, p.observers = 1, 2 }},
}

// laterFaultProfiles have the seeds from laterSeeds on, so that earlier seeds keep their runs. Most simulate disks that lose data.
var laterFaultProfiles = []faultProfile{
	{"fsyncs fail and lose their pages", func(p *plan) {
		p.stepCost = 0
		const lose = "an fsync fails and loses its data"
		p.only(lose, lose, lose, "all servers lose power", "a server loses power", "a process is killed")
	}},
	{"data directories are emptied", func(p *plan) {
		p.distrustEmpty, p.reconfig, p.spares, p.readOnly, p.stepCost = true, false, 0, false, 0
		const empty = "a data directory is emptied"
		p.only(empty, empty, empty, "a log is not mounted", "all servers lose power", "a process is killed", "a server is isolated",
			"leadership is transferred")
	}},
	{"logs are not mounted", func(p *plan) {
		p.stepCost = 0
		p.only("a log is not mounted", "a log is not mounted", "a process is killed", "a server is stopped gracefully")
	}},
	{"sessions end in several transactions", func(p *plan) {
		p.mostEnded, p.clients, p.reconfig, p.stepCost = 1, 8, false, 0
		p.only("a process is killed", "leadership is transferred", "many connections break", "a server is isolated", "all servers lose power")
	}},
	deposedLeaderProfile,
}

// deposedLeaderProfile has leaders that receive requests after they have been replaced.
var deposedLeaderProfile = faultProfile{"leaders are replaced while they are suspended", func(p *plan) {
	p.tick, p.syncLimit, p.clients, p.stepCost, p.leaderRefuses = 100*time.Millisecond, 2, 12, 0, false
	p.faults, p.faultEvery = []*fault{{"a deposed leader resumes", (*World).resumeDeposedLeader}}, 40
}}

// restoreProfile has seeds of its own.
var restoreProfile = faultProfile{"backups are restored", func(p *plan) {
	const restore = "a backup is restored"
	p.stepCost, p.snapCount = 0, min(p.snapCount, 30)
	p.only(restore, restore, restore, restore, "a process is killed", "a server loses power", "a server loses power during its writes",
		"a server loses power during synchronization", "all servers lose power", "a majority is killed", "leadership is transferred",
		"a server is isolated", "the ensemble is partitioned", "a disk is full")
}}

const laterSeeds = 1 << 20

// drawLaterFaultProfile gives every eighth run one of them.
func (p *plan) drawLaterFaultProfile(r *rand.Rand) {
	if r.IntN(8) == 0 {
		laterFaultProfiles[r.IntN(len(laterFaultProfiles))].tune(p)
	}
}

// drawFaultProfile gives every fourth run a fault profile, unless the processor that all its servers share is slow.
func (p *plan) drawFaultProfile(r *rand.Rand) {
	if p.stepCost <= 50 && r.IntN(4) == 0 {
		faultProfiles[r.IntN(len(faultProfiles))].tune(p)
	}
}

// only lets nothing else happen, and these often; what is named twice happens more often.
func (p *plan) only(names ...string) {
	p.faults, p.faultEvery = nil, 12
	for _, name := range names {
		for _, list := range [][]fault{allFaults, diskFaults, restoreFaults, operatorFaults} {
			if i := slices.IndexFunc(list, func(f fault) bool { return f.name == name }); i >= 0 {
				p.faults = append(p.faults, &list[i])
			}
		}
	}
}
