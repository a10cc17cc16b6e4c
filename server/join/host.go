package join

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/members"
)

// Host is a member's part in the coming and going of others. The leader decides; other members pass on what they are asked.
type Host struct {
	Process uint64 // of this process
	Calls   *members.Calls
	Status  func() cluster.Status
	// Change brings a change of members about, and returns when it is in effect.
	Change func(context.Context, messages.MembershipChange) error
	Former func() messages.Membership // who was a member before
	Open   bool                       // members may change (reconfigEnabled)
	Audit  func(operation string, failed bool)
	Log    zerolog.Logger
	// BootstrapExpect is the configured number of founding voters; 0: not set. Automatic removal never leaves fewer, or fewer than three.
	BootstrapExpect int

	turn    chan struct{}                // one change at a time; who has it may use what follows
	leaving map[messages.ServerID]uint64 // processes that may stop, and will be gone in a moment
	// lost are the members that this server has removed for their absence, with the version of the members that were left.
	lost map[messages.ServerID]messages.Zxid
}

const (
	// lookPatience is how long a member may take to say that it is there.
	lookPatience = 2 * time.Second
	// changePatience is how long a change of members may take.
	changePatience = 10 * time.Second
)

// Listen lets this server answer those that want to join or to leave.
func (h *Host) Listen() {
	h.turn, h.leaving, h.lost = make(chan struct{}, 1), map[messages.ServerID]uint64{}, map[messages.ServerID]messages.Zxid{}
	h.Calls.Handle(callLook, func(_ context.Context, _ *members.Request, w io.Writer) error {
		s := h.Status()
		return json.NewEncoder(w).Encode(Presence{Process: h.Process, ID: s.ID, Members: s.Members.String()})
	})
	h.Calls.Handle(callEnter, func(ctx context.Context, r *members.Request, w io.Writer) error {
		var q Request
		if err := r.Read(&q); err != nil {
			return err
		}
		return json.NewEncoder(w).Encode(answerOf(h.enter(ctx, q)))
	})
	h.Calls.Handle(callLeave, func(ctx context.Context, r *members.Request, w io.Writer) error {
		var d Departure
		if err := r.Read(&d); err != nil {
			return err
		}
		return json.NewEncoder(w).Encode(answerOf(h.leave(ctx, d)))
	})
}

func answerOf(id messages.ServerID, m messages.Membership, err error) Answer {
	if err == nil {
		return Answer{ID: id, Members: m.String()}
	}
	var p problem
	return Answer{ID: id, Problem: err.Error(), Final: errors.As(err, &p) && p.final}
}

// leads tells whether this server is an established leader.
func leads(s cluster.Status) bool {
	return s.State == messages.Leading && s.Phase == zab.PhaseBroadcast
}

// InStep tells whether a server is up to date by what the leader knows.
func InStep(s cluster.Status, id messages.ServerID) bool {
	if id == s.ID {
		return true
	}
	for _, l := range s.Learners {
		if l.ID == id {
			return l.Synced
		}
	}
	return false
}

// connected tells whether a server has a link to the leader, in step or not.
func connected(s cluster.Status, id messages.ServerID) bool {
	return id == s.ID || slices.ContainsFunc(s.Learners, func(l zab.LearnerStatus) bool { return l.ID == id })
}

// acknowledges tells whether a server is up to date and says so of each proposal, as one does that is to vote.
func acknowledges(s cluster.Status, id messages.ServerID) bool {
	for _, l := range s.Learners {
		if l.ID == id {
			return l.Synced && !l.Observer
		}
	}
	return id == s.ID
}

// toLeader passes a question on. passed: it has come from another member already.
func (h *Host) toLeader(ctx context.Context, name string, question any, passed bool,
) (id messages.ServerID, m messages.Membership, err error) {
	s := h.Status()
	if s.Leader == 0 || s.Leader == s.ID || passed {
		return 0, m, notYet("server %d knows no leader at the moment", s.ID)
	}
	a, err := members.Ask[Answer](ctx, h.Calls, s.Leader, name, question)
	switch {
	case errors.Is(err, members.ErrEarlierRelease):
		return 0, m, never("server %d leads and runs an earlier release, which takes nobody in: upgrade all members first", s.Leader)
	case err != nil:
		return 0, m, notYet("the leader can't be asked: %v", err)
	case a.Problem != "":
		return a.ID, m, problem{a.Problem, a.Final}
	}
	m, err = messages.ParseMembership(a.Members)
	return a.ID, m, err
}

