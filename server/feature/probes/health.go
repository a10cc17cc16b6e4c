package probes

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

const (
	// stageTimeout is how long an actor may take to process a probe message.
	stageTimeout = 5 * time.Second
	// recoveryTimeout is how long a recovery may go without progress. It allows for a large record or a temporarily slow disk.
	recoveryTimeout = 30 * time.Second
	// alternativeTimeout is how long a readiness probe waits for other members. Kubernetes allows a probe one second by default.
	alternativeTimeout = 500 * time.Millisecond
)

// Live checks whether this server is alive. While the server is serving, each pipeline stage must process a probe message in time. The
// log writer is not probed, because a restart does not help with a slow disk. While the server is not serving, it counts as alive if
// loading its data from disk is making progress, if it is waiting for its disk, or if the actor that manages its role responds.
func (p *Prober) Live() []Check { return p.live.get(p.alive) }

func (p *Prober) alive() []Check {
	for {
		v := p.env.View()
		if v == nil {
			return []Check{p.roleCheck()}
		}
		checks := p.stageChecks(v, p.timeout)
		if now := p.env.View(); !Failed(checks) || now != nil && now.Generation == v.Generation {
			return checks
		}
		// The pipeline was replaced during the check, so try again.
	}
}

func (p *Prober) stageChecks(v *actors.View, timeout time.Duration) []Check {
	stages := []struct {
		name string
		pid  *actor.PID
	}{{stage.NameRequest, v.Request}, {stage.NamePrep, v.Writes}, {stage.NameCommit, v.Commit}, {stage.NameFinal, v.Final}}
	checks := make([]Check, 0, len(stages)) // preallocated, so that pointers to elements stay valid
	var all sync.WaitGroup
	for _, s := range stages {
		if s.name == stage.NamePrep && v.Role != stage.RoleLeader && v.Role != stage.RoleStandalone {
			continue // prep runs on the leader
		}
		checks = append(checks, Check{Name: s.name})
		c := &checks[len(checks)-1]
		all.Go(func() {
			// Prep stops when the leadership is transferred, while the other stages continue to serve.
			if err := p.touch(s.pid, timeout); s.name != stage.NamePrep || !errors.Is(err, actor.ErrDeadLetter) {
				c.Err = err
			}
		})
	}
	all.Wait()
	return checks
}

// touch waits until an actor processes a Touch message. The actor library itself replies to that message, so this works for every kind
// of actor.
func (p *Prober) touch(pid *actor.PID, timeout time.Duration) error {
	_, err := p.env.Runtime.System.Root.RequestFuture(pid, &actor.Touch{}, timeout).Result()
	if errors.Is(err, actor.ErrTimeout) {
		return fmt.Errorf("did not process a message within %v; see the server log", timeout)
	}
	return err
}

// roleCheck checks a server that has no pipeline.
func (p *Prober) roleCheck() Check {
	if p.recovering(recoveryTimeout) {
		return Check{Name: "recovery"}
	}
	if !Working(p.env.Condition()) {
		return Check{Name: "disk-wait"}
	}
	name := engine.StandaloneActor
	if p.env.Board != nil {
		name = engine.PeerActor
	}
	err := p.touchIfSpawned(name)
	if err == nil && p.env.Board != nil {
		err = p.touchIfSpawned(peerDiskActor)
	}
	if err != nil && p.recovering(recoveryTimeout) {
		return Check{Name: "recovery"}
	}
	if stall := p.env.Runtime.DiskStall(); err != nil && max(stall.Age, stall.BackgroundAge) >= p.timeout/2 {
		return Check{Name: "disk-wait"} // the actor writes files itself, and a new process would wait for the same disk
	}
	return Check{Name: name, Err: err}
}

// peerDiskActor is the actor that does the peer's disk work. The peer makes no progress while that actor is stuck.
const peerDiskActor = engine.PeerActor + "/peerdisk"

// touchIfSpawned accepts an actor that has not been spawned yet, because the admin ports open first.
func (p *Prober) touchIfSpawned(name string) error {
	err := p.touch(p.env.Runtime.System.NewLocalPID(name), p.timeout)
	if errors.Is(err, actor.ErrDeadLetter) {
		return nil
	}
	return err
}

