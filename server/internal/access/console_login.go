package access

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
	"github.com/troupekeeper/troupe/messages"
)

const (
	loginLifetime    = 12 * time.Hour
	maxLogins        = 4096
	maxLoginsPerHost = 64 // so that one host cannot use up all logins of an open port
)

// LoginPattern is the route of Authorizer.LogIn.
const LoginPattern = "POST /console/api/login"

const maxLoginBytes = 64 << 10

// withLoginForm returns a page's login with the credentials from its body in the Authorization header, and any other request unchanged.
// A page cannot use that header itself, because a proxy with its own login needs or overwrites it.
func withLoginForm(r *http.Request) *http.Request {
	if r.Pattern != LoginPattern || r.Header.Get(ownLoginHeader) == "" {
		return r
	}
	var form struct {
		User     *string `json:"user"`
		Password string  `json:"password"`
	}
	if json.NewDecoder(io.LimitReader(r.Body, maxLoginBytes)).Decode(&form) != nil || form.User == nil {
		return r
	}
	r = r.Clone(r.Context())
	r.SetBasicAuth(*form.User, form.Password)
	return r
}

// hasProxyCredentials reports whether a page's request has an Authorization header that the page did not send. It counts only if the
// request has no valid cookie, and is ignored if this server rejects it.
func hasProxyCredentials(r *http.Request) bool {
	return r.Header.Get(ownLoginHeader) != "" && r.Header.Get("Authorization") != "" && r.Pattern != LoginPattern
}

// consoleLogin is the state behind a login cookie. It holds no password.
type consoleLogin struct {
	ids     []messages.Identity
	user    string
	secret  *digestmd5.Secret // the hash of the SASL password that was used, if any
	network string
	expires int64           // monotonic time in µs
	ctx     context.Context //nolint:containedctx // canceled by a logout, a new password, or the removal of the stored user
	cancel  context.CancelFunc
}

// consoleLogins holds the logins of one server by the hash of their token, so that the duration of a lookup reveals nothing.
type consoleLogins struct {
	issuer string // a random text that starts every token of this process
	mu     sync.Mutex
	byHash map[[sha256.Size]byte]*consoleLogin
}

// cookieName depends on the port, because a browser sends a host's cookies to all members on that host.
func cookieName(r *http.Request) string {
	sum := sha256.Sum256([]byte(r.Host))
	return "troupe-login-" + hex.EncodeToString(sum[:4])
}

// prefixHeader has the path prefix below which the browser sees the console. Other applications of that host must not receive the cookie.
const prefixHeader = "X-Troupe-Prefix"

func setCookie(w http.ResponseWriter, r *http.Request, token string, seconds int) {
	origin := r.Header.Get("Origin") // behind a proxy, the browser's scheme can differ from this port's
	secure := strings.HasPrefix(origin, "https:") || (r.TLS != nil && !strings.HasPrefix(origin, "http:"))
	http.SetCookie(w, &http.Cookie{ //nolint:gosec // a browser would not return a Secure cookie to a port without TLS
		Name: cookieName(r), Value: token, Path: r.Header.Get(prefixHeader) + "/", MaxAge: seconds, HttpOnly: true, Secure: secure,
		SameSite: http.SameSiteStrictMode,
	})
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(http.StatusNoContent)
}

// loginOf returns the valid login of a request, or nil. The cookie counts only together with ownLoginHeader, which a page of another
// origin cannot send. That prevents cross-site request forgery, also from other ports of the same host.
func (z *Authorizer) loginOf(r *http.Request) *consoleLogin {
	if r.Header.Get(ownLoginHeader) == "" {
		return nil
	}
	cookie, err := r.Cookie(cookieName(r))
	if err != nil {
		return nil
	}
	z.logins.mu.Lock()
	l := z.logins.byHash[sha256.Sum256([]byte(cookie.Value))]
	z.logins.mu.Unlock()
	if l == nil || !z.valid(l) {
		return nil
	}
	if l.secret != nil && !z.accepts(l.user, *l.secret) {
		l.cancel()
		return nil
	}
	return l
}

// foreignLoginText explains the rejection of a cookie that this process has not issued.
const foreignLoginText = "Not authenticated: this login is from another member, or from before a restart. Log in again. A proxy must " +
	"keep each browser on one member (sticky sessions)"

// hasForeignLogin reports whether a page has sent a cookie that this process has not issued.
func (z *Authorizer) hasForeignLogin(r *http.Request) bool {
	cookie, err := r.Cookie(cookieName(r))
	return err == nil && r.Header.Get(ownLoginHeader) != "" && !strings.HasPrefix(cookie.Value, z.logins.issuer)
}

