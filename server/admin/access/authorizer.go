package access

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"time"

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
	// StoredRootACL returns the ACL of / as stored on disk. It is used instead of RootACL for local requests while the server is not
	// serving. It returns false unless the request is for the data on disk, which that ACL protects. It may be nil.
	StoredRootACL func(*http.Request) ([]messages.ACL, bool)
	// Closed means that the port is not open to everyone: every caller must have the role that the route requires.
	Closed bool
	Roles  Roles
	// Certificate restricts the port to callers that presented a client certificate. The TLS handshake already requires a certificate, but
	// the port may also accept plaintext requests, which have no handshake.
	Certificate bool
	// ForwardedFor makes the Authorizer trust the client address that a proxy reports (IPAuthenticationProvider.usexforwardedfor).
	ForwardedFor bool
	Runtime      *engine.Runtime
	Log          zerolog.Logger
}

// Authorizer admits requests whose callers have the required role. It is safe for concurrent use.
type Authorizer struct {
	o        Options
	attempts attempts
}

// New creates an Authorizer.
func New(o Options) *Authorizer {
	return &Authorizer{o: o, attempts: attempts{now: o.Runtime.Clock.MonoUs, expiry: map[string]int64{}}}
}

// Rejection is the response to an unauthorized request. Text starts with ZooKeeper's wording.
type Rejection struct {
	Status int
	Text   string
	Wait   time.Duration // with StatusTooManyRequests, the delay before the next attempt

	ownLogin bool // the web page has its own login form
}

// ownLoginHeader is a request header sent by web pages that have their own login form. Rejections of such requests avoid the usual
// WWW-Authenticate challenge. Otherwise the browser would show its own password prompt, while the page kept sending the credentials
// from its form.
const ownLoginHeader = "X-Troupe-Login"

// Header writes the status code and its headers. The caller writes the body.
func (f *Rejection) Header(w http.ResponseWriter) {
	switch f.Status {
	case http.StatusUnauthorized:
		if f.ownLogin {
			break
		}
		w.Header().Set("WWW-Authenticate", `Basic realm="troupe", charset="UTF-8"`)
	case http.StatusTooManyRequests:
		w.Header().Set("Retry-After", strconv.Itoa(int(f.Wait.Seconds())+1))
	}
	w.WriteHeader(f.Status)
}

// Check identifies the caller and verifies that it has the required role. If always is set, the role is required even on a port that is
// open to everyone. The returned request carries the caller in its context, whether or not it is authorized.
func (z *Authorizer) Check(r *http.Request, need Role, always bool) (*http.Request, *Rejection) {
	if need != Nobody && z.o.Certificate && certificate(r) == nil {
		return r, &Rejection{Status: http.StatusForbidden, Text: "Not authorized: use HTTPS with a client certificate"}
	}
	c := z.identify(r)
	c.Role = z.role(c.IDs)
	if acl, _ := z.rootACL(r); c.authenticated && z.ownsRoot(r, &c, acl) || z.trusts(r) {
		c.Role = Admin
	} else if !z.o.Closed && !AtClientPort(r) {
		c.Role = max(c.Role, Viewer)
	}
	if AtClientPort(r) {
		always = !z.trusts(r)
		if r.Method == http.MethodGet && (r.URL.Path == "/status" || r.URL.Path == "/members") {
			need = Nobody
		}
	}
	r = r.WithContext(context.WithValue(r.Context(), callerKey{}, c))
	if need != Nobody && (always || z.o.Closed) {
		if wait := z.attempts.wait(c.tried); c.tried != "" && wait > 0 {
			return r, &Rejection{Status: http.StatusTooManyRequests, Text: "Not authenticated: too many failed login attempts", Wait: wait}
		}
		if f := z.reject(r, &c, need); f != nil {
			return r, f
		}
	}
	return r, nil
}

type storedRootKey struct{}

// withStoredRootACL reads the ACL of / from disk, once per request, and stores it in the request's context. The read is expensive, so
// it is done only for local callers.
func (z *Authorizer) withStoredRootACL(r *http.Request) *http.Request {
	if z.o.StoredRootACL == nil || !fromThisMachine(r) {
		return r
	}
	if acl, ok := z.o.StoredRootACL(r); ok {
		return r.WithContext(context.WithValue(r.Context(), storedRootKey{}, acl))
	}
	return r
}

