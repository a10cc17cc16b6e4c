package access

import (
	"slices"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/security/users"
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

// Roles lists the identities that are granted each role. The superuser is an admin without being listed.
type Roles struct {
	Viewers, Operators, Admins []messages.Identity
}

// grant returns the role that some of a caller's identities have through the role lists or as the superuser. No ACL grants a role, because
// clients can change ACLs.
func (z *Authorizer) grant(c *Caller, ids []messages.Identity) Role {
	if c.authenticated && auth.IsSuper(ids) {
		return Admin
	}
	return z.listed(c, ids)
}

// listed returns the highest role that the configured lists or the stored users grant to any of ids. On the client port, world:anyone
// covers only the owner, because that entry is meant for the callers that can reach the admin port.
func (z *Authorizer) listed(c *Caller, ids []messages.Identity) Role {
	stored := z.o.Auth.StoredRole(ids)
	for role := Admin; role > Nobody; role-- {
		list := z.o.Roles.of(role)
		if c.clientPort && !c.owner {
			list = slices.DeleteFunc(slices.Clone(list), func(id messages.Identity) bool { return id.Scheme == messages.SchemeWorld })
		}
		if z.o.Auth.Listed(list, ids) || stored == users.Role(role.String()) {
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
	return z.o.Superuser || z.o.Auth.StoredUsers().Table().HasAdmin()
}

// ownsRoot reports whether ids have all permissions in the ACL of /.
func (z *Authorizer) ownsRoot(acl []messages.ACL, ids []messages.Identity) bool {
	if auth.IsSuper(ids) {
		return true
	}
	for bit := messages.Perm(1); bit <= messages.PermAll; bit <<= 1 {
		var named []messages.Identity
		for _, entry := range acl {
			if entry.Perms&bit != 0 {
				named = append(named, entry.ID)
			}
		}
		if !z.o.Auth.Listed(named, ids) {
			return false
		}
	}
	return true
}
