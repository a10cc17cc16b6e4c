package takeover

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/members"
)

// Names of the calls between members.
const (
	callState       = "takeover.state"
	callStoredState = "takeover.stored-state"
	callEnded       = "takeover.ended"
	callOrder       = "takeover.order"
)

const (
	// stateTimeout is how long members may take to report their state. It is short because clients are blocked while the takeover command
	// polls.
	stateTimeout = time.Second
	// storedStateTimeout replaces stateTimeout if members may have to load their data from disk.
	storedStateTimeout = 15 * time.Second
	// orderTimeout is how long a member may take to stop following, which includes writing a marker to its disk.
	orderTimeout = 5 * time.Second
	// watchInterval is how often a member that follows ZooKeeper checks whether the others still do.
	watchInterval = 3 * time.Second
	// endedTTL is how long a member that is still connected to ZooKeeper's leader keeps the recorded last zxid.
	endedTTL = 30 * time.Second
)

// Options connect a Service to its server.
type Options struct {
	Members *members.Calls
	// Membership returns the members of this server's own ensemble.
	Membership func() messages.Membership
	Status     func() cluster.Status
	Client     func() string // returns this server's client address, as host:port
	// TakeOver makes this server stop following. It is nil if the server is not configured to follow ZooKeeper.
	TakeOver func(zookeeper.TakeOver)
	// Inherit is called on a server that was never configured to follow ZooKeeper, to record that its ensemble has taken over. If it is
	// nil, nothing is recorded.
	Inherit func(zookeeper.TakeOver)
	// Write performs a write as a client of this server, to verify that the ensemble is serving.
	Write   func(ctx context.Context) error
	Session config.Session
	// AboveQuota describes a subtree that exceeds its hard quota, or returns "". It is nil if enforceQuota is set. A server that is not
	// serving reads its disk only if the argument, its last zxid, is not 0.
	AboveQuota func(stored messages.Zxid) string
	// LongestSession returns the longest timeout of any session in milliseconds, or 0 if this server is not serving. It may be nil.
	LongestSession func() int64
	// SyncLimit is the ensemble's syncLimit, in ticks.
	SyncLimit int
	Log       zerolog.Logger
	// Runtime runs the watcher and provides the clock. If it is nil, the service creates its own.
	Runtime *engine.Runtime
}

// optionsOf returns the Options for a running member.
func optionsOf(env *feature.Env, takeOver func(zookeeper.TakeOver)) Options {
	o := Options{
		Members: env.Members, Runtime: env.Runtime,
		Membership: func() messages.Membership {
			if now := env.Board.Status(); len(now.Members.Members) > 0 {
				return now.Members // also set on a standalone server
			}
			return env.Config.Ensemble.Membership
		},
		Status: func() cluster.Status { return env.Board.Status() },
		Client: env.ClientAddress,
		Write: func(ctx context.Context) error {
			c, err := env.Connect(ctx, "127.0.0.1", []messages.Identity{{Scheme: messages.SchemeSuper}}) // creating a session is a write
			if err != nil {
				return err
			}
			return errors.Join(c.Sync(ctx, "/"), c.Close())
		},
		LongestSession: func() (ms int64) {
			if view := env.View(); view != nil {
				view.Tree.Read(func(t *tree.Tree) { ms = int64(t.LongestSessionTimeout()) })
			}
			return ms
		},
		Session: env.Config.Session, SyncLimit: env.Config.Ensemble.SyncLimit, Log: env.Runtime.Log,
	}
	if !env.Config.IsSet("enforceQuota") {
		o.AboveQuota = (&quotaCheck{env: env}).aboveQuota
	}
	if len(env.Config.Follow.Servers) > 0 {
		o.TakeOver = takeOver
	} else {
		o.Inherit = takeOver
	}
	return o
}

