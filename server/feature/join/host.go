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
	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/server/members"
)

// Host handles join and leave requests on a member. The leader decides, and other members forward requests to it.
type Host struct {
	Process uint64 // identifies this process
	Calls   *members.Calls
	Status  func() cluster.Status
	// Change performs a reconfiguration and returns when it is in effect.
	Change func(context.Context, messages.MembershipChange) error
	Former func() messages.Membership // returns the former members
	Open   bool                       // reconfiguration is allowed (reconfigEnabled)
	Audit  func(operation string, failed bool)
	Log    zerolog.Logger
	// BootstrapExpect is the configured number of founding voters, or 0 if not set. Automatic removal always leaves at least max(3,
	// BootstrapExpect) voters.
	BootstrapExpect int
	// Shrunk is called after a change has removed a voter without an operator's request. Its argument is the number of voters before the
	// change. Shrunk may be nil.
	Shrunk func(before int)
	// Token is the join token that a server must have to be admitted. If it is empty, any server is admitted.
	Token string

	// Relocator handles members that move to new addresses. It may be nil.
	Relocator *Relocator

	gate    *gate
	turn    chan struct{}                // serializes changes and guards the following fields
	leaving map[messages.ServerID]uint64 // processes that were allowed to stop and will exit shortly
	// lost records the members that this server removed for being unreachable. Each value is the membership version that the removal
	// produced.
	lost map[messages.ServerID]messages.Zxid
}

const (
	// presenceTimeout is how long a member may take to respond to a presence query.
	presenceTimeout = 2 * time.Second
	// changeTimeout is how long a reconfiguration may take.
	changeTimeout = 10 * time.Second
)

// Listen registers the handlers for servers that want to join or leave.
func (h *Host) Listen() {
	h.turn, h.leaving, h.lost = make(chan struct{}, 1), map[messages.ServerID]uint64{}, map[messages.ServerID]messages.Zxid{}
	h.gate = newGate(h.Token, h.Log)
	handleLook(h.Calls, h.gate, func(by Presence) Presence {
		if by.Place != nil && h.Relocator != nil {
			return h.Relocator.asked(by)
		}
		return PresenceOf(h.Process, h.Status(), h.Open)
	})
	h.Calls.Handle(callEnter, h.serveEnter)
	members.HandleJSON(h.Calls, callLeave, func(ctx context.Context, d Departure) (Answer, error) {
		return AnswerOf(h.leave(ctx, d)), nil
	})
}

// handleLook registers the handler of presence queries. The own function gets the presence of the querying server, which is empty
// unless that server is searching for its ensemble, and returns this server's presence.
func handleLook(calls *members.Calls, g *gate, own func(by Presence) Presence) {
	calls.Handle(callLook, func(_ context.Context, r *members.Request, w io.Writer) error {
		var query sealedPresence
		if len(r.Arguments) > 0 {
			if err := r.Read(&query); err != nil {
				return err
			}
		}
		by := query.Presence
		if by.Place != nil {
			by = g.verified(query, r.Remote)
		}
		return json.NewEncoder(w).Encode(g.respond(query, r.Remote, own(by)))
	})
}

// serveEnter handles a request for admission from another server.
func (h *Host) serveEnter(ctx context.Context, r *members.Request, w io.Writer) error {
	var sealed sealedRequest
	if err := r.Read(&sealed); err != nil {
		return err
	}
	q, err := h.gate.admit(sealed, r.Remote)
	a := AnswerOf(0, messages.Membership{}, err)
	if err == nil {
		a = AnswerOf(h.enter(ctx, q))
	} else if a.Final {
		h.Audit("join", true)
	}
	a.BootstrapExpect = h.BootstrapExpect
	return json.NewEncoder(w).Encode(sealedAnswer{a, h.gate.token.seal(kindAnswer, sealed.Seal.replyChallenge(), a)})
}

