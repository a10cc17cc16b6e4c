package access

import (
	"context"
	"crypto/x509"
	"encoding/base64"
	"net"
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
	// Role is the caller's effective role. On an admin port that is open to everyone, it is at least Viewer.
	Role Role

	authenticated bool // authenticated by credentials or a certificate
	refused       bool // credentials were provided but rejected
	basic         bool // HTTP Basic authentication, as used by browsers and curl -u
	tried         string
}

type callerKey struct{}

// CallerOf returns the caller stored in a request's context, or the zero Caller if no Authorizer has checked the request.
func CallerOf(ctx context.Context) Caller {
	c, _ := ctx.Value(callerKey{}).(Caller)
	return c
}

// identify authenticates the caller. Rejected credentials add no identity.
func (z *Authorizer) identify(r *http.Request) Caller {
	peer := auth.Peer{Remote: z.remote(r), Certificate: certificate(r)}
	address := auth.PeerIdentity(peer)
	c := Caller{Address: address.ID, IDs: []messages.Identity{address}}
	if peer.Certificate != nil && z.o.Auth.Has(auth.SchemeX509) {
		z.authenticate(&c, peer, auth.SchemeX509, nil)
	}
	proven, _ := r.Context().Value(clientPortKey{}).([]messages.Identity)
	for _, id := range proven {
		if id.Scheme != address.Scheme && !slices.Contains(c.IDs, id) {
			c.IDs, c.authenticated = append(c.IDs, id), true
		}
	}
	header := strings.TrimSpace(r.Header.Get("Authorization"))
	if header == "" {
		return c
	}
	scheme, credentials, _ := strings.Cut(header, " ")
	scheme, credentials = strings.ToLower(scheme), strings.TrimSpace(credentials)
	if scheme == "basic" {
		text, err := base64.StdEncoding.DecodeString(credentials)
		if err != nil {
			c.refused = true
			return c
		}
		c.basic, scheme, credentials = true, messages.SchemeDigest, string(text)
	}
	user, _, whole := strings.Cut(credentials, ":")
	if scheme == messages.SchemeDigest && !whole { // possibly a bare password, which the audit log would record as a user name
		c.refused = true
		return c
	}
	c.tried = network(c.Address) + " " + scheme + " " + user
	z.authenticate(&c, peer, scheme, []byte(credentials))
	return c
}

// remote returns the source of a request as ip:port or, if X-Forwarded-For is trusted, the last IP address in that header.
func (z *Authorizer) remote(r *http.Request) string {
	if !z.o.ForwardedFor {
		return r.RemoteAddr
	}
	chain := strings.Join(r.Header.Values("X-Forwarded-For"), ",")
	last := strings.TrimSpace(chain[strings.LastIndexByte(chain, ',')+1:])
	if _, err := netip.ParseAddr(last); err != nil {
		return r.RemoteAddr
	}
	return last
}

// authenticate adds the identities that the credentials prove to c.
func (z *Authorizer) authenticate(c *Caller, peer auth.Peer, scheme string, credentials []byte) {
	ids, err := z.o.Auth.Authenticate(peer, nil, scheme, credentials)
	if err != nil || len(ids) == 0 {
		c.refused = true
		return
	}
	c.authenticated = true
	for _, id := range ids {
		if !slices.Contains(c.IDs, id) {
			c.IDs = append(c.IDs, id)
		}
	}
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

// fromThisMachine reports whether the request can only have come from a local process. A proxied request may come from anywhere.
func fromThisMachine(r *http.Request) bool {
	at, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	return ok && at.IP.IsLoopback() && r.Header.Get("X-Forwarded-For") == "" && r.Header.Get("Forwarded") == "" && r.Header.Get("Via") == ""
}