// Service reports one member's state to the others and queries theirs. It is safe for concurrent use.
type Service struct {
	o         Options
	stopLoops func() // stops the service's own runtime; nil if it has none
	watcher   *feature.Task
	inquired  uint32 // the last epoch in which the watcher learned that no member has taken over

	mu        sync.Mutex
	zkMembers string        // the last Following.Members that was reported
	ended     messages.Zxid // ZooKeeper's last zxid as reported by the takeover command; 0 if none
	endedAt   time.Time
}

// newService creates the service, which handles calls from other members until Close.
func newService(o Options) *Service {
	s := &Service{o: o}
	if o.Runtime == nil {
		world := engine.World{Clock: engine.RealClock(), Log: o.Log}
		world.Dispatchers, s.stopLoops = engine.NewLoops(0)
		s.o.Runtime = engine.NewRuntime(world)
	}
	o.Members.Handle(callState, func(_ context.Context, _ *members.Request, answer io.Writer) error {
		return json.NewEncoder(answer).Encode(s.state(false))
	})
	o.Members.Handle(callStoredState, func(_ context.Context, _ *members.Request, answer io.Writer) error {
		return json.NewEncoder(answer).Encode(s.state(true))
	})
	members.HandleJSON(o.Members, callEnded, func(_ context.Context, at Zxid) (bool, error) {
		return true, s.noteEnd(messages.Zxid(at))
	})
	members.HandleJSON(o.Members, callOrder, func(ctx context.Context, order order) (bool, error) {
		return true, s.execute(ctx, order)
	})
	watch := s.joinOthers
	if o.TakeOver == nil {
		watch = s.inherit
	}
	s.watcher = feature.StartTask(s.o.Runtime, feature.TaskOptions{Name: "takeover-watcher", Interval: watchInterval, Run: watch})
	return s
}

// Close stops the service. It does nothing if s is nil.
func (s *Service) Close() {
	if s == nil {
		return
	}
	s.watcher.Stop()
	if s.stopLoops != nil {
		s.stopLoops()
	}
}

// order instructs a member to take over.
type order struct {
	To   messages.ServerID `json:"to"`
	Zxid Zxid              `json:"zxid"`
}

// state returns this server's own state. If readDisk is true, it checks the quotas even while the server is not serving.
func (s *Service) state(readDisk bool) State {
	now := s.o.Status()
	a := State{
		ID: now.ID, Client: s.o.Client(), State: now.State.Role(), Epoch: now.Epoch,
		Following: FollowingOf(now.Following), Ended: Zxid(s.end(now.Following)),
		TickMs: s.o.Session.Tick.Milliseconds(), SyncLimit: int64(s.o.SyncLimit),
		MinSessionMs: s.o.Session.MinTimeout.Milliseconds(), MaxSessionMs: s.o.Session.MaxTimeout.Milliseconds(),
	}
	if a.Following != nil {
		s.recallMembers(a.Following, a.TakenOver())
	}
	if now.Phase == zab.PhaseBroadcast && (a.Following == nil || a.TakenOver()) {
		a.Leader = now.Leader
	}
	if s.o.LongestSession != nil && a.follows() {
		a.LongestSessionMs = s.o.LongestSession()
	}
	if s.o.AboveQuota != nil && a.Following != nil && !a.TakenOver() {
		var stored messages.Zxid
		if readDisk {
			stored = now.Following.Zxid
		}
		a.AboveQuota = s.o.AboveQuota(stored)
	}
	return a
}

// recallMembers keeps ZooKeeper's members in the report after the takeover, so that a repeated troupe takeover can check that they are
// down. A restart forgets them.
func (s *Service) recallMembers(f *Following, takenOver bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.zkMembers = cmp.Or(f.Members, s.zkMembers)
	if takenOver {
		f.Members = s.zkMembers
	}
}