// rootACL returns the ACL of / that applies to a request, or false if it is unknown.
func (z *Authorizer) rootACL(r *http.Request) ([]messages.ACL, bool) {
	if acl, serving := z.o.RootACL(); serving {
		return acl, true
	}
	acl, ok := r.Context().Value(storedRootKey{}).([]messages.ACL)
	return acl, ok
}

// reject returns the reason why a caller is not authorized, or nil if it is authorized.
// troupe backup save matches the word "serving" in these texts.
func (z *Authorizer) reject(r *http.Request, c *Caller, need Role) *Rejection {
	acl, serving := z.rootACL(r)
	byAddress := z.role(c.IDs[:1]) // the role that the address alone grants
	has := z.role(c.IDs)
	if c.authenticated && z.ownsRoot(r, c, acl) {
		has = Admin
	}
	switch {
	case has >= need:
		return nil
	case !c.authenticated && !c.refused:
		text := "Auth info is missing for the command: it requires the role " + need.String() + ", so provide a user name and password"
		if !serving { // tell callers that normally need no credentials why they need them now
			text += ". The server is not serving, so it cannot check permissions on /: see `troupe status`"
		}
		return &Rejection{Status: http.StatusUnauthorized, Text: text}
	case has > byAddress: // the credentials are valid
		z.log("admin role", c).Stringer("role", has).Stringer("needed", need).Msg("rejected an HTTP request: insufficient role")
		return &Rejection{Status: http.StatusForbidden,
			Text: "Not authorized: this requires the role " + need.String() + ", but the caller has the role " + has.String()}
	}
	z.attempts.failed(c.tried)
	z.log("admin credentials", c).Msg("rejected an HTTP request: invalid credentials")
	switch {
	case !serving && !c.refused:
		return &Rejection{
			Status: http.StatusServiceUnavailable,
			Text:   "This ZooKeeper instance is not currently serving requests, so it cannot check permissions on /",
		}
	case c.refused || c.basic: // a 401 makes a browser prompt for another password
		return &Rejection{Status: http.StatusUnauthorized, Text: "Not authenticated"}
	}
	return &Rejection{Status: http.StatusForbidden, Text: "Not authorized: this requires the " +
		"role " + need.String() + " or all permissions on /"}
}

// log starts a log entry for a rejected request. It omits the user name, which could be a password typed into the wrong field.
func (z *Authorizer) log(reason string, c *Caller) *zerolog.Event {
	return engine.Limited(z.o.Runtime).On(&z.o.Log, zerolog.WarnLevel, reason).Str("client", c.Address)
}

// Wrap restricts a handler to callers with the given role, unless the port is open to everyone.
func (z *Authorizer) Wrap(need Role, next http.Handler) http.Handler {
	return z.wrap(need, false, next)
}

// WrapAlways restricts a handler to callers with the given role, even on a port that is open to everyone. As an exception, a local
// caller needs no credentials if the ACL of / grants all permissions to everyone, because the caller could then get the role with any
// made-up user name.
func (z *Authorizer) WrapAlways(need Role, next http.Handler) http.Handler {
	return z.wrap(need, true, next)
}

// WrapRemote acts like WrapAlways for remote requests and like Wrap for local ones.
func (z *Authorizer) WrapRemote(need Role, next http.Handler) http.Handler {
	here, elsewhere := z.wrap(need, false, next), z.wrap(need, true, next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if fromThisMachine(r) {
			here.ServeHTTP(w, r)
			return
		}
		elsewhere.ServeHTTP(w, r)
	})
}

func (z *Authorizer) wrap(need Role, always bool, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r = z.withStoredRootACL(r)
		r, rejection := z.Check(r, need, always && !z.trusts(r))
		if rejection == nil {
			next.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		rejection.ownLogin = r.Header.Get(ownLoginHeader) != ""
		rejection.Header(w)
		fmt.Fprintln(w, rejection.Text)
	})
}
