package peer

import (
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// Config holds the settings of a Machine. Fields without a comment have the same meaning as in cluster.Options.
type Config struct {
	Self            messages.ServerID
	Membership      messages.Membership
	Reconfig        bool
	BootstrapExpect int
	SeekVote        bool
	Joined          bool
	Moved           []messages.Member
	Alone           bool

	HasFiles          bool // configuration files list the members, and must follow a reconfiguration
	StandaloneEnabled bool // a server whose files list one member starts standalone
	KeeperEnabled     bool // keeper.compatible
	TLSPort           bool // secureClientPort or hideClientAddresses is set
	FollowerCommit    bool
	Preferred         bool // leader.prefer lists this server

	Tick           time.Duration
	SyncLimit      time.Duration
	HoldClients    time.Duration
	ObserverDelays []time.Duration // an observer that has lost its leader waits for a random part of each

	ObserverLog   bool
	ReadOnlyMode  bool
	LeaderRefuses bool

	Follow *FollowConfig // nil unless followZookeeper is set

	// DataDir and AwaitedFile are the paths that instructions for operators mention.
	DataDir, AwaitedFile string
	// Random returns a random number.
	Random func() uint64
}

// Inputs holds the values that change without an event. The caller reads them before each step.
type Inputs struct {
	NowUs     int64             // monotonic
	WallMs    int64             // Unix time
	MayVote   bool              // see persistence.Store.MayVote
	Applied   messages.Zxid     // the last transaction in the tree of the running pipeline
	ZooKeeper *zookeeper.Status // nil if no ZooKeeper ensemble is involved
}

// Machine is the quorum peer. Its fields are shared by all states.
type Machine struct {
	output
	config Config
	in     Inputs

	state      state
	generation int // identifies the current role or read-only pipeline; never reused
	// data is the state on disk while the machine owns it. It is nil while a disk operation, a learner or a pipeline does.
	data   *persistence.Recovered
	epochs Epochs
	// moves outlives the roles. The machine lends it to one leader or learner at a time.
	moves zab.MoveList

	status     status
	gate       gate
	stall      stallGuard
	search     search
	members    membership
	identity   identity
	rivals     rivals
	attendance attendance
	following  following
	restore    restore
	failures   recentEvents
}

// Epochs holds Zab's two persistent epochs.
type Epochs struct {
	Accepted uint32 // the newest epoch that this server has promised to follow
	Current  uint32 // the newest epoch whose leader's history this server has adopted
}

// New creates a machine, which does nothing before the event Start.
func New(config Config) *Machine {
	m := &Machine{config: config}
	m.state = &starting{m}
	m.status = status{m: m}
	m.gate = gate{m: m}
	m.stall = stallGuard{m: m}
	m.search = search{m: m}
	m.members = membership{m: m}
	m.identity = identity{m: m}
	m.rivals = rivals{m: m}
	m.attendance = newAttendance(m)
	m.following = following{m: m, seekers: map[messages.ServerID]int64{}}
	m.restore = restore{m: m}
	return m
}

// Step handles an event and returns the effects, which the caller must perform in order. If the last effect is an Operation, the caller
// must report its outcome with the event Done. Until then the machine postpones most events; see Urgent.
func (m *Machine) Step(in Inputs, event Event) []Effect {
	m.in = in
	switch e := event.(type) {
	case Done:
		m.finish(e)
		m.scheduleNext()
	case nextEvent:
		m.dispatch(m.takePostponed())
		m.scheduleNext()
	default:
		m.interrupt(func() { m.handleUrgent(event) })
		switch {
		case Urgent(event):
		case m.busy():
			m.postponed = append(m.postponed, event)
		default:
			m.dispatch(event)
		}
	}
	return m.takeEffects()
}

// Urgent reports whether an event is handled completely even while the machine waits for an operation.
func Urgent(event Event) bool {
	switch event.(type) {
	case DataOutdated, LeaderLost, LeaseLapsed, LeaseRenewed, engine.DiskStall, zab.SharedDiskFault, RoleActorEnded, Stopping, Stopped:
		return true
	}
	return false
}

// handleUrgent does what must not wait for the disk. It starts no operation and, unless the server stops, changes no state.
func (m *Machine) handleUrgent(event Event) {
	switch e := event.(type) {
	case DataOutdated:
		m.gate.setOutdated(e)
	case LeaderLost:
		m.gate.suspend(e.Generation, e.ContactMs)
	case LeaseLapsed:
		m.gate.leaseLapsed(e)
	case LeaseRenewed:
		m.gate.leaseRenewed()
	case engine.DiskStall:
		m.stall.measured(e)
	case zab.SharedDiskFault:
		m.stall.compared = e
	case RoleActorEnded:
		m.stall.leading = false
	case election.Withdrawn:
		m.status.setWithdrawn(true) // dispatch does the rest
	case Stopping:
		m.stop()
	case Stopped:
		m.stopped(e)
	}
}

// dispatch handles the events that mean the same in every state, and passes the others to the current state. It may wait.
func (m *Machine) dispatch(event Event) {
	switch e := event.(type) {
	case election.Restarted:
		m.attendance.forgetPresent() // the previous election actor has reported them
		if m.members.announce() {
			m.state.handle(e)
		}
	case election.NewerMembers:
		m.members.newerElsewhere(e)
	case election.ProposedElsewhere:
		m.members.proposedElsewhere(e)
	case election.PassedOver:
		m.search.passedOver = e.IDs
	case election.Withdrawn:
		m.abandon(reasonDiskStalled)
		m.then(func() { m.status.setWithdrawn(false) })
	case election.FollowingMixed:
		m.following.mixed(e)
	case MemberMoved:
		m.members.moved(e)
	case RefreshPorts:
		m.members.updatePorts()
	case ServerMet:
		m.identity.met(e)
	case ServerPresent:
		m.attendance.present(e)
	case ChildFailed:
		m.childFailed(e)
	case rosterRetryDue:
		m.identity.retryRoster()
	case claimCheckDue:
		m.rivals.check()
	case spaceCheckDue:
		m.search.checkSpace(e)
	case followCheckDue:
		m.following.check()
	default:
		if generation, ok := generationOf(e); ok && generation != m.generation {
			m.outdated(e)
			return
		}
		m.state.handle(e)
	}
}

func (m *Machine) nowMs() int64 { return m.in.NowUs / 1000 }
