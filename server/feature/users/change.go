package users

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/systemnode"
	"github.com/troupekeeper/troupe/server/members"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

const (
	applyCall     = "users.apply" // its argument is the zxid of a change, or 0 to test whether the member supports stored users
	changeTimeout = 20 * time.Second
	memberTimeout = 3 * time.Second
)

// refusal is an error that repeating the request does not fix.
type refusal struct{ error }

var errNotServing = refusal{errors.New("this server is not currently serving requests: see `troupe status`")}

var (
	// List returns the stored users.
	List = adminport.Endpoint[adminport.None, users.Report]{Pattern: "GET /users"}
	// Apply adds, changes or removes a stored user.
	Apply = adminport.Endpoint[users.Change, users.Report]{Pattern: "POST /users", MaxBody: 4 << 10}
)

var errInvalid = feature.Failf(http.StatusBadRequest, "invalid request: use `troupe user`")

func (s *store) listRoute(*feature.Call, adminport.None) (users.Report, error) {
	return s.report(nil), nil
}

func (s *store) changeRoute(c *feature.Call, change users.Change) (none users.Report, err error) {
	if users.CheckName(change.Name) != nil || users.CheckName(change.Action) != nil {
		return none, errInvalid
	}
	// Removing the caller's own user cancels the request, which must still reach the other members.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(c.Context()), changeTimeout)
	defer cancel()
	warnings, err := s.change(ctx, c.Caller.Address, &change)
	c.Audit("user "+change.Action+" "+change.Name, err != nil)
	switch {
	case errors.As(err, new(refusal)):
		return none, feature.Fail(http.StatusConflict, err)
	case err != nil:
		return none, feature.Failf(http.StatusServiceUnavailable, "failed to store the users: %w; check the outcome with `troupe user list`", err)
	}
	return s.report(warnings), nil
}

// change stores a change and waits until the reachable members have applied it.
func (s *store) change(ctx context.Context, address string, change *users.Change) (warnings []string, err error) {
	if s.env.View() == nil {
		return nil, errNotServing
	}
	super := slices.Contains(s.env.Auth.SASL().Supers, change.Name)
	if super && change.Action == "passwd" && change.Role != "" && change.Role != users.Admin {
		return nil, refusal{fmt.Errorf("%s is a superuser, and therefore an admin: remove it from superUser on all members first", change.Name)}
	}
	if super && change.Action == "add" {
		warnings = append(warnings, change.Name+" is a superuser (superUser), and therefore an admin regardless of its stored role")
	}
	if change.Action == "passwd" && !change.Force {
		if err := s.requireUnused(ctx, address, change); err != nil {
			return nil, err
		}
	}
	err = s.write(ctx, address, func(current *users.Table) (*users.Table, error) {
		next, err := change.Apply(current)
		if err != nil {
			return nil, refusal{err}
		}
		if _, exists := current.Find(change.Name); exists && change.Action != "remove" {
			return next, nil
		}
		// The shares end first, so that an interrupted command can be repeated. A new user can have shares if 0.7 has removed its predecessor.
		ended, err := s.endShares(ctx, address, change.Name)
		warnings = append(warnings, ended...)
		return next, err
	})
	if err != nil {
		return nil, err
	}
	for _, a := range s.applyAll(ctx, s.env.View().LastZxid()) {
		if a.Err != nil {
			warnings = append(warnings, fmt.Sprintf("server %d has not confirmed the change, and applies it when it is in sync: %v", a.ID, a.Err))
		}
	}
	if change.Action == "passwd" && (change.DropOld || len(change.Password) > 0) {
		warnings = append(warnings, s.rotationWarnings(ctx, change.Name, address)...)
	}
	if change.Action == "remove" && s.env.Auth.SASL().CertLogins {
		warnings = append(warnings, "a client with a certificate of "+change.Name+" keeps its session and locks: see troupe cert revoke")
	}
	if file, ok := s.env.Auth.SASL().Mechanism.(sasl.PasswordChecker); ok {
		if known, _ := file.CheckPassword(change.Name, ""); known {
			warnings = append(warnings, "the JAAS file or sasl.users also defines "+change.Name+", and that password remains valid")
		}
	}
	return warnings, nil
}

func (s *store) applyAll(ctx context.Context, zxid messages.Zxid) []members.Answer[bool] {
	ctx, cancel := context.WithTimeout(ctx, memberTimeout)
	defer cancel()
	return members.AskAll[bool](ctx, s.env.Members, applyCall, uint64(zxid))
}

// apply handles applyCall. It responds when the users as of a zxid are in effect on this server.
func (s *store) apply(ctx context.Context, zxid uint64) (bool, error) {
	if err := systemnode.Await(ctx, s.env, messages.Zxid(zxid)); err != nil {
		return false, err
	}
	s.update()
	s.saveCopy()
	return true, nil
}

// write replaces the users by the result of edit, which it calls again after a concurrent change.
func (s *store) write(ctx context.Context, address string, edit func(*users.Table) (*users.Table, error)) error {
	return table.Write(ctx, s.env, address, func(text []byte, exists bool) ([]byte, error) {
		if !exists {
			s.mu.Lock()
			seed := s.seed
			s.mu.Unlock()
			return encode(edit(seed))
		}
		t, err := users.Parse(text)
		if err != nil {
			return nil, refusal{err}
		}
		return encode(edit(t))
	})
}

func encode(t *users.Table, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	text, err := t.Encode()
	if len(text) > maxTableBytes {
		return nil, refusal{fmt.Errorf("too many stored users: their list exceeds the limit of %d bytes", maxTableBytes)}
	}
	return text, err
}
