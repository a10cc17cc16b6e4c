package probes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/members"
)

// Standing is the state of all members at one moment, as seen by the leader.
type Standing struct {
	Leader  messages.ServerID `json:"leader"` // 0 if standalone
	Members []Member          `json:"members"`
	// NoQuorum means that no quorum is in sync with the leader, which may therefore have been replaced.
	NoQuorum bool `json:"no_quorum,omitempty"`
}

// Member is the state of one member.
type Member struct {
	ID         messages.ServerID `json:"id"`
	Role       string            `json:"role"`             // participant or observer
	InStep     bool              `json:"in_step"`          // it responds and has all transactions committed before the check
	SafeToStop bool              `json:"safe_to_stop"`     // a quorum stays in sync without it
	Reason     string            `json:"reason,omitempty"` // why it is not safe to stop
}

// member returns the member with the given id, or nil.
func (s *Standing) member(id messages.ServerID) *Member {
	for i := range s.Members {
		if s.Members[i].ID == id {
			return &s.Members[i]
		}
	}
	return nil
}

// judge applies the ensemble's quorum rule to decide which members are safe to stop.
func judge(m messages.Membership, leader messages.ServerID, inSync map[messages.ServerID]bool) (*Standing, error) {
	rule, err := quorum.RuleOf(m)
	if err != nil {
		return nil, err
	}
	s := &Standing{Leader: leader, NoQuorum: !rule.Quorum(func(id messages.ServerID) bool { return inSync[id] })}
	for _, one := range m.Members {
		stays := func(id messages.ServerID) bool { return id != one.ID && inSync[id] }
		x := Member{ID: one.ID, Role: one.Role.String(), InStep: inSync[one.ID], SafeToStop: rule.Quorum(stays)}
		if !x.SafeToStop {
			x.Reason = reason(one.ID, rule, stays, inSync)
		}
		s.Members = append(s.Members, x)
	}
	return s, nil
}

// reason explains why a member is needed and lists the voters that are not in sync.
func reason(id messages.ServerID, rule quorum.Rule, stays func(messages.ServerID) bool, inSync map[messages.ServerID]bool) string {
	var left, missing []messages.ServerID
	for _, v := range rule.Voters() {
		switch {
		case stays(v):
			left = append(left, v)
		case v != id && !inSync[v]:
			missing = append(missing, v)
		}
	}
	text := fmt.Sprintf("writes would stop without server %d: ", id)
	if len(left) == 0 {
		text += "no other voter is in sync"
	} else {
		text += fmt.Sprintf("of %d voters, only %s would be in sync, which is not a quorum", len(rule.Voters()), servers(left))
	}
	if len(missing) > 0 {
		text += "; unreachable or lagging: " + servers(missing)
	}
	return text
}

// servers formats ids as "server 1" or "servers 1, 2".
func servers(ids []messages.ServerID) string {
	text := make([]string, len(ids))
	for i, id := range ids {
		text[i] = fmt.Sprint(id)
	}
	if len(ids) == 1 {
		return "server " + text[0]
	}
	return "servers " + strings.Join(text, ", ")
}

const (
	// syncTimeout is how long learners may take to reply to a heartbeat and acknowledge the committed transactions.
	syncTimeout = 2 * time.Second
	// confirmTimeout is the timeout for the second heartbeat, which goes to learners that have just replied.
	confirmTimeout = time.Second
	// syncPollInterval is how often the leader's published status of its learners is read. The leader refreshes that status slightly more
	// often, so a learner whose connection closed before the check is not mistaken for a responsive learner.
	syncPollInterval = 30 * time.Millisecond
)

var errNotLeading = errors.New("the server is not the leader")

// asLeader checks this leader's learners. A standalone server has none and is never safe to stop.
func (p *Prober) asLeader(ctx context.Context) (*Standing, error) {
	if _, member := p.env.Ensemble(); !member {
		return &Standing{Members: []Member{{
			Role: messages.Participant.String(), InStep: p.env.View() != nil, Reason: "standalone server: stopping it causes an outage",
		}}}, nil
	}
	// Only learners that reply to two consecutive heartbeats count as in sync. One heartbeat is not enough, for two reasons. A learner may
	// reply and then fail while the leader is still waiting for another learner. And a leader process that resumes after a suspension
	// first reads old replies, which look new.
	s, answered, err := p.heartbeat(ctx, syncTimeout, nil)
	if err == nil {
		s, answered, err = p.heartbeat(ctx, confirmTimeout, answered)
	}
	if err != nil {
		return nil, err
	}
	for _, l := range s.Learners { // a voter that does not log proposals cannot be part of a quorum
		if m, _ := s.Members.Member(l.ID); m.Role == messages.Participant && (l.DiskFull || l.Observer) {
			answered[l.ID] = false
		}
	}
	return judge(s.Members, s.ID, answered)
}