// PresenceOf returns the state that a member publishes. The open argument specifies whether reconfiguration is enabled.
func PresenceOf(process uint64, s cluster.Status, open bool) Presence {
	p := Presence{
		Process: process, ID: s.ID, Members: s.Members.String(),
		Revision: revision, Ensemble: s.Ensemble, Leader: s.Leader, Excluded: s.Excluded != nil,
	}
	if c := s.Candidacy; open && c != nil && s.State == messages.Looking && s.Members.Version == 0 && c.Current == 0 && c.Last.Epoch() == 0 {
		p.Pristine, p.Seeded = true, c.Last != 0
	}
	return p
}

// AnswerOf converts the results of a request to an Answer. It preserves whether an error from Plan or PlanLeave is final.
func AnswerOf(id messages.ServerID, m messages.Membership, err error) Answer {
	if err == nil {
		return Answer{ID: id, Members: m.String()}
	}
	var p problem
	return Answer{ID: id, Problem: err.Error(), Final: errors.As(err, &p) && p.final, Code: errcode.Of(err)}
}

// leads reports whether this server is an established leader.
func leads(s cluster.Status) bool {
	return s.State == messages.Leading && s.Phase == zab.PhaseBroadcast
}

// InStep reports whether a server is in sync according to the leader's status.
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

// connected reports whether a server is connected to the leader, whether or not it is in sync.
func connected(s cluster.Status, id messages.ServerID) bool {
	return id == s.ID || slices.ContainsFunc(s.Learners, func(l zab.LearnerStatus) bool { return l.ID == id })
}

// acknowledges reports whether a server is in sync and acknowledges proposals, as a future voter must.
func acknowledges(s cluster.Status, id messages.ServerID) bool {
	for _, l := range s.Learners {
		if l.ID == id {
			return l.Synced && !l.Observer && !l.DiskFull
		}
	}
	return id == s.ID
}

// toLeader forwards a request to the leader. The forwarded argument is true if another member has already forwarded the request.
func (h *Host) toLeader(ctx context.Context, name string, request any, forwarded bool,
) (id messages.ServerID, m messages.Membership, err error) {
	s := h.Status()
	if s.Leader == 0 || s.Leader == s.ID || forwarded {
		return 0, m, retryablef("server %d currently has no leader", s.ID)
	}
	a, err := members.Ask[Answer](ctx, h.Calls, s.Leader, name, request)
	switch {
	case err != nil:
		return 0, m, retryablef("failed to contact the leader: %v", err)
	case a.Problem != "":
		return a.ID, m, a.err()
	}
	m, err = messages.ParseMembership(a.Members)
	return a.ID, m, err
}

// enter admits a server, or changes its role, as requested.
func (h *Host) enter(ctx context.Context, r Request) (id messages.ServerID, m messages.Membership, err error) {
	if !h.Open {
		return 0, m, h.closed()
	}
	if !leads(h.Status()) {
		return h.forwardEnter(ctx, r)
	}
	release, err := h.wait(ctx)
	if err != nil {
		return 0, m, err
	}
	defer release()
	s := h.Status()
	c, id, err := Plan(r, Situation{
		Members: s.Members, Former: h.Former(), Taken: h.taken(ctx, r, s), AutoRemoved: h.lost[r.ID], Recovery: s.Recovery,
		InStep: func(id messages.ServerID) bool { return acknowledges(s, id) },
	})
	if err != nil || c == nil {
		return id, s.Members, err
	}
	err = h.changeUnplanned(ctx, *c, fmt.Sprintf("server %d is joining", id))
	m = h.Status().Members
	// If the leader changed in the meantime, the new leader may have assigned the id to a different server.
	atAddress := Affected(Request{Line: r.Line}, m)
	if err == nil && !slices.ContainsFunc(atAddress, func(o messages.Member) bool { return o.ID == id }) {
		err = retryablef("the leader changed before server %d was added", id)
	}
	return id, m, err
}

