package stagetest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/clustertest"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

const (
	ensembleSize = 3
	quorumPort   = 2888
	electionPort = 3888
	// electionTimeout is the time on the test's clock within which the members must find a leader.
	electionTimeout = 2 * time.Minute
)

// Ensemble is three servers that run the real election and replication code on the test's goroutine, with a shared clock and a network
// in memory. Each method that changes the ensemble advances the clock until the members that can form a quorum are serving again.
type Ensemble struct {
	world      *world
	net        *clustertest.Network
	membership messages.Membership
	members    []*Server
	isolated   map[*Server]bool
}

// NewEnsemble starts three members that all run the stages, and waits until they have a leader. The members are stopped when the
// test ends.
func NewEnsemble(t testing.TB, o Options, stages ...custom.Spec) *Ensemble {
	t.Helper()
	e := startEnsemble(o.loggingTo(t), fatalf(t), stages...)
	t.Cleanup(func() { e.stop() })
	return e
}

func startEnsemble(o Options, fail func(string, ...any), stages ...custom.Spec) *Ensemble {
	w := newWorld(o, fail, stages)
	e := &Ensemble{world: w, net: clustertest.NewNetwork(w.steps, w.clock, o.Seed), isolated: map[*Server]bool{}}
	for id := messages.ServerID(1); id <= ensembleSize; id++ {
		s := newServer(w, id)
		e.members = append(e.members, s)
		at := messages.MemberAddress{Host: s.host(), QuorumPort: quorumPort, ElectionPort: electionPort}
		e.membership.Members = append(e.membership.Members, messages.Member{ID: id, Addresses: []messages.MemberAddress{at}})
	}
	for _, s := range e.members {
		e.boot(s)
	}
	e.stabilize()
	return e
}

func (s *Server) host() string { return fmt.Sprintf("member%d", s.id) }

// running reports whether the server has been neither killed nor stopped.
func (s *Server) running() bool { return s.role != nil && !s.process.dead() }

func (e *Ensemble) boot(s *Server) {
	s.boot(cluster.PeerName(), func() (*actor.Props, error) {
		host := e.net.Host(s.host())
		quorum, err := host.Listen(fmt.Sprintf("%s:%d", s.host(), quorumPort))
		if err != nil {
			return nil, err
		}
		election, err := host.Listen(fmt.Sprintf("%s:%d", s.host(), electionPort))
		if err != nil {
			return nil, err
		}
		return cluster.NewPeer(s.rt, cluster.Options{
			Self:       link.Identity{ID: s.id, Incarnation: uint64(s.Clock.WallMs()+int64(len(s.instances))) << 20},
			Membership: e.membership, Network: host, QuorumAcceptor: quorum, ElectionAcceptor: election,
			Tick: time.Duration(s.settings.Conn.TickMs) * time.Millisecond, InitLimit: stage.DefaultInitLimit, SyncLimit: stage.DefaultSyncLimit,
			HoldClients: stage.DefaultHoldClients, LeaderTimeout: stage.DefaultLeaderTimeout,
			CommitLogCount: stage.DefaultCommitLogCount, SnapshotFactor: stage.DefaultSnapshotFactor,
			Actors: &s.settings, Auth: s.auth, Store: s.store, Listeners: []*actor.PID{s.listener},
			Board: &cluster.StatusBoard{}, Failed: s.noteFatal,
		}, &s.view), nil
	})
}

// Members returns all members in the order of their ids, including members that are down.
func (e *Ensemble) Members() []*Server { return slices.Clone(e.members) }

// Leader returns the current leader. It ends the test if there is none.
func (e *Ensemble) Leader() *Server {
	leaders := e.serving(stage.RoleLeader)
	if len(leaders) != 1 {
		e.world.fail("the ensemble has no leader: %d of %d members are running and reachable; call Restart or Heal",
			len(e.reachable()), ensembleSize)
	}
	return leaders[0]
}

// Followers returns the members that are following the current leader.
func (e *Ensemble) Followers() []*Server { return e.serving(stage.RoleFollower) }

func (e *Ensemble) reachable() []*Server {
	return slices.DeleteFunc(e.Members(), func(s *Server) bool { return !s.running() || e.isolated[s] })
}

