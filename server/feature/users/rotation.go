package users

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/members"
)

const (
	loginsCall      = "users.old-logins" // returns users.Directory.Logins; the argument is optional
	maxNamedClients = 10                 // for each member
)

func (s *store) serveLogins(_ context.Context, r *members.Request, answer io.Writer) error {
	newest := false
	if len(r.Arguments) > 0 {
		if err := r.Read(&newest); err != nil {
			return err
		}
	}
	return json.NewEncoder(answer).Encode(s.directory.Logins(newest))
}

// findLogins describes the clients that use the newest password of a user, or an earlier one, and lists the members that do not
// respond. It omits the connection from the address caller.
func (s *store) findLogins(ctx context.Context, user, caller string, newest bool) (found []string, silent []messages.ServerID) {
	ctx, cancel := context.WithTimeout(ctx, memberTimeout)
	defer cancel()
	for _, a := range members.AskAll[map[string][]string](ctx, s.env.Members, loginsCall, newest) {
		clients := slices.DeleteFunc(a.Value[user], func(address string) bool { return address == caller })
		if a.Err != nil {
			silent = append(silent, a.ID)
		} else if len(clients) > 0 {
			slices.Sort(clients)
			found = append(found, fmt.Sprintf("clients of server %d that still use the old password, and cannot reconnect without it: "+
				"%d (%s)", a.ID, len(clients), strings.Join(clients[:min(len(clients), maxNamedClients)], ", ")))
		}
	}
	return found, silent
}

// requireUnused refuses a change that invalidates the password of a connected client, which would fail only at its next reconnect.
// A member that does not respond may have such clients.
func (s *store) requireUnused(ctx context.Context, caller string, change *users.Change) error {
	stored := s.directory.Refresh()
	next, err := change.Apply(stored)
	if err != nil {
		return nil //nolint:nilerr // the write reports the error, based on the latest users
	}
	before, _ := stored.Find(change.Name)
	after, _ := next.Find(change.Name)
	drops := func(p users.Password) bool {
		return len(p) > 0 && !slices.Equal(p, after.Password) && !slices.Equal(p, after.Previous)
	}
	check := func(newest bool, remedy string) error {
		found, silent := s.findLogins(ctx, change.Name, caller, newest)
		if len(found) > 0 {
			return refusal{fmt.Errorf("%s was not changed, because there are %s; %s, or pass --force",
				change.Name, strings.Join(found, "; "), remedy)}
		}
		if len(silent) > 0 {
			return refusal{fmt.Errorf("%s was not changed, because server %d does not respond, and its clients may still use the old "+
				"password; retry when it responds, or pass --force", change.Name, silent[0])}
		}
		return nil
	}
	if drops(before.Previous) {
		if err := check(false, "give them the new password first"); err != nil {
			return err
		}
	}
	if drops(before.Password) {
		return check(true, "rotate the password with --keep-old")
	}
	return nil
}

// rotationWarnings reports the clients and ACLs that depend on an earlier password of a user.
func (s *store) rotationWarnings(ctx context.Context, user, caller string) []string {
	warnings, silent := s.findLogins(ctx, user, caller, false)
	for _, id := range silent {
		warnings = append(warnings, fmt.Sprintf("server %d has not listed its clients with the old password: it is unreachable", id))
	}
	if view := s.env.View(); view != nil {
		view.Tree.Read(func(t *tree.Tree) {
			for _, acl := range t.ACLs {
				if len(policy.WithLogin(acl, user)) > len(acl) {
					warnings = append(warnings, fmt.Sprintf("some nodes admit %s only by the digest of one password: to admit every login of "+
						"this user, run troupe user add %[1]s --subtree PATH --yes", user))
					return
				}
			}
		})
	}
	return warnings
}
