package recovery

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature/recovery/recoverystep"
)

// WatchInterval is the time between calls to Watch.
const WatchInterval = time.Second

const (
	// probeRounds is the number of calls to Watch between probes of the abandoned addresses.
	probeRounds = 3
	// alarmRepeatMs is the time between log messages about the same second leader.
	alarmRepeatMs = 60_000
)

// watch holds the state that only Watch uses.
type watch struct {
	orderDone bool                 // there is no stored order, or it has been run or withdrawn
	machine   recoverystep.Machine // of the stored order
	delayed   string               // the last logged reason for delaying the order
	rounds    int
	alarmedMs int64
}

// Watch performs one round of background work. It checks and runs an order that was stored while the server was stopped, and probes the
// addresses that a recovery abandoned. Calls must not overlap.
func (s *Service) Watch(ctx context.Context) {
	if !s.watch.orderDone && s.o.Store != nil {
		s.watch.orderDone = s.checkStoredOrder(ctx)
	}
	if s.watch.rounds%probeRounds == 0 {
		s.probeGivenUp(ctx)
	}
	s.watch.rounds++
}

// checkStoredOrder runs the stored recovery order if the majority is still lost. Otherwise it withdraws the order, so that the order
// cannot run during some later outage. It reports whether the order has been dealt with.
func (s *Service) checkStoredOrder(ctx context.Context) (done bool) {
	order, err := s.o.Store.StoredRecovery()
	if order == nil || err != nil { // the quorum peer refuses to start with an unreadable order
		s.ordered.Store(0)
		return err == nil
	}
	if now := s.o.Board.Status(); now.Looking == 0 { // the data is still being loaded
		return false
	}
	s.ordered.Store(order.Mark.Epoch)
	m := &s.watch.machine
	m.Request = recoverystep.Request{Order: order, Stored: true}
	s.check(ctx, m)
	limited, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	s.perform(limited, m)
	switch m.Step {
	case recoverystep.Delayed:
		if m.Err != nil && ctx.Err() == nil && m.Err.Error() != s.watch.delayed {
			s.watch.delayed = m.Err.Error()
			s.o.Log.Warn().AnErr("reason", m.Err).Msg("delaying the recovery order stored by troupe recover")
		}
		return false
	case recoverystep.Failed:
		s.o.Log.Error().AnErr("reason", m.Err).Msg("withdrawing the recovery order stored by troupe recover; this server's data is unchanged")
		if err := s.o.Store.WithdrawRecovery(order); err != nil {
			s.o.Log.Error().Err(err).Msg("failed to remove the recovery order: stop this server and run troupe recover --withdraw")
		}
	}
	s.ordered.Store(0)
	return true
}

// probeGivenUp queries the addresses that a recovery abandoned, and raises an alarm if one of them is serving under another leader.
func (s *Service) probeGivenUp(ctx context.Context) {
	now := s.o.Board.Status()
	if now.Recovery == nil {
		s.secondLeaders.Store(nil)
		return
	}
	b := AddressBook{ClientPort: s.o.ClientPort}
	b.addMembers(now.Members, false)
	b.addLines(givenUpBy(now.Recovery), true)
	addresses := slices.DeleteFunc(b.Addresses, func(a Address) bool { return !a.Former })
	states := queryAll(ctx, s.o.Members, AdminPorts{}, addresses)
	if ctx.Err() == nil {
		s.raiseAlarm(secondLeaders(s.o.Board.Status(), states, s.o.Now()))
	}
}

func (s *Service) raiseAlarm(found []SecondLeader) {
	before, now := s.SecondLeaders(), s.o.Now()
	repeat := now-s.watch.alarmedMs >= alarmRepeatMs
	for i, x := range found {
		known := slices.IndexFunc(before, func(y SecondLeader) bool { return y.Server == x.Server })
		if known >= 0 {
			found[i].SinceMs = before[known].SinceMs
		}
		if known < 0 || repeat {
			s.watch.alarmedMs = now
			s.o.Log.Error().Uint8("server", uint8(x.Server)).Str("address", x.Address).Msg("split brain: a server that troupe recover removed is " +
				"serving clients under a second leader; stop it, and keep its data if you need its writes")
		}
	}
	if len(found) == 0 && len(before) > 0 {
		s.o.Log.Info().Msg("the second leader is no longer responding")
	}
	s.secondLeaders.Store(&found)
}

// secondLeaders returns the servers at former addresses that are serving outside the recovered ensemble. The own argument is this
// server's status.
func secondLeaders(own cluster.Status, states []State, nowMs int64) (found []SecondLeader) {
	for i := range states {
		s := &states[i]
		listed := slices.ContainsFunc(found, func(x SecondLeader) bool { return x.Server == s.ID })
		if own.Recovery != nil && s.at.Former && s.hasLeader() && !s.Syncing && !listed && servesElsewhere(own, s) {
			found = append(found, SecondLeader{Server: s.at.ID, Address: s.answeredAt(), SinceMs: nowMs})
		}
	}
	slices.SortFunc(found, func(a, b SecondLeader) int { return cmp.Compare(a.Server, b.Server) })
	return found
}

// epochSlack is how many epochs another member of this ensemble may be ahead of this server's status without counting as a second
// leader. It allows for elections since the status was read.
const epochSlack = 4

// servesElsewhere reports whether a server's leader differs from this ensemble's leader.
func servesElsewhere(own cluster.Status, s *State) bool {
	if s.partial { // only the epoch of its last transaction is known
		epoch, established := s.Last.Epoch(), own.State != messages.Looking && own.Phase == zab.PhaseBroadcast
		return epoch < own.Recovery.Epoch || established && epoch > own.Epoch+epochSlack
	}
	theirs, err := messages.ParseMembership(s.Members)
	if err != nil {
		return true
	}
	if s.Ensemble != 0 && own.Ensemble != 0 && s.Ensemble != own.Ensemble {
		// The address may have been reassigned to an unrelated ensemble. The other ensemble is a conflict only if its membership includes one
		// of this ensemble's servers.
		return sharesServer(own.Members, theirs)
	}
	if s.Mark != nil {
		return s.Mark.Epoch != own.Recovery.Epoch
	}
	return theirs.Version.Epoch() < own.Recovery.Epoch || !sharesServer(own.Members, theirs) // it has no recovery in its history
}

func sharesServer(a, b messages.Membership) bool {
	return slices.ContainsFunc(a.Members, func(m messages.Member) bool {
		other, _ := b.Member(m.ID)
		return slices.ContainsFunc(m.Addresses, func(at messages.MemberAddress) bool { return slices.Contains(other.Addresses, at) })
	})
}

// SecondLeader is a server that a recovery abandoned but that is serving clients outside this ensemble, as a leader or as a follower of
// another leader.
type SecondLeader struct {
	Server  messages.ServerID `json:"server"`
	Address string            `json:"address"`  // host:port at which it responded
	SinceMs int64             `json:"since_ms"` // when it was first detected, in Unix milliseconds
}

// SecondLeaders returns the result of this server's last probe of the addresses that a recovery abandoned, ordered by server id. Any
// entry means that the ensemble is split. It does not block. The caller must not modify the result.
func (s *Service) SecondLeaders() []SecondLeader {
	if found := s.secondLeaders.Load(); found != nil {
		return *found
	}
	return nil
}
