package console

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/prefer"
	"github.com/troupekeeper/troupe/server/feature/probes"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/members"
)

// memberAccess lets the page explain why something is unavailable without requesting it. A rejected request would be recorded in the audit
// log, and could make the browser prompt for a password.
func (s *Service) memberAccess(r *Request) (any, error) {
	// Without a login or a list of operators, only the server's owner is an operator. GET /backups admits the owner even if the ACL of /
	// is closed or, as during an outage, unknown.
	roles := &s.env.Config.AdminAccess
	owner := r.Caller.Role == access.Operator && !roles.Required && len(roles.Operators) == 0
	return struct {
		Role    string `json:"role"`
		Backups bool   `json:"backups_enabled"`
		Lists   bool   `json:"lists_backups"`
	}{r.Caller.Role.String(), s.env.Config.Admin.SnapshotEnabled, owner || r.Caller.Role == access.Admin}, nil
}

// ofMember adapts a function that queries the member in the parameter "id".
func ofMember[T any](what string, query func(context.Context, messages.ServerID) (T, error)) func(*Request) (any, error) {
	return func(r *Request) (any, error) {
		id, err := r.memberID("id")
		if err != nil {
			return nil, err
		}
		response, err := query(r.Context(), id)
		if err != nil {
			return nil, feature.Failf(http.StatusBadGateway, "cannot get the %s of %s: %w", what, text.Server(id), err)
		}
		return response, nil
	}
}

// memberID returns the member that a query parameter names.
func (r *Request) memberID(key string) (messages.ServerID, error) {
	text, ids := r.URL.Query().Get(key), r.s.env.Members.IDs()
	id, err := strconv.ParseUint(text, 10, 8)
	if err != nil {
		return 0, badRequest("invalid server id %s=%q: the members are %v", key, text, ids)
	}
	if !slices.Contains(ids, messages.ServerID(id)) {
		return 0, feature.Failf(http.StatusNotFound, "server %d is not a member: the members are %v", id, ids)
	}
	return messages.ServerID(id), nil
}

// transferTimeout is longer than the leader's own limit for a transfer, so it expires only if the leader does not respond.
const transferTimeout = 30 * time.Second

// transferLeadership moves leadership from the server "from" to the server "to", by default to the most up-to-date voter. Only a leader
// accepts the request, so repeating it, or sending it from an outdated page, does not move leadership again.
func (s *Service) transferLeadership(r *Request) (any, error) {
	move, err := requestedMove(r)
	if err != nil {
		return nil, err
	}
	// The audit log must have the outcome even if the user closes the page.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), transferTimeout)
	defer cancel()
	done, err := move.Request(ctx, s.env.Members)
	r.Audit("move_leader", err != nil)
	if err != nil {
		return nil, feature.Failf(http.StatusConflict, "server %d: %s. Check which server is the leader before you try again",
			move.From, members.Problem(err, transferTimeout))
	}
	prefer.HoldLeader(ctx, s.env, done.To, prefer.AfterMove)
	s.overviews.mu.Lock()
	defer s.overviews.mu.Unlock()
	s.overviews.last = nil // it names the former leader
	return done, nil
}

func requestedMove(r *Request) (move probes.Move, err error) {
	if r.s.env.Board == nil {
		return move, feature.Failf(http.StatusConflict, "this server is standalone: there is no other server to transfer leadership to")
	}
	if move.From, err = r.memberID("from"); err != nil || !r.URL.Query().Has("to") {
		return move, err
	}
	if move.To, err = r.memberID("to"); err == nil && move.To == move.From {
		err = badRequest("cannot transfer leadership from server %d to itself: choose another voter", move.From)
	}
	return move, err
}
