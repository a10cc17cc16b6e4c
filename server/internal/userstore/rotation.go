package userstore

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/members"
)

const (
	oldLoginsCall   = "users.old-logins" // returns users.Directory.OldLogins
	maxNamedClients = 10                 // for each member
)

func (s *store) serveOldLogins(_ context.Context, _ *members.Request, answer io.Writer) error {
	return json.NewEncoder(answer).Encode(s.directory.OldLogins())
}

// rotationWarnings reports the clients and ACLs that depend on an earlier password of a user.
func (s *store) rotationWarnings(ctx context.Context, user string) (warnings []string) {
	ctx, cancel := context.WithTimeout(ctx, memberTimeout)
	defer cancel()
	for _, a := range members.AskAll[map[string][]string](ctx, s.env.Members, oldLoginsCall, nil) {
		if a.Err != nil {
			warnings = append(warnings, fmt.Sprintf("server %d has not listed its clients with the old password: it is unreachable, or runs "+
				"release 0.4 or earlier", a.ID))
		} else if clients := a.Value[user]; len(clients) > 0 {
			slices.Sort(clients)
			warnings = append(warnings, fmt.Sprintf("clients of server %d that still use the old password, and cannot reconnect without it: "+
				"%d (%s)", a.ID, len(clients), strings.Join(clients[:min(len(clients), maxNamedClients)], ", ")))
		}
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
