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

// Options are what an Authorizer decides by.
type Options struct {
	Auth *auth.Registry
	// RootACL is that of the node /; false while nothing is served.
	RootACL func() ([]messages.ACL, bool)
	// StoredRootACL replaces RootACL while nothing is served, for requests from this machine. It returns false unless the request reads
	// the stored data that the ACL belongs to. It may be nil.
	StoredRootACL func(*http.Request) ([]messages.ACL, bool)
	// Closed asks everybody for a role.
	Closed bool
	Roles  Roles
	// Certificate lets in only who has shown one over TLS. The handshake asks for it, but there may be requests without TLS.
	Certificate bool
	// ForwardedFor believes a proxy who its client is (IPAuthenticationProvider.usexforwardedfor).
	ForwardedFor bool
	Runtime      *engine.Runtime
	Log          zerolog.Logger
}

// Authorizer lets requests pass whose callers may ask. Any goroutine may use it.
type Authorizer struct {
	o        Options
	attempts attempts
}

// New makes an Authorizer.
func New(o Options) *Authorizer {
	return &Authorizer{o: o, attempts: attempts{now: o.Runtime.Clock.MonoUs, forgiven: map[string]int64{}}}
}

// Rejection is the answer to who may not ask. Text begins with ZooKeeper's words.
type Rejection struct {
	Status int
	Text   string
	Wait   time.Duration // with StatusTooManyRequests: before the next attempt

	ownLogin bool // a page asks for the password itself
}

// ownLoginHeader comes from pages that let people log in. A browser that has the usual header of an answer would ask them a second time,
// and the page would go on with what it was told first.
const ownLoginHeader = "X-Troupe-Login"

// Header writes the status and what belongs to it; the body is up to the caller.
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

// Check finds out who asks, and whether he has a role. always is for what needs the role also where the port is open to everybody. The
// request that comes back has its caller in its context, whether he may ask or not.
func (z *Authorizer) Check(r *http.Request, need Role, always bool) (*http.Request, *Rejection) {
	if need != Nobody && z.o.Certificate && certificate(r) == nil {
		return r, &Rejection{Status: http.StatusForbidden, Text: "Not authorized: ask over HTTPS, with a client certificate"}
	}
	c := z.identify(r)
	r = r.WithContext(context.WithValue(r.Context(), callerKey{}, c))
	if need != Nobody && (always || z.o.Closed) {
		if wait := z.attempts.wait(c.tried); c.tried != "" && wait > 0 {
			return r, &Rejection{Status: http.StatusTooManyRequests, Text: "Not authenticated: too many attempts with wrong credentials", Wait: wait}
		}
		if f := z.reject(r, &c, need); f != nil {
			return r, f
		}
	}
	return r, nil
}

type storedRootKey struct{}

// withStoredRootACL reads the stored ACL once per request. That is expensive, so remote callers cannot cause it.
func (z *Authorizer) withStoredRootACL(r *http.Request) *http.Request {
	if z.o.StoredRootACL == nil || !fromThisMachine(r) {
		return r
	}
	if acl, ok := z.o.StoredRootACL(r); ok {
		return r.WithContext(context.WithValue(r.Context(), storedRootKey{}, acl))
	}
	return r
}

// rootACL returns the ACL of / that decides a request; false if it is unknown.
func (z *Authorizer) rootACL(r *http.Request) ([]messages.ACL, bool) {
	if acl, serving := z.o.RootACL(); serving {
		return acl, true
	}
	acl, ok := r.Context().Value(storedRootKey{}).([]messages.ACL)
	return acl, ok
}

// reject says why a caller may not ask, nil if he may.
func (z *Authorizer) reject(r *http.Request, c *Caller, need Role) *Rejection {
	acl, serving := z.rootACL(r)
	unproved := z.role(c.IDs[:1]) // as everybody at this address
	has := z.role(c.IDs)
	if c.proved && z.ownsRoot(r, c, acl) {
		has = Admin
	}
	switch {
	case has >= need:
		return nil
	case !c.proved && !c.refused:
		text := "Auth info is missing for the command: it needs the role " + need.String() + ", so give a user and a password"
		if !serving { // who is used to ask without them should hear what is wrong
			text += ". The server isn't serving, so it can't know who has permissions on /: see `troupe status`"
		}
		return &Rejection{Status: http.StatusUnauthorized, Text: text}
	case has > unproved: // the credentials are right
		z.log("admin role", c).Stringer("role", has).Stringer("needed", need).Msg("a request at an HTTP port was rejected")
		return &Rejection{Status: http.StatusForbidden,
			Text: "Not authorized: it needs the role " + need.String() + ", this is a " + has.String()}
	}
	z.attempts.failed(c.tried)
	z.log("admin credentials", c).Msg("credentials were not accepted at an HTTP port")
	switch {
	case !serving && !c.refused:
		return &Rejection{
			Status: http.StatusServiceUnavailable,
			Text:   "This ZooKeeper instance is not currently serving requests, and doesn't know who has permissions on /",
		}
	case c.refused || c.basic: // a browser asks for another password then
		return &Rejection{Status: http.StatusUnauthorized, Text: "Not authenticated"}
	}
	return &Rejection{Status: http.StatusForbidden, Text: "Not authorized: it needs the role " + need.String() + ", or all permissions on /"}
}

// log begins a line about who was rejected. It has no name of a user: that may be a password in the wrong place.
func (z *Authorizer) log(reason string, c *Caller) *zerolog.Event {
	return engine.Limited(z.o.Runtime).On(&z.o.Log, zerolog.WarnLevel, reason).Str("client", c.Address)
}

// Wrap lets a handler answer only to those who have a role, if the port isn't open to everybody.
func (z *Authorizer) Wrap(need Role, next http.Handler) http.Handler {
	return z.wrap(need, false, next)
}

// WrapAlways lets a handler answer only to those who have a role, also where all else is open. Who asks on this machine needs none while
// everybody has all permissions on /: any user that he makes up would have it.
func (z *Authorizer) WrapAlways(need Role, next http.Handler) http.Handler {
	return z.wrap(need, true, next)
}

// WrapRemote is WrapAlways for requests from other machines, and Wrap for those from this one.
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
