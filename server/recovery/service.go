package recovery

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/server/members"
)

// Names of the calls between members.
const (
	stateCall = "recovery.state"
	orderCall = "recovery.order"
	fenceCall = "recovery.fence"
)

// Options connect a Service to its server.
type Options struct {
	Members *members.Calls
	Board   *cluster.StatusBoard
	// TxnTime returns the time of a transaction in Unix milliseconds, or 0 if it is no longer in the log.
	TxnTime func(messages.Zxid) int64
	Peer    func(cluster.Recover) // sends the message to this server's quorum peer
	Fence   func(cluster.Fence)   // likewise
	Now     func() int64          // Unix milliseconds

	Store      *persistence.Store  // if nil, there are no stored orders and no former addresses
	Configured messages.Membership // the members listed in the configuration
	ClientPort int                 // this server's port, assumed for members whose line has none; 0 if unknown
	Admin      AdminPorts          // how to reach the admin ports of other members
	Log        zerolog.Logger
}

// Service reports one server's state to the other members and queries theirs.
type Service struct {
	o             Options
	secondLeaders atomic.Pointer[[]SecondLeader]
	ordered       atomic.Uint32 // the epoch of the stored order while it is being checked
	watch         watch
}

// New creates the service and registers its handlers for calls from other members.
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
		// This server may be able to reach members that the caller cannot.
		states := s.survey(ctx, s.addresses(&order))
		if obstacle, _ := Recheck(&order, states); obstacle != "" {
			return fmt.Errorf("%w: %s", ErrImpossible, obstacle)
		}
		if err := s.execute(ctx, &order, states); err != nil {
			return err
		}
		return json.NewEncoder(answer).Encode(true)
	})
	if o.Fence != nil {
		o.Members.Handle(fenceCall, s.fenceSelf)
	}
	return s
}

// orderRetryInterval is the time between attempts to deliver an order to a server that is between two elections.
const orderRetryInterval = 50 * time.Millisecond