func (e *Ensemble) serving(role stage.Role) []*Server {
	return slices.DeleteFunc(e.reachable(), func(s *Server) bool { v := s.view.Load(); return v == nil || v.Role != role })
}

// stable reports whether exactly those members are serving that belong to a quorum.
func (e *Ensemble) stable() bool {
	reachable := e.reachable()
	quorum := len(reachable) > ensembleSize/2
	for _, s := range e.members {
		if s.running() && (s.view.Load() != nil) != (quorum && !e.isolated[s]) {
			return false
		}
	}
	return !quorum || len(e.serving(stage.RoleLeader)) == 1
}

func (e *Ensemble) stabilize() {
	if !e.world.passUntil(electionTimeout, e.stable) {
		e.world.fail("the members did not agree on a leader within %v", electionTimeout)
	}
}

// TransferLeadership makes a member the leader, as `troupe move-leader` does. Clients stay connected.
func (e *Ensemble) TransferLeadership(to *Server) {
	var err error
	// The leader declines while the follower is catching up, or while a stage delays writes.
	transferred := func() bool {
		if e.stabilize(); e.Leader() == to {
			return true
		}
		err = e.transfer(to)
		return err == nil
	}
	if !slices.Contains(e.reachable(), to) {
		e.world.fail("cannot transfer leadership to member %d: it is down or partitioned", to.id)
	}
	if !e.world.passUntil(electionTimeout, transferred) {
		e.world.fail("failed to transfer leadership to member %d: %v", to.id, err)
	}
}

func (e *Ensemble) transfer(to *Server) error {
	from := e.Leader()
	var result error
	from.rt.System.Root.Send(from.role, zab.TransferLeadership{To: to.id, Done: func(err error) { result = err }})
	if !e.world.passUntil(electionTimeout, func() bool { return result != nil || e.stable() && e.Leader() == to }) {
		return fmt.Errorf("the member did not become the leader within %v", electionTimeout)
	}
	return result
}

// Kill crashes a member: its connections break, its unsynced writes are lost, and its stages cannot clean up. Goroutines that a stage
// has started itself keep running. If the member was the leader, the others elect a new one and keep their clients.
func (e *Ensemble) Kill(s *Server) {
	e.kill(s)
	e.stabilize()
}

func (e *Ensemble) kill(s *Server) {
	p := s.process
	if p.dead() {
		return
	}
	p.change(func() { p.killed = true })
	e.net.Host(s.host()).Crash()
	// The old instance is stopped when the test ends, and must not write to the files of its successor then.
	s.disk = s.disk.CrashClone(nil)
}

// Restart starts a member again from its disk, with new instances of all stages. If the member is running, it is killed first.
func (e *Ensemble) Restart(s *Server) {
	e.kill(s)
	e.boot(s)
	e.stabilize()
}

// Partition drops all traffic between a member and the other members until Heal is called. The member stops serving. If it was the
// leader, the others elect a new one. As on a real server, its stages and connections end only after several more seconds; see Pass.
func (e *Ensemble) Partition(s *Server) {
	for _, other := range e.members {
		if other != s {
			e.net.Partition([]string{s.host()}, []string{other.host()})
		}
	}
	e.isolated[s] = true
	e.stabilize()
}

// Heal ends all partitions.
func (e *Ensemble) Heal() {
	e.net.HealAll()
	clear(e.isolated)
	e.stabilize()
}

// Settle runs all members until they have nothing left to do. The clock does not advance.
func (e *Ensemble) Settle() { e.world.settle() }

// Pass advances the clock by d and runs everything that becomes due.
func (e *Ensemble) Pass(d time.Duration) { e.world.pass(d) }

// Await is like Server.Await.
func (e *Ensemble) Await(what string, done func() bool) { e.members[0].Await(what, done) }

func (e *Ensemble) stop() bool {
	// Without a network, a member that stops causes no election that would create new stages.
	for _, s := range e.members {
		for _, other := range e.members {
			e.net.Stall(s.host(), other.host())
		}
	}
	stopped := true
	for _, s := range e.members {
		stopped = s.Stop() && stopped
	}
	return stopped
}