// forwardEnter forwards a request for admission to the leader, sealed for the leader's challenge if this server has a join token.
func (h *Host) forwardEnter(ctx context.Context, r Request) (id messages.ServerID, m messages.Membership, err error) {
	forwarded := r.Passed
	r.Passed = true
	sealed := sealedRequest{Request: r}
	if leader := h.Status().Leader; h.Token != "" && leader != 0 && !forwarded {
		p, err := members.Ask[Presence](ctx, h.Calls, leader, callLook, nil)
		if err != nil {
			return 0, m, retryablef("failed to contact the leader: %v", err)
		}
		sealed.Seal = token(h.Token).seal(kindRequest, p.Challenge, r)
	}
	return h.toLeader(ctx, callEnter, sealed, forwarded)
}

// closed returns the error for requests while reconfiguration is disabled.
func (h *Host) closed() error {
	return finalf("server %d has reconfigEnabled=false, so commands cannot change the membership: edit the server.N lines, or set "+
		"reconfigEnabled=true on all members and restart them one at a time",
		h.Status().ID)
}

// wait acquires the lock that serializes membership changes.
func (h *Host) wait(ctx context.Context) (release func(), err error) {
	select {
	case h.turn <- struct{}{}:
		return func() { <-h.turn }, nil
	case <-ctx.Done():
		return nil, retryablef("another server is joining or leaving: %v", ctx.Err())
	}
}

// change performs a reconfiguration and records it in the log and the audit log.
func (h *Host) change(ctx context.Context, c messages.MembershipChange, why string) error {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	err := h.Change(ctx, c)
	h.Audit("reconfig", err != nil)
	if err != nil {
		if errors.Is(err, messages.ErrBadArguments) || errors.Is(err, messages.ErrMarshalling) {
			return finalf("%v", err)
		}
		return retryablef("%v", err)
	}
	h.Log.Info().Str("joining", c.Joining).Str("leaving", c.Leaving).Msg(why)
	return nil
}

// changeUnplanned is like change, for a reconfiguration that no operator has requested.
func (h *Host) changeUnplanned(ctx context.Context, c messages.MembershipChange, why string) error {
	before := len(h.Status().Members.Voters())
	err := h.change(ctx, c, why)
	if h.Shrunk != nil && len(h.Status().Members.Voters()) < before {
		h.Shrunk(before)
	}
	return err
}

// taken reports, for each member that a request would replace, whether a process other than the requester is running as that member.
func (h *Host) taken(ctx context.Context, r Request, s cluster.Status) map[messages.ServerID]bool {
	taken := map[messages.ServerID]bool{}
	for _, m := range Affected(r, s.Members) {
		if m.ID == s.ID {
			taken[m.ID] = r.Process != h.Process
			continue
		}
		asked, cancel := context.WithTimeout(ctx, presenceTimeout)
		p, err := Look(asked, h.Calls, electionAddress(m))
		cancel()
		silent := err != nil || answeredByOther(m.ID, r, p)
		taken[m.ID] = (!silent && p.Process != r.Process) || (silent && r.Standing != Following && h.staysConnected(ctx, m.ID))
	}
	return taken
}

// answeredByOther reports whether p, the response from the stored address of the member whose id a request claims, comes from a server
// with another id. Such a response does not show that the member is running.
func answeredByOther(member messages.ServerID, r Request, p Presence) bool {
	return member == r.ID && p.Process != r.Process && p.ID != 0 && p.ID != member
}

// staysConnected reports whether a member that did not respond to a query stays connected to the leader for presenceTimeout. If so, the
// member is running and only its election port is unreachable.
func (h *Host) staysConnected(ctx context.Context, id messages.ServerID) bool {
	ctx, cancel := context.WithTimeout(ctx, presenceTimeout)
	defer cancel()
	poll := time.NewTicker(leaveRetryInterval)
	defer poll.Stop()
	for connected(h.Status(), id) {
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

// Look queries the Presence of the server at an election address.
func Look(ctx context.Context, calls *members.Calls, address string) (p Presence, err error) {
	return ask[Presence](ctx, calls, address, callLook, nil)
}

func ask[T any](ctx context.Context, calls *members.Calls, address, name string, arguments any) (answer T, err error) {
	r, err := calls.CallAt(ctx, address, name, arguments, nil)
	if err != nil {
		return answer, err
	}
	return members.ReadJSON[T](r, 1<<20)
}
