package access

import (
	"cmp"
	"context"
	"crypto/rand"
	"net/http"
	"net/netip"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// Options configures an Authorizer.
type Options struct {
	Auth *auth.Registry
	// RootACL returns the ACL of the root node, or false while the server is not serving.
	RootACL func() ([]messages.ACL, bool)
	// StoredRootACL returns the ACL of / as stored on disk. It is used instead of RootACL for the owner's requests while the server is not
	// serving. It returns false unless the request is for the data on disk, which that ACL protects. It may be nil.
	StoredRootACL func(*http.Request) ([]messages.ACL, bool)
	// Closed means that the port is not open to everyone: every caller must have the role that the route requires.
	Closed bool
	Roles  Roles
	// Superuser reports whether a superuser is configured. It affects only how rejections are explained.
	Superuser bool
	// RequiredSchemes lists the schemes of which clients must use one. It is empty if authentication is optional on the client port.
	RequiredSchemes []string
	// Certificate restricts the port to callers that presented a client certificate. The TLS handshake already requires a certificate, but
	// the port may also accept plaintext requests, which have no handshake.
	Certificate bool
	// ForwardedFor makes the Authorizer trust the client address that a proxy reports (IPAuthenticationProvider.usexforwardedfor).
	ForwardedFor bool
	// SafeHost reports whether a Host header rules out DNS rebinding. If it is nil, the HTTP server must check the header itself.
	SafeHost func(host string) bool
	// PeerUser returns the user id of the local socket from client to server. If it is nil, the operating system is queried.
	PeerUser func(client, server netip.AddrPort) (int, error)
	// Audit records rejected requests. It may be nil.
	Audit   func(ids []messages.Identity, address, operation string, failed bool)
	Runtime *engine.Runtime
	Log     zerolog.Logger
}

// Authorizer admits requests whose callers have the required role. It is safe for concurrent use.
type Authorizer struct {
	o        Options
	attempts attempts // failed logins
	audited  attempts // rejections in the audit log
	repeats  repeats
	logins   consoleLogins
}

// New creates an Authorizer.
func New(o Options) *Authorizer {
	now := o.Runtime.Clock.MonoUs
	return &Authorizer{
		o: o, attempts: attempts{now: now, expiry: map[string]int64{}}, audited: attempts{now: now, expiry: map[string]int64{}},
		repeats: repeats{now: now, key: []byte(rand.Text()), expiry: map[string]int64{}}, logins: consoleLogins{issuer: rand.Text()},
	}
}

// Authorize identifies the caller and applies a rule. The returned request carries the caller in its context, whether or not it is
// authorized.
func (z *Authorizer) Authorize(r *http.Request, rule Rule) (*http.Request, *Rejection) {
	r = withLoginForm(r)
	c := z.identify(r)
	var f *Rejection
	if rule.Need != Nobody { // probes must stay cheap, and must not reveal whether a password is correct
		f = z.decide(r, &c, rule)
	}
	sender := c
	wrong := f != nil && !c.repeated
	if f != nil && f.Status != http.StatusForbidden && hasProxyCredentials(r) { // they were meant for the proxy, not for this server
		r = r.Clone(r.Context())
		r.Header.Del("Authorization")
		c = z.identify(r)
		f = z.decide(r, &c, rule)
	}
	if f != nil {
		f.ownLogin = r.Header.Get(ownLoginHeader) != ""
	}
	if f != nil || wrong {
		z.audit(&sender, cmp.Or(rule.Name, r.Pattern))
	}
	return r.WithContext(context.WithValue(untilRevoked(r.Context(), &c), callerKey{}, c)), f
}

// decide determines the caller's role. It returns nil if the caller is authorized.
func (z *Authorizer) decide(r *http.Request, c *Caller, rule Rule) *Rejection {
	summary := rule.Summary && c.clientPort
	if z.o.Certificate && certificate(r) == nil && (!c.clientPort || !c.has(auth.SchemeX509)) {
		if summary {
			return nil
		}
		return &Rejection{Status: http.StatusForbidden, Text: "Not authorized: use TLS with a client certificate (admin.needClientAuth)"}
	}
	z.authenticateHeader(r, c)
	if c.owner, c.obstacle = z.fromOwner(r); c.owner && c.tried != "" {
		c.tried = "owner " + c.tried // other local users must not be able to lock out the owner
	}
	open := rule.Exempt == Everyone && z.exempt(c, rule)
	if wait := z.attempts.wait(c.tried); c.tried != "" && wait > 0 && (!open || c.passwordUser) {
		return &Rejection{Status: http.StatusTooManyRequests, Text: "Not authenticated: too many failed login attempts", Wait: wait}
	}
	c.rootACL = z.rootACL(r, c)
	if c.wrongPassword && z.grant(c, c.fromHeader) <= z.listed(c, nil) { // the digest identity of that name is unknown too
		z.loginFailed(c)
		return &Rejection{Status: http.StatusUnauthorized, Text: "Not authenticated: the user name or password is wrong"}
	}
	c.granted = z.grant(c, c.IDs)
	c.Role = z.effectiveRole(c)
	if c.granted >= rule.Need || z.exempt(c, rule) || summary {
		return nil
	}
	if r.Header.Get("Authorization") == "" && z.hasForeignLogin(r) {
		return &Rejection{Status: http.StatusUnauthorized, Text: foreignLoginText}
	}
	return z.explain(c, rule)
}

// rootACL returns the ACL of / that applies to a request, or nil if it is unknown. Reading it from disk is expensive, so that is done
// only for the owner.
func (z *Authorizer) rootACL(r *http.Request, c *Caller) []messages.ACL {
	acl, known := z.o.RootACL()
	if !known && c.owner && z.o.StoredRootACL != nil {
		acl, known = z.o.StoredRootACL(r)
	}
	if !known {
		return nil
	}
	return acl
}

// Wrap restricts a handler to callers with the given role, with the exemption Everyone.
func (z *Authorizer) Wrap(need Role, next http.Handler) http.Handler {
	return z.wrap(Rule{Need: need, Exempt: Everyone}, next)
}

func (z *Authorizer) wrap(rule Rule, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r, rejection := z.Authorize(r, rule)
		if rejection != nil {
			rejection.ServeHTTP(w, r)
			return
		}
		next.ServeHTTP(w, r)
	})
}