// enter gives a server the place that it asks for.
func (h *Host) enter(ctx context.Context, r Request) (id messages.ServerID, m messages.Membership, err error) {
	if !h.Open {
		return 0, m, h.closed()
	}
	if !leads(h.Status()) {
		passed := r.Passed
		r.Passed = true
		return h.toLeader(ctx, callEnter, r, passed)
	}
	release, err := h.wait(ctx)
	if err != nil {
		return 0, m, err
	}
	defer release()
	s := h.Status()
	if _, member := s.Members.Member(r.ID); r.Removed && !member && h.lost[r.ID] <= r.Last {
		return 0, m, never("the place of server %d among the members was taken away; it asks for it again at its next start", r.ID)
	}
	c, id, err := Plan(r, Situation{
		Members: s.Members, Former: h.Former(), Taken: h.taken(ctx, r, s),
		InStep: func(id messages.ServerID) bool { return acknowledges(s, id) },
	})
	if err != nil || c == nil {
		return id, s.Members, err
	}
	err = h.change(ctx, *c, fmt.Sprintf("server %d joins", id))
	return id, h.Status().Members, err
}

// closed is why nobody joins or leaves.
func (h *Host) closed() error {
	return never("server %d has reconfigEnabled=false, so the members stay as they are: set it to true on all and restart them one by one",
		h.Status().ID)
}

// wait waits for this server's turn to change the members.
func (h *Host) wait(ctx context.Context) (release func(), err error) {
	select {
	case h.turn <- struct{}{}:
		return func() { <-h.turn }, nil
	case <-ctx.Done():
		return nil, notYet("another server joins or leaves: %v", ctx.Err())
	}
}

// change brings a change about and says so in the log and the audit log.
func (h *Host) change(ctx context.Context, c messages.MembershipChange, why string) error {
	ctx, cancel := context.WithTimeout(ctx, changePatience)
	defer cancel()
	err := h.Change(ctx, c)
	h.Audit("reconfig", err != nil)
	if err != nil {
		if errors.Is(err, messages.ErrBadArguments) || errors.Is(err, messages.ErrMarshalling) {
			return never("%v", err)
		}
		return notYet("%v", err)
	}
	h.Log.Info().Str("joining", c.Joining).Str("leaving", c.Leaving).Msg(why)
	return nil
}

// taken finds out which of the places that a request asks for have somebody else.
func (h *Host) taken(ctx context.Context, r Request, s cluster.Status) map[messages.ServerID]bool {
	taken := map[messages.ServerID]bool{}
	for _, m := range Affected(r, s.Members) {
		if m.ID == s.ID {
			taken[m.ID] = r.Process != h.Process
			continue
		}
		asked, cancel := context.WithTimeout(ctx, lookPatience)
		p, err := Look(asked, h.Calls, electionAddress(m))
		cancel()
		taken[m.ID] = err == nil && p.Process != r.Process || errors.Is(err, members.ErrEarlierRelease) ||
			err != nil && r.Standing != Following && h.stays(ctx, m.ID)
	}
	return taken
}

// stays tells whether a member that didn't answer goes on following: then only its election port can't be reached.
func (h *Host) stays(ctx context.Context, id messages.ServerID) bool {
	ctx, cancel := context.WithTimeout(ctx, lookPatience)
	defer cancel()
	poll := time.NewTicker(leavePause)
	defer poll.Stop()
	for InStep(h.Status(), id) {
		select {
		case <-poll.C:
		case <-ctx.Done():
			return true
		}
	}
	return false
}

func electionAddress(m messages.Member) string {
	return net.JoinHostPort(m.Addresses[0].Host, strconv.Itoa(m.Addresses[0].ElectionPort))
}

// Look asks whoever is at an election port what it is.
func Look(ctx context.Context, calls *members.Calls, address string) (p Presence, err error) {
	return ask[Presence](ctx, calls, address, callLook, nil)
}

func ask[T any](ctx context.Context, calls *members.Calls, address, name string, arguments any) (answer T, err error) {
	r, err := calls.CallAt(ctx, address, name, arguments, nil)
	if err != nil {
		return answer, err
	}
	defer r.Close()
	text, err := io.ReadAll(io.LimitReader(r, 1<<20))
	if err == nil {
		err = json.Unmarshal(text, &answer)
	}
	return answer, err
}

// present asks all members whether they are there, and will be: one that has stopped a moment ago may still seem to follow.
func (h *Host) present(ctx context.Context) map[messages.ServerID]bool {
	ctx, cancel := context.WithTimeout(ctx, lookPatience)
	defer cancel()
	there := map[messages.ServerID]bool{}
	for _, a := range members.AskAll[Presence](ctx, h.Calls, callLook, nil) {
		there[a.ID] = a.Err == nil && a.Value.Process != h.leaving[a.ID] || errors.Is(a.Err, members.ErrEarlierRelease)
	}
	return there
}

