package probes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/server/members"
)

// Plan is the order for a rolling restart: unready members first, the leader last.
type Plan struct {
	Leader  messages.ServerID `json:"leader"` // 0 if standalone or if there is no leader
	Members []Planned         `json:"members"`
	// Error explains why the sync state of the members is unknown. It is empty if the state is known.
	Error string `json:"error,omitempty"`
}

// Planned is one member of a Plan.
type Planned struct {
	Member
	Host      string `json:"host"`       // as the other members know it, or else its own host name
	Client    string `json:"client"`     // host:port that it listens on for clients; empty if unknown
	Ready     bool   `json:"ready"`      // it serves clients
	StartedMs int64  `json:"started_ms"` // Unix time; 0 if not reported
	Release   string `json:"release"`    // empty if not reported
	Commit    string `json:"commit"`
	UptimeMs  int64  `json:"uptime_ms"` // 0 if it did not respond
	// NotReady explains why the member is not ready or did not respond.
	NotReady string `json:"not_ready,omitempty"`
	// Stages is empty if the member is unready for another reason than leaderServes=no. A stage that is starting or down makes Ready false.
	Stages StageState `json:"stages,omitempty"`
}

// Plan queries all members and returns the restart order.
func (p *Prober) Plan(ctx context.Context) *Plan {
	responses := p.processes(ctx)
	s, err := p.Standing()
	plan := &Plan{}
	if err != nil {
		plan.Error = err.Error()
		s = &Standing{}
	}
	plan.Leader = s.Leader
	for _, one := range responses {
		plan.Members = append(plan.Members, p.planned(one, s, err))
	}
	for _, m := range s.Members { // this server may have missed a reconfiguration
		if !slices.ContainsFunc(plan.Members, func(x Planned) bool { return x.ID == m.ID }) {
			plan.Members = append(plan.Members, Planned{Member: m, NotReady: "the queried server does not know this member yet"})
		}
	}
	plan.sort()
	return plan
}

func (p *Prober) planned(one members.Answer[process], s *Standing, unknown error) Planned {
	x := Planned{
		Member: Member{ID: one.ID, Role: messages.Participant.String()}, Ready: one.Value.Ready, NotReady: one.Value.NotReady,
		StartedMs: one.Value.StartedMs, UptimeMs: one.Value.UptimeMs, Release: one.Value.Release, Commit: one.Value.Commit,
		Stages: one.Value.Stages,
	}
	if one.Err != nil {
		x.NotReady = one.Err.Error()
	}
	now, _ := p.env.Ensemble()
	line, listed := now.Members.Member(one.ID)
	if listed {
		x.Role, x.Client, x.Host = line.Role.String(), line.AnyClient(), line.Addresses[0].Host
	}
	x.Client = cmp.Or(x.Client, one.Value.Client)
	if x.Host == "" || net.ParseIP(x.Host).IsUnspecified() { // containers often list themselves as 0.0.0.0
		x.Host = cmp.Or(one.Value.Host, x.Host)
	}
	switch m := s.member(one.ID); {
	case m != nil:
		x.Member = *m
	case unknown != nil:
		x.Reason = unknown.Error()
	case !listed:
		x.SafeToStop = !s.NoQuorum // not a member, so no quorum depends on it
	}
	return x
}

func (p *Plan) sort() {
	rank := func(m Planned) int {
		switch {
		case m.ID == p.Leader:
			return 2
		case !members.Supported(m.Release): // no other member passes its check before this one is upgraded
			return -1
		case m.Ready && m.InStep:
			return 1
		}
		return 0
	}
	slices.SortFunc(p.Members, func(a, b Planned) int { return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.ID, b.ID)) })
}

// CheckStop returns nil if a member is safe to stop, and otherwise the reason why it is not.
func (p *Prober) CheckStop(id messages.ServerID) error {
	s, err := p.Standing()
	if err != nil {
		return err
	}
	return s.CheckStop(id)
}

type restartRequest struct {
	Force bool `json:"force"` // restart even if that interrupts writes
}

// transferTimeout limits the leadership transfer that precedes a restart. With slow disks, the wait for the successor and its election may
// each take syncLimit, which is 10 s by default.
const transferTimeout = 25 * time.Second

var errEmbedded = errors.New("this server is embedded in another application; restart that application instead")

// restartSelf restarts this server. If it is the leader, it transfers leadership first.
func (p *Prober) restartSelf(ctx context.Context, o restartRequest) (any, error) {
	if p.server.Restart == nil {
		return nil, errEmbedded
	}
	if err := p.server.CheckRestart(ctx); err != nil { // Force does not skip this check, because the server would not come back
		return nil, fmt.Errorf("not restarted: %w", err)
	}
	if !o.Force {
		if err := p.CheckStop(p.env.Members.Self()); err != nil {
			return nil, errcode.NotSafeToStop.Mark(fmt.Errorf("not restarted: %w", err))
		}
	}
	if s, _ := p.env.Ensemble(); leads(s) {
		if _, err := p.moveLeader(ctx, Move{}); err != nil && !o.Force {
			return nil, fmt.Errorf("not restarted: %w", err)
		}
	}
	return p.process(), p.server.Restart()
}

// Move describes a leadership transfer.
type Move struct {
	From messages.ServerID `json:"from"`
	To   messages.ServerID `json:"to"` // in a request, 0 selects the most up-to-date voter
}

// MoveLeader asks the current leader to transfer leadership.
func (p *Prober) MoveLeader(ctx context.Context, to messages.ServerID) (Move, error) {
	s, err := p.Standing()
	if err != nil {
		return Move{}, err
	}
	return Move{From: s.Leader, To: to}.Request(ctx, p.env.Members)
}

// Request sends the transfer to the server m.From, which refuses it unless it is the leader. It returns the completed transfer.
func (m Move) Request(ctx context.Context, calls *members.Calls) (Move, error) {
	return members.Ask[Move](ctx, calls, m.From, moveLeaderCall, m)
}

func (p *Prober) moveLeader(ctx context.Context, m Move) (Move, error) {
	if p.env.Board == nil {
		return m, errors.New("this server is standalone: there is no other server to transfer leadership to")
	}
	ctx, cancel := context.WithTimeout(ctx, transferTimeout)
	defer cancel()
	if m.From = p.env.Members.Self(); m.From == m.To {
		return m, nil
	}
	if err := p.server.MoveLeader(ctx, m.To); err != nil {
		return m, fmt.Errorf("leadership transfer failed: %w", err)
	}
	s, _ := p.env.Ensemble()
	if m.To = s.Leader; (m.To == 0 || m.To == m.From) && s.OtherLeader != 0 { // this server's disk keeps it from following
		m.To = s.OtherLeader
	}
	return m, nil
}
