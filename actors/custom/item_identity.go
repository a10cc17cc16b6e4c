package custom

import (
	"strings"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
)

// Principal is one of a client's identities, without its password hash.
type Principal struct {
	Scheme string // such as sasl, x509, digest, ip or super
	Name   string // the user name, the certificate's subject or the address; empty for the scheme super
	// Verified reports whether the server has checked that the client owns the name. It is false for the scheme digest, in which any
	// password yields the same user name. Use Item.HasIdentity to recognize a digest user.
	Verified bool
}

// String returns scheme:name, and marks a name that is not verified.
func (p Principal) String() string {
	if !p.Verified {
		return p.Scheme + ":" + p.Name + " (unverified)"
	}
	return p.Scheme + ":" + p.Name
}

// Principals returns the client's identities in a form that is safe to log or to send to another system. Grant rights only to those that
// are verified. The result is the same on the client's server and on the leader. It is nil at AfterCommit, because transactions do not
// record identities.
func (i *Item) Principals() []Principal {
	var list []Principal
	for _, id := range i.identities() {
		list = append(list, Principal{Scheme: id.Scheme, Name: auth.ReportedName(id), Verified: id.Scheme != messages.SchemeDigest})
	}
	return list
}

// HasIdentity reports whether the client has proved an identity, which is written as in an ACL. A digest id must include the password's
// hash, so a user name alone never matches. An ip id may be a network, such as 10.0.0.0/8. Unlike an ACL, HasIdentity makes no exception
// for superusers, who have the identity with the scheme super and an empty id. It returns false at AfterCommit.
func (i *Item) HasIdentity(want messages.Identity) bool {
	i.calls.expect(want.Scheme != messages.SchemeDigest || strings.Contains(want.ID, ":"),
		"Item.HasIdentity never matches a digest user name alone: pass user:HASH, as getAcl shows it")
	for _, id := range i.identities() {
		if id == want || id.Scheme == messages.SchemeIP && want.Scheme == messages.SchemeIP && (auth.IP{}).Matches(id.ID, want.ID) {
			return true
		}
	}
	return i.request != nil && want == messages.Identity{Scheme: messages.SchemeWorld, ID: messages.WorldAnyone}
}
