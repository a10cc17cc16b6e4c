package takeover

import (
	"context"
	"fmt"
	"net"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/members"
)

// Report queries the state of all members.
func (s *Service) Report(ctx context.Context) *Report {
	ctx, cancel := context.WithTimeout(ctx, stateTimeout)
	defer cancel()
	m := s.o.Membership()
	r := &Report{Membership: m.String(), Members: []Member{}}
	for _, a := range members.AskAll[*State](ctx, s.o.Members, callState, nil) {
		if a.ID == 0 && a.Value != nil { // a standalone server is the only member of its ensemble
			a.ID = a.Value.ID
		}
		line, _ := m.Member(a.ID)
		one := Member{ID: a.ID, Votes: line.Role == messages.Participant, Client: line.AnyClient(), State: a.Value}
		if a.Err != nil {
			one.State, one.Problem = nil, a.Err.Error()
		} else if one.Client == "" {
			one.Client = clientOf(a.Value, line)
		}
		r.Members = append(r.Members, one)
	}
	return r
}

// clientOf returns the client address of a member whose server.N line has none. The address that the member reports may be a wildcard
// address.
func clientOf(s *State, line messages.Member) string {
	host, port, err := net.SplitHostPort(s.Client)
	if ip := net.ParseIP(host); err == nil && len(line.Addresses) > 0 && (host == "" || ip != nil && ip.IsUnspecified()) {
		return net.JoinHostPort(line.Addresses[0].Host, port)
	}
	return s.Client
}

// NoteEnd makes the members record ZooKeeper's last zxid before ZooKeeper is shut down, so that an interrupted takeover can be resumed.
// If `at` is 0, NoteEnd clears the record; use this when ZooKeeper is going to resume service. Otherwise it fails unless a quorum of the
// members has reached that zxid.
func (s *Service) NoteEnd(ctx context.Context, at Zxid) (*Report, error) {
	asked, cancel := context.WithTimeout(ctx, stateTimeout)
	answers := members.AskAll[bool](asked, s.o.Members, callEnded, at)
	cancel()
	r := s.Report(ctx)
	if at == 0 || r.Quorum(func(m *Member) bool { return m.State.Ended == at }) {
		return r, nil
	}
	return r, fmt.Errorf("no quorum of the members has all of ZooKeeper's transactions up to %v%s", at, reasons(answers))
}

// reasons lists the errors of the members that refused.
func reasons(answers []members.Answer[bool]) (text string) {
	for _, a := range answers {
		if a.Err != nil {
			text += fmt.Sprintf("; server %d: %v", a.ID, a.Err)
		}
	}
	return text
}

// leaderPollInterval is the time between checks for the new leader.
const leaderPollInterval = 20 * time.Millisecond

// TakeOver orders every member that has reached the given zxid (ZooKeeper's last) to stop following ZooKeeper. It returns once the
// ensemble has committed a write. It is safe to repeat, because a takeover is permanent.
func (s *Service) TakeOver(ctx context.Context, at Zxid) (*Report, error) {
	r := s.Report(ctx)
	if r.Leader() == 0 {
		if err := s.order(ctx, r, at); err != nil {
			return r, err
		}
	}
	if err := s.o.Write(ctx); err != nil {
		return s.Report(ctx), fmt.Errorf("the members have taken over but do not serve writes yet: %w", err)
	}
	retry := time.NewTicker(leaderPollInterval)
	defer retry.Stop()
	for { // the members may need a moment to report their leader
		if r = s.Report(ctx); r.Leader() != 0 {
			return r, nil
		}
		select {
		case <-retry.C:
		case <-ctx.Done():
			return r, ctx.Err()
		}
	}
}

// order sends the takeover order to all members.
func (s *Service) order(ctx context.Context, r *Report, at Zxid) error {
	if f := r.Followed(); f != nil {
		return fmt.Errorf("%w at %s: it must be shut down before another ensemble takes over its clients", ErrFollows, f.Leader)
	}
	if !r.Quorum(func(m *Member) bool { return m.At(at) }) {
		return fmt.Errorf("no quorum of the members has ZooKeeper's history up to exactly %v", at)
	}
	if m := r.Beyond(at); m != nil {
		return fmt.Errorf("server %d has ZooKeeper's history up to %v, so the transactions after %v would be lost: start ZooKeeper again until "+
			"all members have them", m.ID, m.State.Following.Zxid, at)
	}
	ctx, cancel := context.WithTimeout(ctx, orderTimeout)
	defer cancel()
	answers := members.AskAll[bool](ctx, s.o.Members, callOrder, order{To: r.Successor(at), Zxid: at})
	rule, err := r.Rule()
	if err != nil {
		return err
	}
	if !rule.Quorum(func(id messages.ServerID) bool {
		for _, a := range answers {
			if a.ID == id || a.ID == 0 {
				return a.Err == nil
			}
		}
		return false
	}) {
		return fmt.Errorf("not enough members have taken over%s", reasons(answers))
	}
	return nil
}
