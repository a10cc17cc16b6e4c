package peer

import (
	"slices"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
)

const reasonDiskStalled = "the disk is stalled"

// stallGuard withdraws this server from its ensemble while its disk is stalled.
//
// A stalled disk may block the disk actor, the learner and the stages for any length of time, so the role cannot end in the usual way. The
// guard reacts to urgent events, and does the part that other processes can see: it closes the client connections and the link to the
// leader, and withdraws this server from elections. The election confirms that with election.Withdrawn, which ends the role as soon as the
// machine no longer waits for the disk. No new role starts before all actors of the old one have stopped, so the log keeps a single owner.
//
// A disk is stalled when its oldest operation in progress is older than syncLimit (actors/disk_monitor.go). Snapshots and reads get
// initLimit, and count only while the server does not serve. Time in which the process was suspended does not count. An idle server syncs
// its log regularly, so that it notices a hung disk.
type stallGuard struct {
	m *Machine

	electionRuns bool
	leading      bool // a leader actor runs, and its term has not ended
	stalled      bool
	withdrawn    bool
	compared     zab.SharedDiskFault // the latest result of a leader's comparison of the disks
}

// measured handles a report of the disk monitor. Reports are repeated during a stall.
func (g *stallGuard) measured(e engine.DiskStall) {
	g.stalled = e.Stalled
	if g.leading { // the leader decides when and how its term ends
		var notice zab.DiskStalled
		if e.Stalled {
			notice.Age = max(e.Age, e.BackgroundAge)
		}
		g.m.send(RoleActor, notice)
	}
	switch {
	case e.Stalled && (g.withdrawn || g.mayWithdraw()):
		g.withdraw()
	case !e.Stalled && g.withdrawn:
		g.withdrawn = false
		g.m.send(Election, election.DiskStalled{})
	}
}

// mayWithdraw reports whether withdrawing helps. No server can replace the only voter, and ZooKeeper does not wait for an observer's disk.
// If the leader reports that the fault is shared, the clients would find no better server, so they stay for as long as this one serves.
func (g *stallGuard) mayWithdraw() bool {
	m := g.m
	shared := g.compared.Shared && g.compared.Generation == m.generation && m.gate.isOpen()
	if g.leading || !g.electionRuns || shared {
		return false
	}
	follows := m.in.ZooKeeper != nil && m.in.ZooKeeper.Phase != zookeeper.PhaseTakenOver
	return !follows && !slices.Equal(m.status.shown.Members.Voters(), []messages.ServerID{m.config.Self})
}

// withdraw is repeated during the stall, because the machine may still have been starting a role, and the election may have restarted.
func (g *stallGuard) withdraw() {
	m := g.m
	if !g.withdrawn {
		m.log(Warn, "the disk is stalled: this server neither serves clients nor votes until the disk responds")
	}
	g.withdrawn = true
	if m.gate.isOpen() || m.gate.suspended {
		m.gate.close(reasonDiskStalled, reasonDiskStalled)
	}
	m.send(LeaderLink, link.Close{Reason: reasonDiskStalled})
	m.send(Election, election.DiskStalled{Stalled: true})
}