// noteEnd records ZooKeeper's last zxid. Zero clears it because ZooKeeper resumes.
func (s *Service) noteEnd(at messages.Zxid) error {
	f := s.o.Status().Following
	if at != 0 && (f == nil || f.Phase == zookeeper.PhaseStopped || f.Zxid != at) {
		return fmt.Errorf("this server does not have ZooKeeper's data as of %v", at)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ended, s.endedAt = at, s.now()
	return nil
}

func (s *Service) now() time.Time { return time.UnixMilli(s.o.Runtime.Clock.WallMs()) }

// end returns the recorded last zxid of ZooKeeper. The record is discarded if more transactions arrive, or if this server still follows
// ZooKeeper's leader after endedTTL.
func (s *Service) end(f *zookeeper.Status) messages.Zxid {
	s.mu.Lock()
	defer s.mu.Unlock()
	expired := s.now().Sub(s.endedAt) > endedTTL
	if s.ended != 0 && (f == nil || f.Zxid != s.ended || f.Phase == zookeeper.PhaseFollowing && expired) {
		s.ended = 0
	}
	return s.ended
}

// ErrFollows indicates that ZooKeeper has not shut down.
var ErrFollows = errors.New("ZooKeeper still has a leader")

// execute makes this server stop following ZooKeeper.
func (s *Service) execute(ctx context.Context, order order) error {
	f := s.o.Status().Following
	switch {
	case s.o.TakeOver == nil:
		return errors.New("it is not configured to follow ZooKeeper")
	case f != nil && f.Phase == zookeeper.PhaseTakenOver:
		return nil
	case f != nil && f.Phase == zookeeper.PhaseFollowing && order.To != 0:
		return fmt.Errorf("%w at %s", ErrFollows, f.Leader)
	}
	answer := make(chan error, 1)
	s.o.TakeOver(zookeeper.TakeOver{To: order.To, Zxid: messages.Zxid(order.Zxid), Done: func(err error) { answer <- err }})
	select {
	case err := <-answer:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// joinOthers makes this server stop following if the other members have taken over and have a leader.
func (s *Service) joinOthers(ctx context.Context) {
	f := s.o.Status().Following
	if f == nil || f.Phase == zookeeper.PhaseTakenOver || f.Phase == zookeeper.PhaseStopped {
		return // a server that has stopped following may have different data under the same zxids
	}
	r := s.Report(ctx)
	if r.Leader() == 0 {
		return
	}
	s.o.Log.Warn().Str("component", "takeover").Msg("the other members have taken over from ZooKeeper without this server; joining them")
	ctx, cancel := context.WithTimeout(ctx, orderTimeout)
	defer cancel()
	at, _ := r.Ended()
	_ = s.execute(ctx, order{Zxid: at}) // the next round checks whether this succeeded
}

// inherit runs on a member that joined after the takeover, and records that the ensemble has taken over. The record matters when this
// member meets another that was down during the takeover and still follows ZooKeeper. Without the record, that would look like an
// inconsistent configuration, and this member would stop serving. inherit queries the other members once per epoch, and on every run
// while this member has stopped serving.
func (s *Service) inherit(ctx context.Context) {
	now := s.o.Status()
	stopped := now.Following != nil && now.Following.Phase == zookeeper.PhaseStopped
	unknown := now.Following == nil && now.Phase == zab.PhaseBroadcast && now.Epoch != s.inquired
	if s.o.Inherit == nil || !stopped && !unknown {
		return
	}
	r := s.Report(ctx)
	if !slices.ContainsFunc(r.Members, func(m Member) bool { return m.State != nil && m.State.TakenOver() && m.State.Leader != 0 }) {
		if r.Quorum(func(m *Member) bool { return m.State.Leader != 0 }) {
			s.inquired = now.Epoch
		}
		return
	}
	at, _ := r.Ended()
	s.o.Inherit(zookeeper.TakeOver{Zxid: messages.Zxid(at), Inherited: true, Done: func(err error) {
		if err != nil {
			s.o.Log.Warn().Str("component", "takeover").Err(err).Msg("failed to record that the ensemble has taken over; retrying")
		}
	}})
}
