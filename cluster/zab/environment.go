package zab

import (
	"cmp"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// Environment holds the dependencies of one server's leader, learner and learner handlers. It is the same in all of the server's roles
// and is never modified.
type Environment struct {
	Runtime *engine.Runtime
	Self    link.Identity
	Network link.Network
	Store   *persistence.Store
	Status  StatusReporter
	Limits  Limits
	// SnapshotFactor is the maximum amount of log to send instead of a snapshot, as a fraction of the snapshot's size. If it is negative,
	// the log is never sent instead of a snapshot.
	SnapshotFactor float64
	// LeaderDial is how long a learner keeps trying to connect to an elected leader, which may not be listening yet.
	LeaderDial time.Duration
	// DialTimeout is how long one of those attempts may take. If it is 0, the timeout is 500 ms, or more for distant members.
	DialTimeout time.Duration
	// ObserverLog specifies whether an observer keeps a transaction log.
	ObserverLog bool
	// Gate may be nil.
	Gate Gate
	// Preference may be nil.
	Preference *PreferenceChecks
}

// PreferenceChecks can postpone the transfer to a preferred member. Each function may be nil, and must not block.
type PreferenceChecks struct {
	KeepsLeadership func() bool                  // reports whether an operator's task needs this server to remain the leader
	CanLead         func(messages.ServerID) bool // reports whether a member has no fault that only it can see
}

// Gate keeps clients from reading data that is too old.
type Gate interface {
	// SetOutdated is called when the data of a role becomes too old to serve, or is recent enough again. The peer is notified too, but it
	// postpones that message while it waits for the disk. SetOutdated must not block, and is called on any goroutine.
	SetOutdated(generation int, outdated bool)
	// Suspend is called, in the same manner, when a role has lost its leader or its quorum. lastContactMs is the monotonic time up to which
	// the leader is known to have heard of the clients' activity.
	Suspend(generation int, lastContactMs int64)
}

func (e *Environment) setOutdated(generation int, outdated bool) {
	if e.Gate != nil {
		e.Gate.SetOutdated(generation, outdated)
	}
}

func (e *Environment) suspend(generation int, lastContactMs int64) {
	if e.Gate != nil {
		e.Gate.Suspend(generation, lastContactMs)
	}
}

// expire suspends the clients if a leadership transfer lasts until their data is too old. The data was current at the given time.
func (e *Environment) expire(generation int, currentAt int64) {
	wait := time.Duration(max(currentAt+e.Limits.transferLagLimit()-e.now(), 0)) * time.Millisecond
	e.Runtime.Clock.After(wait, func() { e.suspend(generation, currentAt) })
}

// now returns the monotonic time in milliseconds.
func (e *Environment) now() int64 { return e.Runtime.Clock.MonoUs() / 1000 }

func (e *Environment) dialTimeout() time.Duration {
	return cmp.Or(e.DialTimeout, e.pace().dialTimeout(e.LeaderDial))
}

// pace returns this process's measurements, which outlive its roles. Only the current leader or learner actor uses them.
func (e *Environment) pace() *pace { return engine.Shared(e.Runtime, func() *pace { return &pace{} }) }

// checkInterval is how often leaders and learners check their timeouts. It is short enough that a silent leader is replaced a fraction
// of a second after syncLimit. See actor_rest.go for the checks that are skipped.
const checkInterval = 25 * time.Millisecond
