package auth

import (
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// ErrRefused means that credentials are not accepted. The client gets AuthFailed, and its connection is closed.
var ErrRefused = errors.New("credentials rejected")

// Peer is what a provider may know about the connection that authenticates.
type Peer struct {
	Remote string // ip:port
	// Certificate is what the client has shown over TLS, and the server has found good; nil: none.
	Certificate *x509.Certificate
}

// Provider is one authentication scheme.
type Provider interface {
	// Scheme is its name in ACLs and auth packets.
	Scheme() string
	// Authenticate checks credentials and returns the identities that they prove. An error wraps ErrRefused.
	Authenticate(peer Peer, credentials []byte) ([]messages.Identity, error)
	// Matches tells whether the id of an ACL entry stands for a client's id.
	Matches(id, aclID string) bool
	// ValidID tells whether an ACL entry may have that id.
	ValidID(aclID string) bool
	// Proves tells whether the scheme proves who somebody is, so that the scheme "auth" stands for its ids. An
	// address, for example, doesn't.
	Proves() bool
}

// Registry holds the providers of a server.
type Registry struct {
	providers map[string]Provider
	skipACL   bool
	limits    Limits
	reached   func(client string, err error)
}

// NewRegistry makes one with these providers. A scheme given twice, or a built-in one, is an error.
func NewRegistry(providers ...Provider) (*Registry, error) {
	r := &Registry{providers: map[string]Provider{}, limits: DefaultLimits()}
	for _, p := range providers {
		switch s := p.Scheme(); {
		case s == messages.SchemeWorld || s == messages.SchemeAuth || s == messages.SchemeSuper || s == "":
			return nil, fmt.Errorf("authentication scheme %q is built in and cannot be registered", s)
		case r.providers[s] != nil:
			return nil, fmt.Errorf("authentication scheme %q is registered twice", s)
		default:
			r.providers[s] = p
		}
	}
	return r, nil
}

// SkipACL turns all checks off (the key skipACL). Call it before the server starts.
func (r *Registry) SkipACL(skip bool) { r.skipACL = skip }

// Has tells whether the scheme has a provider.
func (r *Registry) Has(scheme string) bool {
	return r.providers[scheme] != nil && (scheme != SchemeSASL || !r.SASL().dormant())
}

// Authenticate checks an auth packet and returns the identities with the new ones added. The slice that came in is
// not changed. The error wraps ErrRefused, or is a *LimitError if the client has proved more than a connection may have.
func (r *Registry) Authenticate(peer Peer, have []messages.Identity, scheme string, credentials []byte,
) ([]messages.Identity, error) {
	p := r.providers[scheme]
	switch {
	case p == nil && strings.Contains(scheme, ":"): // not shown: it ends with the password
		return have, fmt.Errorf("%w: the scheme field appears to contain a user and password", ErrRefused)
	case p == nil:
		return have, fmt.Errorf("%w: no provider for scheme %q", ErrRefused, scheme)
	}
	proven, err := p.Authenticate(peer, credentials)
	if err != nil {
		return have, err
	}
	return r.add(peer, have, proven)
}

// add returns the identities of a client together with new ones. The error is a *LimitError.
func (r *Registry) add(peer Peer, have, proven []messages.Identity) ([]messages.Identity, error) {
	out := slices.Clone(have)
	for _, id := range proven {
		if !slices.Contains(out, id) {
			out = append(out, id)
		}
	}
	if err := r.checkIdentities(peer, out); err != nil {
		return have, err
	}
	return out, nil
}

// Allowed tells whether somebody with these identities may do what perms stands for (any one of its bits is
// enough). An empty list allows everything, as a node without an ACL does.
func (r *Registry) Allowed(acl []messages.ACL, perms messages.Perm, ids []messages.Identity) bool {
	if messages.IsOpenACL(acl) {
		return true
	}
	if r.skipACL || IsSuper(ids) {
		return !messages.IsUserStoreACL(acl) || messages.IsUserStore(ids)
	}
	if len(acl) > shortACL {
		return r.allowedByLong(acl, perms, ids)
	}
	for i := range acl {
		if acl[i].Perms&perms != 0 && r.meant(&acl[i].ID, ids) {
			return true
		}
	}
	return false
}

// IsSuper tells whether the super user is among the identities.
func IsSuper(ids []messages.Identity) bool {
	for i := range ids {
		if ids[i].Scheme == messages.SchemeSuper {
			return true
		}
	}
	return false
}

func (r *Registry) meant(entry *messages.Identity, ids []messages.Identity) bool {
	if entry.Scheme == messages.SchemeWorld && entry.ID == messages.WorldAnyone {
		return true
	}
	p := r.providers[entry.Scheme]
	if p == nil {
		return false
	}
	for i := range ids {
		if ids[i].Scheme == entry.Scheme && p.Matches(ids[i].ID, entry.ID) {
			return true
		}
	}
	return false
}

// FixACL turns the list of a request into the one that is stored: exact duplicates are dropped, "auth" becomes the
// ids that the client has proved, and every entry is checked. The error is ErrInvalidACL, or a *LimitError that wraps it.
func (r *Registry) FixACL(list []messages.ACL, ids []messages.Identity) ([]messages.ACL, error) {
	if len(list) == 0 {
		return nil, messages.ErrInvalidACL
	}
	if messages.IsOpenACL(list) && list[0].Perms == messages.PermAll {
		return worldAll, nil
	}
	out := aclList{entries: make([]messages.ACL, 0, min(len(list), maxPresized))}
	repeats := newRepeats(list)
	for i, entry := range list {
		if repeats.at(i) {
			continue
		}
		if err := r.fixEntry(entry, ids, &out); err != nil {
			return nil, err
		}
	}
	return out.entries, nil
}

// maxPresized bounds the entries that FixACL allocates in advance, because a request's list may be mostly duplicates.
const maxPresized = 1024

var worldAll = messages.WorldACL(messages.PermAll)

// fixEntry adds what an entry stands for.
func (r *Registry) fixEntry(entry messages.ACL, ids []messages.Identity, out *aclList) error {
	switch entry.ID.Scheme {
	case messages.SchemeWorld:
		if entry.ID.ID == messages.WorldAnyone {
			return out.add(&r.limits, entry)
		}
	case messages.SchemeSuper:
		if entry.ID == messages.UserStore() && messages.IsUserStore(ids) {
			return out.add(&r.limits, entry)
		}
	case messages.SchemeAuth:
		proved := false
		for _, id := range ids {
			if id == sharedID && slices.ContainsFunc(ids, isUnnamed) {
				continue
			}
			if p := r.providers[id.Scheme]; p != nil && p.Proves() {
				proved = true
				if err := out.add(&r.limits, messages.ACL{Perms: entry.Perms, ID: id}); err != nil {
					return err
				}
			}
		}
		if proved {
			return nil
		}
	default:
		if p := r.providers[entry.ID.Scheme]; p != nil && p.ValidID(entry.ID.ID) {
			return out.add(&r.limits, entry)
		}
	}
	return messages.ErrInvalidACL
}
