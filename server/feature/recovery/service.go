package recovery

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"sync/atomic"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/recovery/recoverystep"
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
	env           *feature.Env
	secondLeaders atomic.Pointer[[]SecondLeader]
	ordered       atomic.Uint32 // the epoch of the stored order while it is being checked
	watch         watch
}

// newService creates the service and registers its handlers for calls from other members.
func newService(o Options) *Service {
	s := &Service{o: o}
	o.Members.Handle(stateCall, func(_ context.Context, _ *members.Request, answer io.Writer) error {
		return json.NewEncoder(answer).Encode(s.state())
	})
	members.HandleJSON(o.Members, orderCall, func(ctx context.Context, order persistence.RecoveryOrder) (bool, error) {
		_, err := s.run(ctx, recoverystep.Request{Order: &order})
		return true, err
	})
	if o.Fence != nil {
		o.Members.Handle(fenceCall, s.fenceSelf)
	}
	return s
}

// state returns this server's own state.
func (s *Service) state() State {
	own := StateOfRunning(s.o.Members.Self(), &s.o)
	own.Ordered = s.ordered.Load()
	return own
}

// StateOfRunning returns the state of a running server. Of the options, it requires only Board and TxnTime.
func StateOfRunning(id messages.ServerID, o *Options) State {
	now := o.Board.Status()
	a := State{
		ID: id, State: now.State.Role(), Leader: now.Leader, Members: now.Members.String(),
		Contacts: map[messages.ServerID]Contact{}, Mark: now.Recovery,
		Syncing: now.State != messages.Looking && now.Phase != zab.PhaseBroadcast,
	}
	kept, identity := o.kept()
	a.Ensemble, a.Line = identity.Roster.Ensemble, ownLine(a.ID, now.Members, o.Configured, kept.Configured, latest(kept.Former))
	if now.Excluded != nil {
		a.Excluded = now.Excluded.Kind
	}
	switch c := now.Candidacy; {
	case now.State != messages.Looking:
	case c == nil:
		a.State = Leaving
	default:
		a.SetCandidacy(c, !c.Abstains || (o.Store != nil && o.Store.MayVote()))
		a.LastMs = o.TxnTime(c.Last)
	}
	for _, m := range now.Members.Members {
		if c, ok := o.Board.Contact(m.ID); ok {
			a.Contacts[m.ID] = Contact{Up: c.Up, AtMs: c.AtMs}
		}
	}
	return a
}

// kept returns the memberships and identity recorded in the data directory. It ignores an unreadable file, which the quorum peer
// reports.
func (o *Options) kept() (m persistence.Memberships, id persistence.Identity) {
	if o.Store != nil {
		m, _, _ = o.Store.Membership()
		id = o.Store.Identity()
	}
	return m, id
}

// addresses returns every member address known to this server or listed in order, which may be nil.
func (s *Service) addresses(order *persistence.RecoveryOrder) []Address {
	now := s.o.Board.Status()
	kept, identity := s.o.kept()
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

func (s *Service) report(ctx context.Context, loss string) Report {
	addresses := s.addresses(nil)
	states := s.survey(ctx, addresses)
	r, _ := DecideAccepting(states, s.o.Now(), loss)
	r.Addresses, r.SecondLeaders = addresses, secondLeaders(s.o.Board.Status(), states[1:], s.o.Now())
	if r.Possible {
		r.Agreed = r.Fingerprint()
	}
	return r
}

// ErrChanged indicates that the ensemble no longer matches the report that the operator confirmed.
var ErrChanged = errors.New("the surviving servers or their data have changed since the report: check again")

// ErrImpossible indicates that the ensemble cannot be recovered or does not need to be.
var ErrImpossible = errors.New("nothing was changed")