// recovering reports whether a recovery has made progress within the given time.
func (p *Prober) recovering(within time.Duration) bool {
	if p.server.RecoveryUs == nil {
		return false
	}
	last := p.server.RecoveryUs()
	return last != 0 && p.env.Runtime.Clock.MonoUs()-last < within.Microseconds()
}

var (
	errRecovering       = errors.New("recovering the state from disk")
	errNoLeader         = errors.New("this server has no leader: a majority of the voters must be running and able to reach each other")
	errReadOnly         = errors.New("no leader: serving only read-only clients")
	errLeaderNotServing = errors.New("this server is the leader and does not serve clients (leaderServes=no)")
	errDiskFull         = errors.New("not enough disk space for the transaction log: writes and new sessions are rejected")
	errFollowersFull    = errors.New("too few followers have disk space for the transaction log: writes and new sessions are rejected")
	errFollowersStalled = errors.New("too few followers are in sync and have a disk that responds: writes and new sessions wait")
)

// Ready checks whether the server would serve any client that connects now. It never blocks.
func (p *Prober) Ready() []Check {
	v := p.env.View()
	if v == nil {
		return []Check{{"serving", p.whyIdle()}}
	}
	checks := []Check{{Name: "serving"}}
	add := func(name string, failed bool, err error) {
		if !failed {
			err = nil
		}
		checks = append(checks, Check{name, err})
	}
	if p.env.Board != nil {
		if v.Role == stage.RoleReadOnly {
			add("quorum", true, errReadOnly)
		} else {
			checks = append(checks, Check{"quorum", followersProblem(p.env.Board.Status())})
		}
		add("clients", v.Role == stage.RoleLeader && !p.env.Config.Ensemble.LeaderServes, errLeaderNotServing)
	}
	return append(checks, Check{"disk", p.diskProblem()})
}

// ReadyAndResponsive is like Ready, but also fails if a stage of the pipeline hangs, in which case it takes as long as Live. It also
// fails if a custom stage is down and refuses requests.
func (p *Prober) ReadyAndResponsive() []Check {
	checks := p.Ready()
	if Failed(checks) {
		return checks
	}
	if err := p.stageReadiness(); err != nil {
		return append(checks, Check{"stages", err})
	}
	return append(checks, slices.DeleteFunc(slices.Clone(p.Live()), func(c Check) bool { return c.Err == nil })...)
}

// diskProblem returns an error if this server cannot log transactions.
func (p *Prober) diskProblem() error {
	if c := p.env.Condition(); c.DiskStalled {
		return fmt.Errorf("the disk has stalled: an operation has been in progress for %d s", c.DiskWaitSeconds)
	}
	if p.env.Runtime.Metrics.DiskFull.Load() {
		return errDiskFull
	}
	return nil
}

// followersProblem returns an error if this server leads, and the followers that can log transactions are no quorum with it.
func followersProblem(s cluster.Status) error {
	if s.State != messages.Leading {
		return nil
	}
	logs := func(id messages.ServerID) bool { // a learner whose disk has stalled is not Synced
		return id == s.ID || slices.ContainsFunc(s.Learners, func(l zab.LearnerStatus) bool { return l.ID == id && l.Synced && !l.DiskFull })
	}
	rule, err := quorum.RuleOf(s.Members)
	hasRule := err == nil // the peer reports an invalid membership
	switch {
	case !hasRule || rule.Quorum(logs):
		return nil
	case slices.ContainsFunc(s.Learners, func(l zab.LearnerStatus) bool { return l.DiskFull }):
		return errFollowersFull
	}
	return errFollowersStalled
}

func (p *Prober) whyIdle() error {
	s, member := p.env.Ensemble()
	switch {
	case p.env.Condition().DiskStalled:
		return p.diskProblem()
	case !member, p.recovering(time.Second):
		return errRecovering
	case s.Excluded != nil && s.State == messages.Looking:
		return fmt.Errorf("this server does not vote (%s); see troupe status", s.Excluded.Kind)
	case s.State == messages.Looking:
		return errNoLeader
	case s.LeaseLapsed && s.Phase == zab.PhaseBroadcast:
		return fmt.Errorf("the leader, server %d, has lost contact with a quorum and may have been replaced", s.Leader)
	case s.Leader == s.ID:
		return errors.New("this server was elected leader and is waiting for a quorum to sync")
	}
	return fmt.Errorf("this server is syncing with the leader, server %d", s.Leader)
}
