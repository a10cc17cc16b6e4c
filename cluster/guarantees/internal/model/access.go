package model

import (
	"crypto/sha1"
	"encoding/base64"
	"net/netip"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// Client is the sender of a request.
type Client struct {
	Session    messages.SessionID
	Identities []messages.Identity
	// NoEphemerals indicates a local session that cannot become global.
	NoEphemerals bool
	// Keeper indicates that the server treats the connection as ClickHouse's.
	Keeper bool
}

// Authenticate returns the identities that an addAuth request adds to its connection.
func (s Settings) Authenticate(scheme string, credentials []byte) []messages.Identity {
	if scheme != messages.SchemeDigest {
		return nil
	}
	user, _, _ := strings.Cut(string(credentials), ":")
	hash := sha1.Sum(credentials)
	id := messages.Identity{Scheme: scheme, ID: user + ":" + base64.StdEncoding.EncodeToString(hash[:])}
	if id.ID == s.SuperDigest {
		return []messages.Identity{{Scheme: messages.SchemeSuper}, id}
	}
	return []messages.Identity{id}
}

// Allows reports whether an ACL grants a client at least one of the permissions.
func (t *Tree) Allows(c Client, acl []messages.ACL, perms messages.Perm) bool {
	if t.settings.SkipACL || len(acl) == 0 || slices.Contains(c.Identities, messages.Identity{Scheme: messages.SchemeSuper}) {
		return true
	}
	return slices.ContainsFunc(acl, func(entry messages.ACL) bool { return entry.Perms&perms != 0 && c.matches(entry.ID) })
}

func (c Client) matches(id messages.Identity) bool {
	if id.Scheme == messages.SchemeWorld {
		return id.ID == messages.WorldAnyone
	}
	network, err := netip.ParsePrefix(id.ID)
	return slices.ContainsFunc(c.Identities, func(own messages.Identity) bool {
		if own.Scheme != messages.SchemeIP || id.Scheme != messages.SchemeIP || err != nil {
			return own == id
		}
		address, _ := netip.ParseAddr(own.ID)
		return network.Contains(address)
	})
}

// storedACL returns the form in which a requested ACL is stored, or false if it is invalid.
func (c Client) storedACL(requested []messages.ACL) (stored []messages.ACL, ok bool) {
	for i, entry := range requested {
		if slices.Contains(requested[:i], entry) {
			continue
		}
		if entry.ID.Scheme != messages.SchemeAuth {
			if !validIdentity(entry.ID) {
				return nil, false
			}
			stored = append(stored, entry)
			continue
		}
		before := len(stored)
		for _, id := range c.Identities {
			if id.Scheme != messages.SchemeIP && id.Scheme != messages.SchemeSuper {
				stored = append(stored, messages.ACL{Perms: entry.Perms, ID: id})
			}
		}
		if len(stored) == before {
			return nil, false
		}
	}
	return stored, len(stored) > 0
}

func validIdentity(id messages.Identity) bool {
	switch id.Scheme {
	case messages.SchemeWorld:
		return id.ID == messages.WorldAnyone
	case messages.SchemeDigest:
		return strings.Count(strings.TrimRight(id.ID, ":"), ":") == 1
	case messages.SchemeIP:
		_, notAddress := netip.ParseAddr(id.ID)
		_, notNetwork := netip.ParsePrefix(id.ID)
		return notAddress == nil || notNetwork == nil
	}
	return id.Scheme == "sasl" || id.Scheme == "x509"
}

// visibleACL returns a node's ACL as getACL shows it. Password hashes need the ADMIN permission.
func (t *Tree) visibleACL(c Client, n *node) []messages.ACL {
	acl := slices.Clone(n.ACL)
	for i := range acl {
		if id := &acl[i].ID; id.Scheme == messages.SchemeDigest && !t.Allows(c, n.ACL, messages.PermAdmin) {
			id.ID = userOf(*id) + ":x"
		}
	}
	return acl
}

func userOf(id messages.Identity) string {
	if id.Scheme != messages.SchemeDigest {
		return id.ID
	}
	user, _, _ := strings.Cut(id.ID, ":")
	return user
}
