package access

import (
	"net/http"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
)

// Role is what a caller may do. Each one may do what those before it may.
type Role uint8

// The roles, from the lowest.
const (
	Nobody   Role = iota
	Viewer        // reads figures, settings and who is connected
	Operator      // changes how the servers run
	Admin         // reads and replaces data, ACLs or not
)

// String names the role as the configuration does.
func (r Role) String() string { return [...]string{"nobody", "viewer", "operator", "admin"}[r] }

// Roles are who has which role, beside the super user and the owners of the node /.
type Roles struct {
	Viewers, Operators, Admins []messages.Identity
}

// role is the highest one that some identities have by a list.
func (z *Authorizer) role(ids []messages.Identity) Role {
	switch {
	case z.o.Auth.Listed(z.o.Roles.Admins, ids):
		return Admin
	case z.o.Auth.Listed(z.o.Roles.Operators, ids):
		return Operator
	case z.o.Auth.Listed(z.o.Roles.Viewers, ids):
		return Viewer
	}
	return Nobody
}

// ownsRoot tells whether a caller has all permissions on /. Where everybody has them and nobody needs a role, that is enough for who
// asks on this machine, as it is in ZooKeeper. Otherwise it isn't: anybody can make up a user, and the nodes below / may have ACLs of
// their own.
func (z *Authorizer) ownsRoot(r *http.Request, c *Caller, acl []messages.ACL) bool {
	if auth.IsSuper(c.IDs) {
		return true
	}
	anybody := !z.o.Closed && fromThisMachine(r)
	for bit := messages.Perm(1); bit <= messages.PermAll; bit <<= 1 {
		var named []messages.Identity
		for _, entry := range acl {
			if entry.Perms&bit != 0 && (anybody || entry.ID.Scheme != messages.SchemeWorld) {
				named = append(named, entry.ID)
			}
		}
		if !z.o.Auth.Listed(named, c.IDs) {
			return false
		}
	}
	return true
}

// trusts tells of a request without credentials that could as well have those of a made-up user.
func (z *Authorizer) trusts(r *http.Request) bool {
	if z.o.Closed || !fromThisMachine(r) || r.Header.Get("Authorization") != "" {
		return false
	}
	acl, serving := z.rootACL(r)
	return serving && z.ownsRoot(r, &Caller{}, acl)
}
