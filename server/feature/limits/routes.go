package limits

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/internal/systemnode"
	"github.com/troupekeeper/troupe/server/members"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

const (
	applyCall     = "limits.apply" // its argument is a zxid, and its result is the usage of each limit
	changeTimeout = 20 * time.Second
	memberTimeout = 2 * time.Second
	notServing    = "this server is not currently serving requests: see `troupe status`"
)

var (
	// List returns the limits that are in effect.
	List = adminport.Endpoint[adminport.None, Report]{Pattern: "GET /limits"}
	// Apply adds or removes limits.
	Apply = adminport.Endpoint[Change, Report]{Pattern: "POST /limits", MaxBody: 16 << 10}
)

// Report is the response of both routes.
type Report struct {
	Limits   []Entry  `json:"limits"`
	Warnings []string `json:"warnings,omitempty"`
}

// Entry is a limit in a Report.
type Entry struct {
	Setting
	UntilMs    int64 `json:"until_ms,omitempty"`
	LeftMs     int64 `json:"left_ms,omitempty"`
	PathHidden bool  `json:"path_hidden,omitempty"` // an ACL hides the path from the caller
	usage            // summed over the members that have responded
}

func (s *store) list(c *feature.Call, _ adminport.None) (Report, error) {
	if s.env.View() == nil {
		return Report{}, feature.Failf(http.StatusServiceUnavailable, notServing)
	}
	return s.report(c.Context(), 0), nil
}

func (s *store) change(c *feature.Call, q Change) (Report, error) {
	if err := q.normalize(); err != nil {
		return Report{}, feature.Fail(http.StatusBadRequest, err)
	}
	err := s.write(c.Context(), c.Caller.Address, &q)
	c.Audit(q.operation(), err != nil)
	switch {
	case errors.As(err, new(refusal)):
		return Report{}, feature.Fail(http.StatusConflict, err)
	case err != nil:
		return Report{}, feature.Failf(http.StatusServiceUnavailable,
			"failed to store the limits: %w; check the outcome with `troupe limit list`", err)
	}
	return s.report(c.Context(), s.env.View().LastZxid()), nil
}

// errNoTable ends the removal of all limits without a write if there is no table.
var errNoTable = errors.New("no limits are stored")

func (s *store) write(ctx context.Context, address string, c *Change) error {
	if s.env.View() == nil {
		return refusal{errors.New(notServing)}
	}
	if c.Action == "add" && !c.Force {
		if err := c.checkEffect(s.selectsAdmin(c.selector)); err != nil {
			return refusal{fmt.Errorf("%w. To add it anyway, use troupe limit add --force", err)}
		}
	}
	status, member := s.env.Ensemble()
	if member && status.State == messages.Looking && status.ReadOnly {
		return refusal{errors.New("this server is read-only, because it has no quorum: see `troupe status`")}
	}
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	err := table.Write(ctx, s.env, address, func(text []byte, exists bool) ([]byte, error) {
		if c.All && !exists {
			return nil, errNoTable
		}
		return c.apply(text, s.env.Runtime.Clock.WallMs())
	})
	if errors.Is(err, errNoTable) {
		return nil
	}
	if errors.Is(err, messages.ErrInvalidACL) && status.FollowsZooKeeper() {
		return refusal{errors.New("this server follows ZooKeeper, which cannot store limits: they are available after `troupe takeover`")}
	}
	return err
}

// selectsAdmin reports whether a selector names a user or an address that is known to have the admin role.
func (s *store) selectsAdmin(of selector) bool {
	name := strings.TrimPrefix(of.User, auth.SchemeSASL+":")
	sasl := s.env.Auth.SASL()
	return s.isAdmin([]messages.Identity{{Scheme: messages.SchemeIP, ID: of.Address}, {Scheme: auth.SchemeSASL, ID: name}}) ||
		(of.User != "" && (hasUser(s.admins, of.User) || (sasl != nil && slices.Contains(sasl.Supers, name))))
}

// report lists the limits, after waiting for the reachable members to apply those as of a zxid.
func (s *store) report(ctx context.Context, zxid messages.Zxid) Report {
	ctx, cancel := context.WithTimeout(ctx, memberTimeout)
	defer cancel()
	r := Report{Limits: []Entry{}}
	s.update()
	active, invalid := s.state()
	if invalid != nil {
		r.Warnings = append(r.Warnings, invalid.Error())
	}
	if len(active) == 0 && zxid == 0 {
		return r
	}
	answers := members.AskAll[map[string]usage](ctx, s.env.Members, applyCall, uint64(zxid))
	for _, a := range answers {
		switch {
		case errors.Is(a.Err, context.DeadlineExceeded):
			r.Warnings = append(r.Warnings,
				fmt.Sprintf("server %d has not confirmed the limits within %v, and applies them when it is in sync", a.ID, memberTimeout))
		case a.Err != nil:
			r.Warnings = append(r.Warnings,
				fmt.Sprintf("server %d has not confirmed the limits, and applies them when it is in sync: %v", a.ID, a.Err))
		}
	}
	caller := access.CallerOf(ctx)
	visible := access.NewFilter(s.env.View(), s.env.Auth, caller)
	now := s.env.Runtime.Clock.WallMs()
	for _, l := range inEffect(active, now) {
		e := Entry{Setting: l.Setting, UntilMs: l.UntilMs, LeftMs: max(0, l.UntilMs-now)}
		if caller.Role < access.Operator && !visible.Path(l.Path) { // an operator needs the path to remove the limit
			e.Path, e.PathHidden = "", true
		}
		for _, a := range answers {
			e.Delayed, e.Waiting = e.Delayed+a.Value[l.ID].Delayed, e.Waiting+a.Value[l.ID].Waiting
		}
		r.Limits = append(r.Limits, e)
	}
	return r
}

// apply handles applyCall. It responds when the limits as of a zxid are in effect on this server.
func (s *store) apply(ctx context.Context, zxid uint64) (map[string]usage, error) {
	if err := systemnode.Await(ctx, s.env, messages.Zxid(zxid)); err != nil {
		return nil, err
	}
	s.update()
	return s.limiter.usage(), nil
}