// heartbeat sends a new heartbeat and waits until all connected learners have replied or the timeout has passed. It returns the members
// that are in sync. If the among argument is not nil, only the learners in it are considered.
func (p *Prober) heartbeat(ctx context.Context, timeout time.Duration, among map[messages.ServerID]bool,
) (s cluster.Status, inSync map[messages.ServerID]bool, err error) {
	asked := p.env.Runtime.Clock.MonoUs() / 1000 * 1000 // the leader's timestamps have millisecond resolution
	first, v := p.env.Board.Status(), p.env.View()
	if v == nil || !leads(first) {
		return s, nil, errNotLeading
	}
	committed := v.LastZxid()
	// A sync request makes the leader send a heartbeat immediately. The reply to the sync itself is ignored.
	p.env.Runtime.System.Root.Send(v.Leader, &messages.SyncRequests{Items: []messages.SyncRequest{{}}})
	deadline := time.NewTimer(timeout)
	defer deadline.Stop()
	poll := time.NewTicker(syncPollInterval)
	defer poll.Stop()
	for over := false; ; {
		select {
		case <-poll.C:
		case <-deadline.C:
			over = true
		case <-ctx.Done():
			return s, nil, ctx.Err()
		}
		s = p.env.Board.Status()
		if !leads(s) || s.Epoch != first.Epoch {
			return s, nil, errNotLeading
		}
		if among != nil {
			s.Learners = slices.DeleteFunc(slices.Clone(s.Learners), func(l zab.LearnerStatus) bool { return !among[l.ID] })
		}
		if inSync, all := followersInSync(s, asked, committed); all || over {
			return s, inSync, nil
		}
	}
}

func leads(s cluster.Status) bool {
	return s.State == messages.Leading && s.Phase == zab.PhaseBroadcast
}

// followersInSync returns the members that are in sync: the leader, and each learner that has replied since the check started and has
// all transactions committed before the check. The second result reports whether every connected learner is in sync.
func followersInSync(s cluster.Status, asked int64, committed messages.Zxid) (inSync map[messages.ServerID]bool, all bool) {
	inSync, all = map[messages.ServerID]bool{s.ID: true}, true
	for _, l := range s.Learners {
		inSync[l.ID] = l.Synced && l.HeardUs >= asked && (l.Observer || l.Acked >= committed)
		all = all && inSync[l.ID]
	}
	return inSync, all
}

// Standing finds the leader and asks it for the state of all members.
func (p *Prober) Standing() (*Standing, error) {
	found := p.standing.get(func() standingResult {
		ctx, cancel := context.WithTimeout(context.Background(), leaderTimeout)
		defer cancel()
		for begun := time.Now(); ; {
			s, err := p.findStanding(ctx)
			if err == nil || errors.As(err, &permanentError{}) || time.Since(begun) > settleTimeout || ctx.Err() != nil {
				return standingResult{s, err}
			}
			<-time.After(settleBackoff)
		}
	})
	return found.s, found.err
}

// permanentError is an error that a prompt retry cannot fix. Other errors usually clear shortly after a leader change.
type permanentError struct{ error }

const (
	settleTimeout = 2 * time.Second
	settleBackoff = 50 * time.Millisecond
)

type standingResult struct {
	s   *Standing
	err error
}

const (
	// leaderTimeout is how long the leader may take to respond.
	leaderTimeout = syncTimeout + 3*time.Second
	// processTimeout is the timeout for the members to report on themselves. Members normally respond immediately, so the timeout matters
	// only for unreachable members.
	processTimeout = time.Second
)

func (p *Prober) findStanding(ctx context.Context) (*Standing, error) {
	s, member := p.env.Ensemble()
	if !member || s.State == messages.Leading {
		return p.asLeader(ctx)
	}
	if s.State != messages.Looking {
		return p.askLeader(ctx, s.Leader)
	}
	// This server may be partitioned from the other members, which may still have a leader.
	for _, other := range p.processes(ctx) {
		if leader := other.Value.Leader; other.Err == nil && leader != 0 {
			return p.askLeader(ctx, leader)
		}
	}
	return nil, permanentError{errors.New("no leader found: every running voter may be needed for a quorum")}
}

func (p *Prober) askLeader(ctx context.Context, leader messages.ServerID) (*Standing, error) {
	s, err := members.Ask[*Standing](ctx, p.env.Members, leader, standingCall, nil)
	switch {
	case errors.Is(err, members.ErrEarlierRelease):
		return nil, permanentError{fmt.Errorf("the leader, server %d, runs an earlier release that cannot report which members are in sync: "+
			"manually restart another member with this release and make it the leader (troupe cli move-leader ID)", leader)}
	case err != nil:
		return nil, fmt.Errorf("failed to get the sync state of the members from the leader, server %d: %w", leader, err)
	}
	return s, nil
}
