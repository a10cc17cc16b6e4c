package auth

import (
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/actors/security/kerberosname"
	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
)

// SchemeSASL is the name of the scheme whose clients authenticate by SASL.
const SchemeSASL = "sasl"

// SASL implements the "sasl" scheme. Clients authenticate by exchanging tokens, not with an auth packet. The id is the name that the
// exchange authenticates.
type SASL struct {
	// Mechanism authenticates clients. If it is nil, no client can authenticate, but ACLs may still use the scheme.
	Mechanism sasl.Mechanism
	// Name maps an authenticated name to a user name, for example a Kerberos principal to its short name. If it is nil, the name is used
	// as is. An error rejects the client.
	Name   func(principal string) (string, error)
	Supers []string // names of the superusers (superUser)
	// AnyUser is the ACL id that matches every client authenticated by this scheme (letAnySaslUserDoX). If it is empty, there is no such
	// id.
	AnyUser string
	// KeepFailed keeps a client connected, with its existing identities, after its exchange fails (allowSaslFailedClients).
	KeepFailed bool
	// Users holds the ensemble's stored users, who can authenticate in addition to those of Mechanism. It may be nil.
	Users *users.Directory
	// CertLogins means that the identity x509:CN=NAME stands for the stored user NAME in subtrees.
	CertLogins bool
	// OnlyForUsers means that the configuration does not enable the scheme, so it is unavailable until there are stored users.
	OnlyForUsers bool
}

// Scheme returns "sasl".
func (*SASL) Scheme() string { return SchemeSASL }

// Authenticate always fails, because SASL does not use auth packets.
func (*SASL) Authenticate(Peer, []byte) ([]messages.Identity, error) {
	return nil, fmt.Errorf("%w: the sasl scheme cannot be used in an auth packet", ErrRefused)
}

// Matches reports whether the ids are equal. The user "super" matches every ACL id, and AnyUser matches every user.
func (s *SASL) Matches(id, aclID string) bool {
	return id == messages.SchemeSuper || id == aclID || s.AnyUser != "" && aclID == s.AnyUser
}

// ValidID accepts any well-formed Kerberos principal and any text without an @.
func (s *SASL) ValidID(aclID string) bool { return !s.dormant() && kerberosname.Validate(aclID) == nil }

func (s *SASL) dormant() bool { return s != nil && s.OnlyForUsers && s.Users.Table() == nil }

// Active returns the mechanism for a new login, which includes the stored users, or nil if no client can authenticate. A nil *SASL has
// none. The caller must not hold the tree's lock.
func (s *SASL) Active() sasl.Mechanism {
	if s == nil {
		return nil
	}
	return s.Users.Mechanism(s.Mechanism)
}

// Proves returns true.
func (*SASL) Proves() bool { return true }

// identities returns the identities of a client that has authenticated as user.
func (s *SASL) identities(user string) ([]messages.Identity, error) {
	if s.Name != nil {
		var err error
		if user, err = s.Name(user); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrRefused, err)
		}
	}
	ids := []messages.Identity{{Scheme: SchemeSASL, ID: user}}
	if s.isSuper(user) && !s.Users.Unverified(user) {
		ids = append(ids, messages.Identity{Scheme: messages.SchemeSuper})
	}
	return ids, nil
}

// storedAdmins is the entry of Supers that stands for every stored user with the admin role. No stored user can have this name.
const storedAdmins = "role:admin"

func (s *SASL) isSuper(user string) bool {
	if stored, _ := s.Users.Table().Find(user); stored.Role == users.Admin && slices.Contains(s.Supers, storedAdmins) {
		return true
	}
	return user != "" && user != storedAdmins && slices.Contains(s.Supers, user)
}

// Login returns the identities that a SASL exchange with this user name and password would prove, or none if it would fail. It also
// reports whether the mechanism has a password for the user. A nil *SASL has no users. Login may read the JAAS file, so an actor must not
// call it.
func (s *SASL) Login(user, password string) (ids []messages.Identity, known bool) {
	if s == nil {
		return nil, false
	}
	checker, ok := s.Active().(sasl.PasswordChecker)
	if !ok {
		return nil, false
	}
	known, correct := checker.CheckPassword(user, password)
	if known && !correct { // a stored hash may include the byte order mark of a password file, which commands do not send
		_, correct = checker.CheckPassword(user, "\ufeff"+password)
	}
	if !correct {
		return nil, known
	}
	ids, err := s.identities(user)
	if err != nil {
		return nil, true
	}
	return ids, true
}

// SASL returns the provider of the "sasl" scheme, or nil if there is none or it is not a *SASL.
func (r *Registry) SASL() *SASL {
	s, _ := r.providers[SchemeSASL].(*SASL)
	return s
}

// Proved returns the client's existing identities (`have`) plus the identities of the user that the SASL exchange authenticated. It
// does not modify `have`. An error either wraps ErrRefused or is a *LimitError.
func (r *Registry) Proved(peer Peer, have []messages.Identity, user string) ([]messages.Identity, error) {
	proven, err := r.SASL().identities(user)
	if err != nil {
		return have, err
	}
	return r.add(peer, have, proven)
}

// StoredUsers returns the ensemble's stored users. The result may be nil, which stands for none.
func (r *Registry) StoredUsers() *users.Directory {
	if s := r.SASL(); s != nil {
		return s.Users
	}
	return nil
}

// StoredRole returns the highest role of the stored users among ids, or users.None. It never blocks.
func (r *Registry) StoredRole(ids []messages.Identity) users.Role {
	for _, role := range []users.Role{users.Admin, users.Operator, users.Viewer} {
		hasRole := func(name string) bool {
			u, _ := r.StoredUsers().Table().Find(name)
			return u.Role == role
		}
		if hasID(ids, SchemeSASL, hasRole) {
			return role
		}
	}
	return users.None
}
