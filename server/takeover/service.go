package takeover

import (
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
	"github.com/troupekeeper/troupe/server/admin/command"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/internal/periodic"
	"github.com/troupekeeper/troupe/server/members"
)

// Names of the calls between members.
const (
	callState = "takeover.state"
	callEnded = "takeover.ended"
	callOrder = "takeover.order"
)

const (
	// askPatience is how long members may take to tell their state. Clients wait while an operator's command asks again and again.
	askPatience = time.Second
	// orderPatience is how long a member may take to end its following, which writes a mark to its disk.
	orderPatience = 5 * time.Second
	// lookEvery is the time between two looks of a member that follows ZooKeeper at whether the others still do.
	lookEvery = 3 * time.Second
	// endedFor is how long a member that still hears of ZooKeeper's leader believes that its history has ended.
	endedFor = 30 * time.Second
)

// Options are what a Service knows its own server by.
type Options struct {
	Members *members.Calls
	// Membership are those of this server's own ensemble.
	Membership func() messages.Membership
	Status     func() cluster.Status
	Client     func() string // host:port at which this server listens for clients
	// TakeOver ends this server's following; nil: it isn't configured to follow anybody.
	TakeOver func(zookeeper.TakeOver)
	// Inherit records on a server that was never configured to follow that its ensemble has taken over; nil: it is not recorded.
	Inherit func(zookeeper.TakeOver)
	// Write makes a write as a client of this server, to see that the ensemble serves.
	Write   func(ctx context.Context) error
	Session config.Session
	// SyncLimit is that of the ensemble, in ticks.
	SyncLimit int
	Log       zerolog.Logger
	// Runtime runs the watcher and provides the clock; nil: the service creates a runtime of its own.
	Runtime *engine.Runtime
}

// OptionsOf are those of a running server; false if it runs alone.
func OptionsOf(env *command.Environment) (Options, bool) {
	o := Options{
		Members: env.Members, Runtime: env.Runtime,
		Membership: func() messages.Membership {
			if now := env.Board.Status(); len(now.Members.Members) > 0 {
				return now.Members // of a server that runs alone, too
			}
			return env.Config.Ensemble.Membership
		},
		Status: func() cluster.Status { return env.Board.Status() },
		Client: env.ClientAddress,
		Write: func(ctx context.Context) error {
			c, err := env.Connect(ctx, "127.0.0.1", []messages.Identity{{Scheme: messages.SchemeSuper}}) // a session is a write
			if err != nil {
				return err
			}
			return errors.Join(c.Sync(ctx, "/"), c.Close())
		},
		Session: env.Config.Session, SyncLimit: env.Config.Ensemble.SyncLimit, Log: env.Runtime.Log,
	}
	if len(env.Config.Follow.Servers) > 0 {
		o.TakeOver = env.TakeOver
	} else {
		o.Inherit = env.TakeOver
	}
	return o, env.Board != nil
}

// Service answers for one member, and asks the others. Any goroutine may use it.
type Service struct {
	o         Options
	stopLoops func() // of the service's own runtime; nil: it has none
	watcher   *periodic.Task
	inquired  uint32 // the last epoch in which the watcher learned that no member has taken over

	mu      sync.Mutex
	ended   messages.Zxid // where ZooKeeper's history ends, as an operator's command has seen; 0: none has
	endedAt time.Time
}

// Start makes the service, which answers the other members until Close.
func Start(o Options) *Service {
	s := &Service{o: o}
	if o.Runtime == nil {
		world := engine.World{Clock: engine.RealClock(), Log: o.Log}
		world.Dispatchers, s.stopLoops = engine.NewLoops(0)
		s.o.Runtime = engine.NewRuntime(world)
	}
	o.Members.Handle(callState, func(_ context.Context, _ *members.Request, answer io.Writer) error {
		return json.NewEncoder(answer).Encode(s.state())
	})
	o.Members.Handle(callEnded, func(_ context.Context, r *members.Request, answer io.Writer) error {
		var at Zxid
		if err := r.Read(&at); err != nil {
			return err
		}
		if err := s.noteEnd(messages.Zxid(at)); err != nil {
			return err
		}
		return json.NewEncoder(answer).Encode(true)
	})
	o.Members.Handle(callOrder, func(ctx context.Context, r *members.Request, answer io.Writer) error {
		var order order
		if err := r.Read(&order); err != nil {
			return err
		}
		if err := s.carryOut(ctx, order); err != nil {
			return err
		}
		return json.NewEncoder(answer).Encode(true)
	})
	watch := s.joinOthers
	if o.TakeOver == nil {
		watch = s.inherit
	}
	s.watcher = periodic.Start(s.o.Runtime, periodic.Options{Name: "takeover-watcher", Interval: lookEvery, Run: watch})
	return s
}

