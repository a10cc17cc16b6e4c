package access

import (
	"net/http"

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

// role returns the highest role that the configured lists grant to any of ids.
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

// ownsRoot reports whether a caller has all permissions on /. ACL entries for world:anyone count only for local callers on a port that
// is open to everyone, as in ZooKeeper. For other callers these entries are ignored, because anyone can make up a user name and the
// nodes below / may have stricter ACLs.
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

// trusts reports whether a request may proceed without credentials, which is the case if the credentials of any made-up user would
// authorize it.
func (z *Authorizer) trusts(r *http.Request) bool {
	if z.o.Closed || !fromThisMachine(r) || r.Header.Get("Authorization") != "" {
		return false
	}
	acl, serving := z.rootACL(r)
	return serving && z.ownsRoot(r, &Caller{}, acl)
}
