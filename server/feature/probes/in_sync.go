package probes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/members"
)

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
	first, err := p.heartbeat(ctx, syncTimeout, nil)
	if err != nil {
		return nil, err
	}
	last, err := p.heartbeat(ctx, confirmTimeout, &first)
	if err != nil {
		return nil, err
	}
	s, ask := last.status, map[messages.ServerID]bool{last.status.ID: true}
	for _, id := range s.Members.Voters() {
		ask[id] = ask[id] || last.inSync[id]
	}
	conditions, stuck := p.conditions(ctx, ask)
	s.Learners = slices.DeleteFunc(slices.Clone(s.Learners), func(l zab.LearnerStatus) bool { return stuck[l.ID] })
	if stuck[s.ID] || p.env.Runtime.Metrics.DiskFull.Load() {
		return nil, fmt.Errorf("the leader, server %d, does not accept writes: its disk is full or its pipeline does not respond", s.ID)
	}
	return Judge(s, last.askedUs, last.zxid, conditions)
}

// round is the result of a heartbeat.
type round struct {
	status  cluster.Status
	askedUs int64         // when the heartbeat was requested
	zxid    messages.Zxid // the transaction that the voters must have logged
	inSync  map[messages.ServerID]bool
}

// heartbeat sends a new heartbeat and waits until this leader and all connected learners are in sync, or the timeout has passed. If there
// was an earlier round, only the members that were in sync then are considered, and they need not log a newer transaction.
func (p *Prober) heartbeat(ctx context.Context, timeout time.Duration, earlier *round) (r round, err error) {
	r.askedUs = p.env.Runtime.Clock.MonoUs() / 1000 * 1000 // the leader's timestamps have millisecond resolution
	first, v := p.env.Board.Status(), p.env.View()
	if v == nil || !leads(first) {
		return r, errNotLeading
	}
	r.zxid = max(v.LastZxid(), first.Proposed) // if commits have stalled, every voter has the last committed transaction
	var among map[messages.ServerID]bool
	if earlier != nil {
		r.zxid, among = earlier.zxid, earlier.inSync
	}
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
			return r, ctx.Err()
		}
		s := p.env.Board.Status()
		if !leads(s) || s.Epoch != first.Epoch {
			return r, errNotLeading
		}
		if among != nil {
			s.Learners = slices.DeleteFunc(slices.Clone(s.Learners), func(l zab.LearnerStatus) bool { return !among[l.ID] })
		}
		inSync, all := followersInSync(s, r.askedUs, r.zxid)
		if all && (inSync[s.ID] || among != nil && !among[s.ID]) || over {
			r.status, r.inSync = s, inSync
			return r, nil
		}
	}
}

func leads(s cluster.Status) bool {
	return s.State == messages.Leading && s.Phase == zab.PhaseBroadcast
}

// followersInSync returns the members that are in sync: the leader if it has logged the transaction zxid, and each learner that has logged
// it and has replied since the check started. The second result reports whether every connected learner is in sync.
func followersInSync(s cluster.Status, asked int64, zxid messages.Zxid) (inSync map[messages.ServerID]bool, all bool) {
	inSync, all = map[messages.ServerID]bool{s.ID: s.Durable >= zxid}, true
	for _, l := range s.Learners {
		inSync[l.ID] = l.Synced && l.HeardUs >= asked && (l.Observer || l.Acked >= zxid)
		all = all && inSync[l.ID]
	}
	return inSync, all
}

// Standing finds the leader and asks it for the state of all members.
func (p *Prober) Standing() (*Standing, error) {
	found := p.standing.get(func() standingResult {
		ctx, cancel := context.WithTimeout(context.Background(), leaderTimeout)
		defer cancel()
		s, err := members.CallLeader(ctx, p.leader, func(ctx context.Context, _ messages.ServerID) (*Standing, error) {
			s, err := p.findStanding(ctx)
			if err != nil && !errors.As(err, &permanentError{}) {
				err = members.Transient(err)
			}
			return s, err
		})
		return standingResult{s, err}
	})
	return found.s, found.err
}

// permanentError is an error that a prompt retry cannot fix. Other errors usually clear shortly after a leader change.
type permanentError struct{ error }

// leader returns this server's leader, or 0 if it has none.
func (p *Prober) leader() messages.ServerID {
	s, _ := p.env.Ensemble()
	return s.Leader
}

type standingResult struct {
	s   *Standing
	err error
}

const (
	// leaderTimeout is how long the leader may take to respond.
	leaderTimeout = syncTimeout + conditionTimeout + 3*time.Second
	// processTimeout is the timeout for the members to report on themselves. A call opens a connection, and may need a second one to verify
	// the caller. That takes up to eight round trips, of 300 ms between continents.
	processTimeout = 2500 * time.Millisecond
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
	return nil, errors.New("no leader found: every running voter may be needed for a quorum")
}

func (p *Prober) askLeader(ctx context.Context, leader messages.ServerID) (*Standing, error) {
	s, err := members.Ask[*Standing](ctx, p.env.Members, leader, standingCall, nil)
	if err != nil {
		return nil, fmt.Errorf("failed to get the sync state of the members from the leader, server %d: %w", leader, err)
	}
	return s, nil
}