// awaitPeer sends a request to the quorum peer and returns its answer.
func awaitPeer(ctx context.Context, send func(answer func(error))) error {
	result := make(chan error, 1)
	send(func(err error) { result <- err })
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// execute makes the ensemble continue with this server's data. The states are those against which the order has been checked.
func (s *Service) execute(ctx context.Context, order *persistence.RecoveryOrder, states []State) error {
	if err := s.fenceOthers(ctx, s.o.Members.Self(), states); err != nil {
		return err
	}
	retry := time.NewTicker(orderRetryInterval)
	defer retry.Stop()
	for {
		err := awaitPeer(ctx, func(answer func(error)) { s.o.Peer(cluster.Recover{Order: order, Answer: answer}) })
		if !errors.Is(err, cluster.ErrNotLooking) {
			return err
		}
		select {
		case <-retry.C:
		case <-ctx.Done():
			return err
		}
	}
}

// stateName returns the name of a server state as used in reports.
func stateName(s messages.ServerState) string {
	switch s {
	case messages.Leading:
		return leader
	case messages.Following:
		return follower
	case messages.Observing:
		return observer
	}
	return Looking
}

// state returns this server's own state.
func (s *Service) state() State {
	now := s.o.Board.Status()
	a := State{
		ID: s.o.Members.Self(), State: stateName(now.State), Leader: now.Leader, Members: now.Members.String(),
		Contacts: map[messages.ServerID]Contact{}, Mark: now.Recovery, Ordered: s.ordered.Load(),
		Syncing: now.State != messages.Looking && now.Phase != zab.PhaseBroadcast,
	}
	kept, identity := s.kept()
	a.Ensemble, a.Line = identity.Roster.Ensemble, ownLine(a.ID, now.Members, s.o.Configured, kept.Configured, latest(kept.Former))
	if now.Excluded != nil {
		a.Excluded = now.Excluded.Kind
	}
	switch c := now.Candidacy; {
	case now.State != messages.Looking:
	case c == nil:
		a.State = Leaving
	default:
		a.SetCandidacy(c, !c.Abstains || (s.o.Store != nil && s.o.Store.MayVote()))
		a.LastMs = s.o.TxnTime(c.Last)
	}
	for _, m := range now.Members.Members {
		if c, ok := s.o.Board.Contact(m.ID); ok {
			a.Contacts[m.ID] = Contact{Up: c.Up, AtMs: c.AtMs}
		}
	}
	return a
}

// kept returns the memberships and identity recorded in the data directory. It ignores an unreadable file, which the quorum peer
// reports.
func (s *Service) kept() (m persistence.Memberships, id persistence.Identity) {
	if s.o.Store != nil {
		m, _, _ = s.o.Store.Membership()
		id = s.o.Store.Identity()
	}
	return m, id
}

// addresses returns every member address known to this server or listed in order, which may be nil.
func (s *Service) addresses(order *persistence.RecoveryOrder) []Address {
	now := s.o.Board.Status()
	kept, identity := s.kept()
	b := AddressBook{ClientPort: s.o.ClientPort}
	b.addMembers(now.Members, false)
	if now.Candidacy != nil {
		b.addMembers(now.Candidacy.Proposed, false)
	}
	if order != nil {
		b.addLines(order.Mark.Lost, false)
	}
	b.addMembers(s.o.Configured, true)
	b.addFormer(kept, identity, now.Recovery)
	if order != nil {
		b.addLines(order.Mark.GivenUp, true)
		b.AddClients(order.Clients)
	}
	return b.Addresses
}

// survey returns this server's state, followed by the states found at the addresses.
func (s *Service) survey(ctx context.Context, addresses []Address) []State {
	addresses = slices.DeleteFunc(slices.Clone(addresses), func(a Address) bool { return a.ID == s.o.Members.Self() && !a.Former })
	others := Survey(ctx, s.o.Members, s.o.Admin, addresses)
	own := s.state() // read last, because querying the others may take seconds
	own.Asked = true
	return append([]State{own}, others...)
}

// Report queries all current and former members and compares their states.
func (s *Service) Report(ctx context.Context) Report { return s.report(ctx, "") }

func (s *Service) report(ctx context.Context, loss string) Report {
	addresses := s.addresses(nil)
	states := s.survey(ctx, addresses)
	r, _ := DecideAccepting(states, s.o.Now(), loss)
	r.Addresses, r.SecondLeaders = addresses, secondLeaders(s.o.Board.Status(), states[1:], s.o.Now())
	return r
}

// ErrChanged indicates that the ensemble no longer matches the report that the operator confirmed.
var ErrChanged = errors.New("the surviving servers or their data have changed since the report: check again")

// ErrImpossible indicates that the ensemble cannot be recovered or does not need to be.
var ErrImpossible = errors.New("nothing was changed")

// Recover performs the recovery, so that the ensemble continues with the survivors. The agreed argument is the fingerprint of the
// report that the operator confirmed.
func (s *Service) Recover(ctx context.Context, agreed string) (Report, error) {
	return s.recoverAccepting(ctx, agreed, "")
}

func (s *Service) recoverAccepting(ctx context.Context, agreed, loss string) (Report, error) {
	states := s.survey(ctx, s.addresses(nil))
	r, order := DecideAccepting(states, s.o.Now(), loss)
	switch {
	case order == nil:
		return r, fmt.Errorf("%w: %s", ErrImpossible, r.Obstacle)
	case r.Fingerprint() != agreed:
		return r, ErrChanged
	}
	best := slices.IndexFunc(states, func(x State) bool { return x.ID == r.DataOf && x.reportsData() && x.Last == order.Mark.LastZxid })
	if best == 0 {
		return r, s.execute(ctx, order, states)
	}
	// The chosen server may not reach all members that this one has announced, or may run release 0.3, which fences none.
	if err := s.fenceOthers(ctx, r.DataOf, states); err != nil {
		return r, err
	}
	_, err := members.AskAt[bool](ctx, s.o.Members, states[best].at.Election, orderCall, order)
	return r, err
}

// Fingerprint identifies what the operator confirms: whose data is used, which servers stay, and their last zxids.
func (r *Report) Fingerprint() string {
	text := fmt.Sprintf("%d", r.DataOf)
	for _, s := range r.Servers {
		if s.Stays {
			text += fmt.Sprintf("-%d:%s", s.ID, s.LastZxid)
		}
	}
	return text
}
