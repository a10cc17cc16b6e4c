package access

import (
	"slices"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
)

// Role determines what a caller may do. Each role includes the lower ones.
type Role uint8

// The roles, from lowest to highest.
const (
	Nobody   Role = iota
	Viewer        // reads metrics, settings and the list of clients
	Operator      // changes how the servers run
	Admin         // reads and replaces data, regardless of ACLs
)

// String returns the name of the role as used in the configuration.
func (r Role) String() string { return [...]string{"nobody", "viewer", "operator", "admin"}[r] }

// Roles lists the identities that are granted each role. The superuser and callers with all permissions on / are admins without being
// listed.
type Roles struct {
	Viewers, Operators, Admins []messages.Identity
}

// grant returns the role that some of a caller's identities have through the role lists, as the superuser or through the ACL of /. On the
// client port, an ip entry in that ACL counts only for the owner: every client in that network would otherwise be able to bypass the
// stricter ACLs below /.
func (z *Authorizer) grant(c *Caller, ids []messages.Identity) Role {
	named := ids
	if c.clientPort && !c.owner {
		named = slices.DeleteFunc(slices.Clone(ids), func(id messages.Identity) bool { return id.Scheme == messages.SchemeIP })
	}
	if c.authenticated && z.ownsRoot(c.rootACL, named, false) {
		return Admin
	}
	return z.listed(c, ids)
}

// listed returns the highest role that the configured lists grant to any of ids. On the client port, world:anyone covers only the owner,
// because that entry is meant for the callers that can reach the admin port.
func (z *Authorizer) listed(c *Caller, ids []messages.Identity) Role {
	for role := Admin; role > Nobody; role-- {
		list := z.o.Roles.of(role)
		if c.clientPort && !c.owner {
			list = slices.DeleteFunc(slices.Clone(list), func(id messages.Identity) bool { return id.Scheme == messages.SchemeWorld })
		}
		if z.o.Auth.Listed(list, ids) {
			return role
		}
	}
	return Nobody
}

func (r Roles) of(role Role) []messages.Identity {
	return [...][]messages.Identity{Viewer: r.Viewers, Operator: r.Operators, Admin: r.Admins}[role]
}

// hasUsers reports whether the configuration grants at least the given role to any identity.
func (z *Authorizer) hasUsers(need Role) bool {
	for role := need; role <= Admin; role++ {
		if len(z.o.Roles.of(role)) > 0 {
			return true
		}
	}
	return z.o.Superuser
}

// ownsRoot reports whether ids have all permissions in the ACL of /. Entries for world:anyone count only if world is set. They must not
// count for callers in general, because anyone can make up a user name and the nodes below / may have stricter ACLs.
func (z *Authorizer) ownsRoot(acl []messages.ACL, ids []messages.Identity, world bool) bool {
	if auth.IsSuper(ids) {
		return true
	}
	for bit := messages.Perm(1); bit <= messages.PermAll; bit <<= 1 {
		var named []messages.Identity
		for _, entry := range acl {
			if entry.Perms&bit != 0 && (world || entry.ID.Scheme != messages.SchemeWorld) {
				named = append(named, entry.ID)
			}
		}
		if !z.o.Auth.Listed(named, ids) {
			return false
		}
	}
	return true
}