// accepts reports whether a SASL user can log in with the password that has this hash.
func (z *Authorizer) accepts(user string, secret digestmd5.Secret) bool {
	source, ok := z.o.Auth.SASL().Active().(interface {
		Secrets(user string) []digestmd5.Secret
	})
	return ok && slices.Contains(source.Secrets(user), secret)
}

func (z *Authorizer) valid(l *consoleLogin) bool {
	return l.ctx.Err() == nil && z.o.Runtime.Clock.MonoUs() < l.expires
}

// LogIn handles an authorized request with a user name and a password, and responds with a cookie that stands for those credentials.
func (z *Authorizer) LogIn(w http.ResponseWriter, r *http.Request) {
	c := CallerOf(r.Context())
	if !c.basic || c.refused && !c.verified {
		http.Error(w, "Not authenticated: the user name or password is wrong", http.StatusForbidden)
		return
	}
	if old := z.loginOf(r); old != nil {
		old.cancel()
	}
	l := &consoleLogin{
		ids: slices.Concat(c.fromHeader, c.fromPassword), network: network(c.Address),
		expires: z.o.Runtime.Clock.MonoUs() + loginLifetime.Microseconds(),
	}
	if cr, _ := credentialsOf(r); c.verified { // otherwise MD5 may be forbidden
		if secret := digestmd5.Clients.Secrets(cr.user, cr.password)[0]; z.accepts(cr.user, secret) {
			l.user = cr.user
			l.secret = &secret
		}
	}
	l.ctx, l.cancel = context.WithCancel(c.lifetime)
	if l.secret != nil {
		z.endWithPassword(l)
	}
	token := z.logins.issuer + rand.Text()
	z.remember(token, l)
	setCookie(w, r, token, int(loginLifetime.Seconds()))
}

// endWithPassword ends a login as soon as its password is no longer accepted. Otherwise a stream would outlive the password until the
// next request with that cookie.
func (z *Authorizer) endWithPassword(l *consoleLogin) {
	changed := z.o.Auth.StoredUsers().NextChange() // precedes the check, so that a concurrent change is not missed
	if !z.accepts(l.user, *l.secret) {
		l.cancel()
		return
	}
	either, release := context.WithCancel(changed)
	stop := context.AfterFunc(l.ctx, release)
	context.AfterFunc(either, func() {
		if stop() {
			z.endWithPassword(l)
		}
	})
}

// remember adds a login. At a limit, it ends the oldest login of the network that has the most.
func (z *Authorizer) remember(token string, login *consoleLogin) {
	z.logins.mu.Lock()
	defer z.logins.mu.Unlock()
	counts, busiest := map[string]int{}, ""
	for hash, l := range z.logins.byHash {
		if !z.valid(l) {
			l.cancel()
			delete(z.logins.byHash, hash)
		} else if counts[l.network]++; counts[l.network] > counts[busiest] {
			busiest = l.network
		}
	}
	if counts[busiest] >= maxLoginsPerHost || len(z.logins.byHash) >= maxLogins {
		var oldest *consoleLogin
		for _, l := range z.logins.byHash {
			if l.network == busiest && (oldest == nil || l.expires < oldest.expires) {
				oldest = l
			}
		}
		oldest.cancel()
	}
	if z.logins.byHash == nil {
		z.logins.byHash = map[[sha256.Size]byte]*consoleLogin{}
	}
	z.logins.byHash[sha256.Sum256([]byte(token))] = login
}

// LogOut ends the login of a request, if it has one, and deletes its cookie.
func (z *Authorizer) LogOut(w http.ResponseWriter, r *http.Request) {
	if l := z.loginOf(r); l != nil {
		l.cancel()
	}
	setCookie(w, r, "", -1)
}

// lifetimeOf returns a context that is canceled when the stored user among ids is removed.
func (z *Authorizer) lifetimeOf(ids []messages.Identity) context.Context {
	for _, id := range ids {
		if id.Scheme == auth.SchemeSASL {
			return z.o.Auth.StoredUsers().Lifetime(id.ID)
		}
	}
	return context.Background()
}

// AfterRevocation calls f when the caller of an authorized request logs out, or its user is removed or demoted, unless stop is called
// first. Only a handler that outlives the request's context needs it.
func AfterRevocation(r *http.Request, f func()) (stop func() bool) {
	return context.AfterFunc(cmp.Or(CallerOf(r.Context()).lifetime, context.Background()), f)
}

// untilRevoked returns the context for a caller's request. It is canceled by a logout or the removal of the user, which ends streams.
func untilRevoked(ctx context.Context, c *Caller) context.Context {
	if c.lifetime == nil || c.lifetime.Done() == nil {
		return ctx
	}
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(c.lifetime, cancel)
	context.AfterFunc(ctx, func() { stop() })
	return ctx
}