// Close ends the service, if there is one.
func (s *Service) Close() {
	if s == nil {
		return
	}
	s.watcher.Stop()
	if s.stopLoops != nil {
		s.stopLoops()
	}
}

// order tells a member to take over.
type order struct {
	To   messages.ServerID `json:"to"`
	Zxid Zxid              `json:"zxid"`
}

// stateName is the word that a server's status has for its state.
func stateName(s messages.ServerState) string {
	switch s {
	case messages.Leading:
		return "leader"
	case messages.Following:
		return "follower"
	case messages.Observing:
		return "observer"
	}
	return "looking"
}

// state is what this server tells of itself.
func (s *Service) state() State {
	now := s.o.Status()
	a := State{
		ID: now.ID, Client: s.o.Client(), State: stateName(now.State), Epoch: now.Epoch,
		Following: FollowingOf(now.Following), Ended: Zxid(s.end(now.Following)),
		TickMs: s.o.Session.Tick.Milliseconds(), SyncLimit: int64(s.o.SyncLimit),
		MinSessionMs: s.o.Session.MinTimeout.Milliseconds(), MaxSessionMs: s.o.Session.MaxTimeout.Milliseconds(),
	}
	if now.Phase == zab.PhaseBroadcast && (a.Following == nil || a.TakenOver()) {
		a.Leader = now.Leader
	}
	return a
}

// noteEnd keeps in mind that ZooKeeper's history ends at a zxid; 0: it goes on.
func (s *Service) noteEnd(at messages.Zxid) error {
	f := s.o.Status().Following
	if at != 0 && (f == nil || f.Phase == zookeeper.PhaseStopped || f.Zxid != at) {
		return fmt.Errorf("this server doesn't have ZooKeeper's data as of %v", at)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ended, s.endedAt = at, s.now()
	return nil
}

func (s *Service) now() time.Time { return time.UnixMilli(s.o.Runtime.Clock.WallMs()) }

// end is where ZooKeeper's history ends, as far as that still holds: not once more transactions have come, or its leader has lived on.
func (s *Service) end(f *zookeeper.Status) messages.Zxid {
	s.mu.Lock()
	defer s.mu.Unlock()
	expired := s.now().Sub(s.endedAt) > endedFor
	if s.ended != 0 && (f == nil || f.Zxid != s.ended || f.Phase == zookeeper.PhaseFollowing && expired) {
		s.ended = 0
	}
	return s.ended
}

// ErrFollows tells that ZooKeeper hasn't ended.
var ErrFollows = errors.New("ZooKeeper still has a leader")

// carryOut ends the following of this server.
func (s *Service) carryOut(ctx context.Context, order order) error {
	f := s.o.Status().Following
	switch {
	case s.o.TakeOver == nil:
		return errors.New("it isn't configured to follow a ZooKeeper")
	case f != nil && f.Phase == zookeeper.PhaseTakenOver:
		return nil
	case f != nil && f.Phase == zookeeper.PhaseFollowing && order.To != 0:
		return fmt.Errorf("%w, at %s", ErrFollows, f.Leader)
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

// joinOthers ends the following of this server if the others lead an ensemble of their own.
func (s *Service) joinOthers(ctx context.Context) {
	f := s.o.Status().Following
	if f == nil || f.Phase == zookeeper.PhaseTakenOver || f.Phase == zookeeper.PhaseStopped {
		return // one that has stopped may have other data under the same zxids
	}
	r := s.Report(ctx)
	if r.Leader() == 0 {
		return
	}
	s.o.Log.Warn().Str("component", "takeover").Msg("the other members have taken over from ZooKeeper without this one: it joins them")
	ctx, cancel := context.WithTimeout(ctx, orderPatience)
	defer cancel()
	at, _ := r.Ended()
	_ = s.carryOut(ctx, order{Zxid: at}) // the next look tells whether it has
}

// inherit records on a member that joined later that its ensemble has taken over. Without that record it would take a member that was down
// during the takeover, and still follows, for a sign of mixed configurations, and stop serving. It queries the members once per epoch,
// and in every round while it is stopped.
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
			s.o.Log.Warn().Str("component", "takeover").Err(err).Msg("recording that the ensemble has taken over failed; it will be retried")
		}
	}})
}
