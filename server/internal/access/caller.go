package access

import (
	"context"
	"crypto/x509"
	"encoding/base64"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
)

// Caller identifies the sender of a request.
type Caller struct {
	Address string              // without a port
	IDs     []messages.Identity // the address, followed by the authenticated identities
	// Role is the caller's effective role. On an admin port that is open to everyone, it is at least Viewer. The owner of such a server is at
	// least an Operator, and an Admin if it may read all data. The role is not determined for routes that require none.
	Role Role

	granted    Role           // the role without exemptions
	rootACL    []messages.ACL // the ACL of / that applies to the request; nil if it is unknown
	clientPort bool           // the request arrived at the client port
	owner      bool           // see Authorizer.fromOwner
	obstacle   string         // see Authorizer.fromOwner

	authenticated bool // authenticated by credentials or a certificate
	refused       bool // credentials were provided but rejected

	lifetime context.Context //nolint:containedctx // canceled by a logout, or when the stored user is removed; nil if no role is needed

	// The remaining fields describe the Authorization header.
	fromHeader    []messages.Identity // the identities that its own scheme derives from it
	fromPassword  []messages.Identity // the identities of the SASL user whose password it has
	basic         bool                // HTTP Basic authentication, as used by browsers and curl -u
	passwordUser  bool                // it names a SASL user
	verified      bool                // it has that user's password
	wrongPassword bool                // it has another password
	tried         string              // the key for counting failed logins
	proxied       string              // a keyed hash of it, if a proxy may have sent it
	repeated      bool                // it is a proxy's, and has recently been counted as a failed login
}

func (c *Caller) has(scheme string) bool {
	return slices.ContainsFunc(c.IDs, func(id messages.Identity) bool { return id.Scheme == scheme })
}

// add records authenticated identities.
func (c *Caller) add(ids ...messages.Identity) {
	for _, id := range ids {
		c.authenticated = true
		if !slices.Contains(c.IDs, id) {
			c.IDs = append(c.IDs, id)
		}
	}
}

type callerKey struct{}

// CallerOf returns the caller stored in a request's context, or the zero Caller if no Authorizer has checked the request.
func CallerOf(ctx context.Context) Caller {
	c, _ := ctx.Value(callerKey{}).(Caller)
	return c
}

func (z *Authorizer) peer(r *http.Request) auth.Peer {
	return auth.Peer{Remote: z.remote(r), Certificate: certificate(r)}
}

// identify returns the caller with the identities that its connection proves.
func (z *Authorizer) identify(r *http.Request) Caller {
	peer := z.peer(r)
	address := auth.PeerIdentity(peer)
	proven, clientPort := r.Context().Value(clientPortKey{}).([]messages.Identity)
	c := Caller{Address: address.ID, IDs: []messages.Identity{address}, clientPort: clientPort}
	if !clientPort && peer.Certificate != nil && z.o.Auth.Has(auth.SchemeX509) {
		z.authenticate(&c, peer, auth.SchemeX509, nil)
	}
	for _, id := range proven {
		if id.Scheme != address.Scheme {
			c.add(id)
		}
	}
	return c
}

// credentials is the content of an Authorization header.
type credentials struct {
	scheme, text   string
	user, password string // text before and after its first colon
	basic          bool   // the header has HTTP's form of the digest scheme
}

// credentialsOf parses the Authorization header, and reports whether it is well-formed.
func credentialsOf(r *http.Request) (cr credentials, ok bool) {
	scheme, text, _ := strings.Cut(strings.TrimSpace(r.Header.Get("Authorization")), " ")
	cr.scheme = strings.ToLower(scheme)
	cr.text = strings.TrimSpace(text)
	if cr.scheme == "basic" {
		decoded, err := base64.StdEncoding.DecodeString(cr.text)
		if err != nil {
			return cr, false
		}
		cr.basic = true
		cr.scheme = messages.SchemeDigest
		cr.text = string(decoded)
	}
	cr.user, cr.password, ok = strings.Cut(cr.text, ":")
	return cr, ok || cr.scheme != messages.SchemeDigest // possibly a bare password, which the audit log would record as a user name
}

// authenticateHeader adds the identities that the Authorization header or the console's cookie proves. Rejected credentials add no
// identity.
func (z *Authorizer) authenticateHeader(r *http.Request, c *Caller) {
	header := strings.TrimSpace(r.Header.Get("Authorization"))
	z.o.Auth.StoredUsers().Refresh()
	c.lifetime = z.lifetimeOf(c.IDs)
	if login := z.loginOf(r); login != nil && (header == "" || hasProxyCredentials(r)) {
		c.add(login.ids...)
		c.lifetime = login.ctx
		return
	}
	if header == "" {
		return
	}
	cr, ok := credentialsOf(r)
	c.basic = cr.basic
	if !ok {
		c.refused = true
		return
	}
	c.tried = network(c.Address) + " " + cr.scheme + " " + cr.user
	if hasProxyCredentials(r) {
		c.proxied = z.repeats.hash(c.tried + ":" + cr.password)
	}
	c.fromHeader = z.authenticate(c, z.peer(r), cr.scheme, []byte(cr.text))
	if cr.scheme == messages.SchemeDigest {
		lifetime := z.o.Auth.StoredUsers().Lifetime(cr.user) // precedes the check, so that a concurrent removal is not missed
		var ids []messages.Identity
		ids, c.passwordUser = z.o.Auth.SASL().Login(cr.user, cr.password)
		c.add(ids...)
		if c.fromPassword = ids; len(ids) > 0 {
			c.lifetime = lifetime
		}
		c.verified, c.wrongPassword = len(ids) > 0, c.passwordUser && len(ids) == 0
	}
}

// remote returns the source of a request as ip:port or, if X-Forwarded-For is trusted, the last IP address in that header. The header
// is never trusted on the client port, which is not behind the HTTP proxy.
func (z *Authorizer) remote(r *http.Request) string {
	if !z.o.ForwardedFor || AtClientPort(r) {
		return r.RemoteAddr
	}
	chain := strings.Join(r.Header.Values("X-Forwarded-For"), ",")
	last := strings.TrimSpace(chain[strings.LastIndexByte(chain, ',')+1:])
	if _, err := netip.ParseAddr(last); err != nil {
		return r.RemoteAddr
	}
	return last
}

// authenticate adds the identities that the credentials prove to c, and returns them.
func (z *Authorizer) authenticate(c *Caller, peer auth.Peer, scheme string, credentials []byte) []messages.Identity {
	ids, err := z.o.Auth.Authenticate(peer, nil, scheme, credentials)
	if err != nil || len(ids) == 0 {
		c.refused = true
		return nil
	}
	c.add(ids...)
	return ids
}

// certificate returns the caller's verified client certificate, or nil.
func certificate(r *http.Request) *x509.Certificate {
	if r.TLS == nil || len(r.TLS.VerifiedChains) == 0 {
		return nil
	}
	return r.TLS.VerifiedChains[0][0]
}

// network returns the address range that one client can control: a single IPv4 address, or the /64 prefix of an IPv6 address.
func network(address string) string {
	if ip, err := netip.ParseAddr(address); err == nil && ip.Is6() {
		if p, err := ip.Prefix(64); err == nil {
			return p.String()
		}
	}
	return address
}
