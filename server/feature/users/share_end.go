package users

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/feature/clients"
)

const (
	sessionsPerQuery = 1000 // the maximum of clients.Query.Limit
	maxNamedSessions = 100  // for each subtree
)

// endShares removes all shares of a user, and returns a warning for each. This server must be in sync.
func (s *store) endShares(ctx context.Context, address, name string) (warnings []string, err error) {
	all, _ := s.subtrees() // an invalid list grants nothing
	for _, root := range slices.Sorted(maps.Keys(all)) {
		if all[root].User != name && all[root].Perms(name) != 0 {
			warnings = append(warnings, root+" is no longer shared with "+name)
		}
	}
	if len(warnings) == 0 {
		return nil, nil
	}
	return warnings, s.editSubtrees(ctx, address, func(all users.Subtrees) error {
		for _, subtree := range all {
			if subtree.Shares != nil {
				delete(*subtree.Shares, name)
			}
		}
		return nil
	})
}

// warnOfLocks names the sessions of the guests whose permission to delete the change has ended, if they still own nodes in the subtree.
func (j *subtreeJob) warnOfLocks(ctx context.Context) {
	after, _ := j.store.subtrees()
	for _, root := range slices.Sorted(maps.Keys(j.before)) {
		shares := j.before[root].Shares
		if shares == nil {
			continue
		}
		var guests []string
		for name, perms := range *shares {
			if (perms&^after[root].Perms(name))&messages.PermDelete != 0 {
				guests = append(guests, "sasl:"+name, "x509:CN="+name)
			}
		}
		if len(guests) == 0 {
			continue
		}
		named, unknown := j.store.sessionsOf(ctx, guests, root)
		j.warnOfSessions(named, "sessions that have lost their share still own ephemeral nodes in "+root+", and may be unable to release "+
			"these locks until their clients stop")
		j.warnOfSessions(unknown, "sessions whose user is unknown, because they are not connected to a reachable member, own ephemeral "+
			"nodes in "+root)
	}
}

func (j *subtreeJob) warnOfSessions(sessions []string, text string) {
	if more := len(sessions) - maxNamedSessions; more > 0 {
		sessions = append(sessions[:maxNamedSessions], fmt.Sprintf("and %d more", more))
	}
	if len(sessions) > 0 {
		j.warnings = append(j.warnings, text+": "+strings.Join(sessions, ", ")+"; see troupe cli who SESSION")
	}
}

// sessionsOf describes the sessions that own a node below root: those with one of the identities, and those whose identities are unknown.
func (s *store) sessionsOf(ctx context.Context, identities []string, root string) (named, unknown []string) {
	examples := s.ephemeralsBelow(root)
	for ids := range slices.Chunk(slices.Sorted(maps.Keys(examples)), sessionsPerQuery) {
		connected := map[clients.ID]clients.Client{}
		if list, err := s.clients.List(ctx, clients.Query{Sessions: ids, Limit: len(ids)}); err == nil {
			for _, c := range list.Clients {
				connected[c.Session] = c
			}
		}
		for _, id := range ids {
			c := connected[id]
			if i := slices.IndexFunc(c.Users, func(user string) bool { return slices.Contains(identities, user) }); i >= 0 {
				named = append(named, fmt.Sprintf("%v (%s at %s, %s)", messages.SessionID(id), c.Users[i], c.Address, examples[id]))
			} else if c.State != clients.Connected {
				unknown = append(unknown, fmt.Sprintf("%v (%s)", messages.SessionID(id), examples[id]))
			}
		}
	}
	return named, unknown
}

// ephemeralsBelow returns one path for each session that owns nodes below root. It locks the tree for one session at a time.
func (s *store) ephemeralsBelow(root string) map[clients.ID]string {
	view, examples := s.env.View(), map[clients.ID]string{}
	if view == nil {
		return examples
	}
	var sessions []messages.SessionID
	view.Tree.Read(func(t *tree.Tree) { sessions = t.EphemeralOwners() })
	for _, id := range sessions {
		view.Tree.Read(func(t *tree.Tree) {
			for path := range t.EphemeralPaths(id) {
				if messages.HasPathPrefix(path, root) {
					examples[clients.ID(id)] = path
					return
				}
			}
		})
	}
	return examples
}
