package recovery

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/server/members"
)

// Names of the calls between members.
const (
	stateCall = "recovery.state"
	orderCall = "recovery.order"
)

// askPatience is how long the servers may take to answer; who doesn't is lost.
const askPatience = 3 * time.Second

// Options are what a Service knows its own server by.
type Options struct {
	Members *members.Calls
	Board   *cluster.StatusBoard
	// TxnTime is when a transaction was made, in milliseconds since 1970; 0: it is not in the log any more.
	TxnTime func(messages.Zxid) int64
	Peer    func(cluster.Recover) // sends it to this server's quorum peer
	Now     func() int64          // milliseconds since 1970
}

// Service answers for one server of an ensemble, and asks the others.
type Service struct {
	o             Options
	secondLeaders atomic.Pointer[[]SecondLeader]
}

// New makes the service and lets it answer the other members.
func New(o Options) *Service {
	s := &Service{o: o}
	o.Members.Handle(stateCall, func(_ context.Context, _ *members.Request, answer io.Writer) error {
		return json.NewEncoder(answer).Encode(s.state())
	})
	o.Members.Handle(orderCall, func(ctx context.Context, r *members.Request, answer io.Writer) error {
		var order persistence.RecoveryOrder
		if err := r.Read(&order); err != nil {
			return err
		}
		if err := s.carryOut(ctx, &order); err != nil {
			return err
		}
		return json.NewEncoder(answer).Encode(true)
	})
	return s
}

// orderPause is the time between two attempts to give an order to a server that is between two searches for a leader.
const orderPause = 50 * time.Millisecond

// carryOut lets the ensemble go on with this server's data.
func (s *Service) carryOut(ctx context.Context, order *persistence.RecoveryOrder) error {
	again := time.NewTicker(orderPause)
	defer again.Stop()
	for {
		answer := make(chan error, 1)
		s.o.Peer(cluster.Recover{Order: order, Answer: func(err error) { answer <- err }})
		var err error
		select {
		case err = <-answer:
		case <-ctx.Done():
			return ctx.Err()
		}
		if !errors.Is(err, cluster.ErrNotLooking) {
			return err
		}
		select {
		case <-again.C:
		case <-ctx.Done():
			return err
		}
	}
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
	return Looking
}

// state is what this server tells of itself.
func (s *Service) state() State {
	now := s.o.Board.Status()
	a := State{
		ID: s.o.Members.Self(), State: stateName(now.State), Leader: now.Leader, Members: now.Members.String(),
		Contacts: map[messages.ServerID]Contact{},
	}
	switch c := now.Candidacy; {
	case now.State != messages.Looking:
	case c == nil:
		a.State = Leaving
	default:
		a.Accepted, a.Current, a.Last, a.Abstains, a.LastMs = c.Accepted, c.Current, c.Last, c.Abstains, s.o.TxnTime(c.Last)
		if c.Proposed.Version != 0 {
			a.Proposed = c.Proposed.String()
		}
	}
	for _, m := range now.Members.Members {
		if c, ok := s.o.Board.Contact(m.ID); ok {
			a.Contacts[m.ID] = Contact(c)
		}
	}
	return a
}

// Report asks all members and compares what they say.
func (s *Service) Report(ctx context.Context) Report {
	r, _ := s.decide(ctx)
	return r
}

func (s *Service) decide(ctx context.Context) (Report, *persistence.RecoveryOrder) {
	ctx, cancel := context.WithTimeout(ctx, askPatience)
	defer cancel()
	var states []State
	for _, a := range members.AskAll[State](ctx, s.o.Members, stateCall, nil) {
		a.Value.ID, a.Value.answerErr = a.ID, a.Err
		a.Value.earlier = errors.Is(a.Err, members.ErrEarlierRelease)
		states = append(states, a.Value)
	}
	return Decide(states, s.o.Now())
}

// ErrChanged tells that the ensemble is not any more what a person has agreed to.
var ErrChanged = errors.New("the servers that are left, or what they know, have changed meanwhile: look again")

// ErrImpossible tells that the ensemble can't be recovered, or needn't be.
var ErrImpossible = errors.New("nothing was changed")

// Recover lets the ensemble go on with the survivors. agreed is the fingerprint of the report that a person has seen.
func (s *Service) Recover(ctx context.Context, agreed string) (Report, error) {
	r, order := s.decide(ctx)
	switch {
	case order == nil:
		return r, fmt.Errorf("%w: %s", ErrImpossible, r.Obstacle)
	case r.Fingerprint() != agreed:
		return r, ErrChanged
	}
	_, err := members.Ask[bool](ctx, s.o.Members, r.DataOf, orderCall, order)
	return r, err
}

// Fingerprint names what a person agrees to: whose data count, up to where, and who stays.
func (r *Report) Fingerprint() string {
	text := fmt.Sprintf("%d", r.DataOf)
	for _, s := range r.Servers {
		if s.Stays {
			text += fmt.Sprintf("-%d:%s", s.ID, s.LastZxid)
		}
	}
	return text
}
