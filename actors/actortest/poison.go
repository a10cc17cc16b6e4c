package actortest

import (
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
)

// Poison is an authentication provider with the scheme "poison" that lets a test make a request panic inside the server. A write with an
// ACL entry for the id "write" panics in prep. Any permission check of a client that has authenticated with the scheme panics, if the
// node's ACL has an entry of the scheme.
type Poison struct{}

// Scheme implements auth.Provider.
func (Poison) Scheme() string { return "poison" }

// Authenticate implements auth.Provider.
func (p Poison) Authenticate(_ auth.Peer, credentials []byte) ([]messages.Identity, error) {
	return []messages.Identity{{Scheme: p.Scheme(), ID: string(credentials)}}, nil
}

// Matches implements auth.Provider.
func (Poison) Matches(_, _ string) bool { panic("poisoned permission check") }

// ValidID implements auth.Provider.
func (Poison) ValidID(id string) bool {
	if id == "write" {
		panic("poisoned write")
	}
	return true
}

// Proves implements auth.Provider.
func (Poison) Proves() bool { return false }

// ACL returns an ACL with an entry of the scheme for the given id, followed by one that allows everything to everyone.
func (p Poison) ACL(id string) []messages.ACL {
	return append([]messages.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: p.Scheme(), ID: id}}}, OpenACL()...)
}