// leave removes who has to go so that a server can stop.
func (h *Host) leave(ctx context.Context, d Departure) (id messages.ServerID, m messages.Membership, err error) {
	if !h.Open {
		return 0, m, h.closed()
	}
	if !leads(h.Status()) {
		passed := d.Passed
		d.Passed = true
		return h.toLeader(ctx, callLeave, d, passed)
	}
	release, err := h.wait(ctx)
	if err != nil {
		return 0, m, err
	}
	defer release()
	if _, member := h.Status().Members.Member(d.ID); d.Always && !member {
		return 0, m, never("server %d is no member", d.ID)
	}
	there := h.present(ctx)
	for {
		s := h.Status()
		inStep := func(id messages.ServerID) bool { return there[id] && InStep(s, id) }
		absent := func(id messages.ServerID) bool { return !there[id] && !InStep(s, id) } // a slow one still follows
		gone, err := Leave(s.Members, inStep, absent, d.ID)
		if err != nil {
			return d.ID, m, err
		}
		if gone == 0 && d.Always {
			gone = d.ID
		}
		if gone == 0 {
			h.leaving[d.ID] = d.Process
			return d.ID, s.Members, nil
		}
		c := messages.MembershipChange{Leaving: strconv.Itoa(int(gone)), Expected: int64(s.Members.Version)}
		if err := h.change(ctx, c, fmt.Sprintf("server %d is removed, so that server %d can stop", gone, d.ID)); err != nil {
			return d.ID, m, err
		}
		if gone == d.ID {
			return d.ID, h.Status().Members, nil
		}
	}
}

// removeLost removes a member that has been away for as long as a limit, if there is one; away is how long each one has been. It doesn't
// wait while another server joins or leaves: who was away may be back by then.
func (h *Host) removeLost(ctx context.Context, away map[messages.ServerID]int64, limit int64) (gone messages.ServerID, err error) {
	select {
	case h.turn <- struct{}{}:
		defer func() { <-h.turn }()
	default:
		return 0, nil
	}
	s := h.Status()
	gone = Lost(s.Members, func(id messages.ServerID) bool { return InStep(s, id) }, away, limit)
	voters := s.Members.Voters()
	if gone == 0 || !leads(s) || slices.Contains(voters, gone) && len(voters) <= max(h.BootstrapExpect, 3) {
		return 0, nil
	}
	c := messages.MembershipChange{Leaving: strconv.Itoa(int(gone)), Expected: int64(s.Members.Version)}
	err = h.change(ctx, c, fmt.Sprintf("server %d has been away for too long and is removed (members.removeAfter)", gone))
	if err != nil {
		return 0, fmt.Errorf("server %d has been away for too long and can't be removed: %w", gone, err)
	}
	h.lost[gone] = h.Status().Members.Version
	return gone, nil
}

// Leave lets this server stop: whoever has to go before that is removed. It tries until ctx ends, because the leader may be stopping, too.
func (h *Host) Leave(ctx context.Context) error {
	return insist(ctx, func() error {
		_, _, err := h.leave(ctx, Departure{Process: h.Process, ID: h.Status().ID})
		return err
	})
}

// Remove takes a member out of the ensemble of a server, whether it is there or not. Lost members go first, if no majority would be left
// otherwise.
func Remove(ctx context.Context, calls *members.Calls, id messages.ServerID) (left messages.Membership, err error) {
	ctx, cancel := context.WithTimeout(ctx, changePatience)
	defer cancel()
	err = insist(ctx, func() error {
		a, err := members.Ask[Answer](ctx, calls, calls.Self(), callLeave, Departure{ID: id, Always: true})
		if err == nil && a.Problem != "" {
			err = problem{a.Problem, a.Final}
		}
		if err == nil {
			left, err = messages.ParseMembership(a.Members)
		}
		return err
	})
	return left, err
}

// insist tries again until it is done, will never be, or ctx ends.
func insist(ctx context.Context, try func() error) error {
	for {
		err := try()
		var p problem
		if err == nil || errors.As(err, &p) && p.final || ctx.Err() != nil {
			return err
		}
		select {
		case <-time.After(leavePause):
		case <-ctx.Done():
			return err
		}
	}
}

// leavePause is the time between two attempts to leave.
const leavePause = 50 * time.Millisecond
