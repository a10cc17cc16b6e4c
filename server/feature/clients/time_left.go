package clients

import (
	"context"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/members"
)

// notTracked is the remaining time reported for a session that the server does not track.
const notTracked = -1

// addTimeLeft sets the time until expiry of each session that the leader reports on.
func (s *Service) addTimeLeft(ctx context.Context, list []Client) {
	var ids []ID
	for i := range list {
		if list[i].Session != 0 {
			ids = append(ids, list[i].Session)
		}
	}
	leader, ok := s.leader()
	if len(ids) == 0 || !ok {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	left, err := members.Ask[[]int64](ctx, s.env.Members, leader, callLeft, ids)
	if err != nil || len(left) != len(ids) {
		return // a nil LeftMs means that the time is unknown
	}
	for i, n := 0, 0; i < len(list); i++ {
		if list[i].Session == 0 {
			continue
		}
		if ms := left[n]; ms != notTracked {
			// The leader rounds each deadline up to the next tick, but the client can rely only on its timeout.
			if timeout := list[i].TimeoutMs; timeout > 0 {
				ms = min(ms, timeout)
			}
			list[i].LeftMs = &ms
		}
		n++
	}
}

// ownLeft returns the milliseconds until each session expires, or notTracked for sessions that this server does not track.
func (s *Service) ownLeft(ctx context.Context, ids []ID) ([]int64, error) {
	v := s.env.View()
	if v == nil {
		return nil, ErrNotServing
	}
	report, err := ask[*messages.SessionReport](ctx, s, v.Sessions, &messages.SessionQuery{})
	if err != nil {
		return nil, err
	}
	wanted := make(map[messages.SessionID]int, len(ids))
	left := make([]int64, len(ids))
	for i, id := range ids {
		wanted[messages.SessionID(id)], left[i] = i, notTracked
	}
	now := engine.MonoMs(s.env.Runtime.Clock)
	for _, b := range report.Buckets {
		for _, id := range b.Sessions {
			if i, ok := wanted[id]; ok && b.Deadline != 0 {
				left[i] = max(b.Deadline-now, 0)
			}
		}
	}
	return left, nil
}
