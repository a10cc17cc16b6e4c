package access

import "slices"

// Rule specifies which callers may use a route.
type Rule struct {
	Need   Role
	Exempt Exemption
	// Data marks a route that reads or replaces data regardless of ACLs. If clients must authenticate, the exemption applies only to callers
	// that have done so.
	Data bool
	// Summary marks a route that callers without a role may use on the client port. Its handler limits the response by Caller.Role.
	Summary bool
	// Name is the operation in the audit log. If it is empty, the route's pattern is used.
	Name string
}

// Exemption specifies which callers do not need a route's role, unless Options.Closed is set. The owner is root or the server's own user,
// connected over loopback.
type Exemption uint8

// The exemptions, from narrowest to widest.
const (
	// OwnerWithAnyUser exempts the owner if it sends any credentials and the ACL of / grants it all permissions, as in ZooKeeper.
	OwnerWithAnyUser Exemption = iota
	// OwnerOfOpenRoot exempts the owner if the ACL of / grants it all permissions, as the default ACL does.
	OwnerOfOpenRoot
	// Owner exempts the owner.
	Owner
	// Everyone exempts all callers on the admin port, and the owner on the client port.
	Everyone
)

// exempt reports whether a caller may use a route without having its role.
func (z *Authorizer) exempt(c *Caller, rule Rule) bool {
	switch {
	case z.o.Closed:
		return false
	case rule.Exempt == Everyone && !c.clientPort:
		return true
	case !c.owner || rule.Data && !z.loggedIn(c):
		return false
	case rule.Exempt >= Owner:
		return true
	case !c.authenticated && (c.refused || rule.Exempt == OwnerWithAnyUser):
		return false
	}
	return z.ownsRoot(c.rootACL, c.IDs)
}

// loggedIn reports whether a caller satisfies the client port's authentication requirement, if there is one.
func (z *Authorizer) loggedIn(c *Caller) bool {
	return len(z.o.RequiredSchemes) == 0 || slices.ContainsFunc(z.o.RequiredSchemes, c.has)
}

// effectiveRole returns the higher of a caller's granted role and the role that its exemptions amount to.
func (z *Authorizer) effectiveRole(c *Caller) Role {
	for _, rule := range []Rule{
		{Need: Admin, Exempt: OwnerOfOpenRoot, Data: true}, {Need: Operator, Exempt: Owner}, {Need: Viewer, Exempt: Everyone},
	} {
		if z.exempt(c, rule) {
			return max(c.granted, rule.Need)
		}
	}
	return c.granted
}
