package access

import (
	"crypto/fips140"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/errcode"
)

// Rejection is the response to an unauthorized request. Text starts with ZooKeeper's wording.
type Rejection struct {
	Status int
	Text   string
	Wait   time.Duration // with StatusTooManyRequests, the delay before the next attempt

	ownLogin bool // the web page has its own login form
	code     errcode.Code
}

// ownLoginHeader is a request header sent by web pages that have their own login form. Rejections of such requests avoid the usual
// WWW-Authenticate challenge. Otherwise the browser would show its own password prompt, while the page kept sending the credentials
// from its form.
const ownLoginHeader = "X-Troupe-Login"

// Header writes the status code and its headers. The caller writes the body.
func (f *Rejection) Header(w http.ResponseWriter) {
	f.code.SetHeader(w)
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

// ServeHTTP sends the rejection as plain text.
func (f *Rejection) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	f.Header(w)
	_, _ = fmt.Fprintln(w, f.Text)
}

// notServing explains why the ACL of / is unknown.
const notServing = "This ZooKeeper instance is not currently serving requests, so it cannot check permissions on /: see `troupe status`"

// sentences joins the parts that are not empty.
func sentences(parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), ". ")
}

// explain returns the rejection for a caller that has neither the role nor an exemption, and counts a failed login.
func (z *Authorizer) explain(c *Caller, rule Rule) *Rejection {
	if !c.authenticated && !c.refused {
		return z.explainAnonymous(c, rule)
	}
	valid := c.verified || c.granted > z.listed(c, c.IDs[:1])
	if valid || c.tried == "" && !c.refused {
		z.log("admin role", c).Stringer("role", c.granted).Stringer("needed", rule.Need).Msg("rejected an HTTP request: insufficient role")
	} else {
		z.loginFailed(c)
	}
	switch {
	case c.rootACL == nil && !c.refused && c.granted == Nobody && c.owner && !z.o.Closed:
		return &Rejection{Status: http.StatusServiceUnavailable, Text: sentences(notServing, z.remedy(c, rule)), code: errcode.NoLeader}
	case !valid && (c.refused || c.basic) && fips140.Enforced():
		return &Rejection{Status: http.StatusUnauthorized, Text: "Not authenticated: the login is wrong, or FIPS 140-only mode forbids its hash"}
	case !valid && (c.refused || c.basic): // a 401 makes a browser prompt for another password
		return &Rejection{Status: http.StatusUnauthorized, Text: sentences("Not authenticated: the user name or password is wrong, or the "+
			"user lacks the role "+rule.Need.String(), z.remedy(c, rule))}
	}
	text := "Not authorized: this requires the role " + rule.Need.String()
	if c.granted > Nobody {
		text += ", but the caller has the role " + c.granted.String()
	}
	return &Rejection{Status: http.StatusForbidden, Text: sentences(text, z.remedy(c, rule))}
}

// explainAnonymous returns the rejection for a caller without credentials. It asks for a password only if one could help.
func (z *Authorizer) explainAnonymous(c *Caller, rule Rule) *Rejection {
	text := "Auth info is missing for the command: it requires the role " + rule.Need.String()
	switch {
	case c.rootACL != nil:
		return &Rejection{Status: http.StatusUnauthorized, Text: sentences(text+", so provide a user name and password", z.remedy(c, rule))}
	case z.hasUsers(rule.Need):
		text += ", so provide a user name and password"
	case c.owner && !z.o.Closed && rule.Exempt == OwnerOfOpenRoot && z.loggedIn(c):
		return &Rejection{Status: http.StatusServiceUnavailable, Text: notServing, code: errcode.NoLeader}
	default:
		text += ", but no such user is configured"
	}
	return &Rejection{Status: http.StatusUnauthorized, Text: sentences(text, z.remedy(c, rule), notServing), code: errcode.NoLeader}
}

// remedy explains how a caller can get access.
func (z *Authorizer) remedy(c *Caller, rule Rule) string {
	list := "admin." + rule.Need.String() + "s"
	grant := "The role is granted to the superuser (superUser or DigestAuthenticationProvider.superDigest) and to the users in " + list
	if z.o.Auth.StoredUsers().Table() != nil {
		grant += ", and with `troupe user passwd NAME --role " + rule.Need.String() + "`"
	}
	if z.o.Closed {
		return grant
	}
	grant = sentences(grant, "Setting "+list+" makes every caller need a role")
	switch {
	case c.obstacle != "":
		return sentences(grant, c.obstacle)
	case rule.Data && !z.loggedIn(c):
		return sentences(grant, "Clients must authenticate with "+strings.Join(z.o.RequiredSchemes, " or ")+
			", so local users need such a login too")
	case c.owner || (rule.Exempt < Owner && c.rootACL != nil && !z.ownsRoot(c.rootACL, nil)):
		return grant
	}
	return sentences(grant, "Alternatively, connect to localhost on the server's machine, as root or as the user that runs the server")
}

func (z *Authorizer) loginFailed(c *Caller) {
	c.repeated = c.proxied != "" && z.repeats.seen(c.proxied)
	if c.repeated {
		return
	}
	z.attempts.failed(c.tried)
	z.log("admin credentials", c).Msg("rejected an HTTP request: invalid credentials")
}

// log starts a log entry for a rejected request. It omits the user name, which could be a password typed into the wrong field.
func (z *Authorizer) log(reason string, c *Caller) *zerolog.Event {
	return engine.Limited(z.o.Runtime).On(&z.o.Log, zerolog.WarnLevel, reason).Str("client", c.Address)
}

// audit records a rejection, with the same rate limit per address and operation as for failed logins. An unknown digest user name may be a
// password typed into the wrong field, so it is recorded only from ZooKeeper's form of the Authorization header, which scripts send.
func (z *Authorizer) audit(c *Caller, operation string) {
	key := network(c.Address) + " " + operation
	if z.o.Audit == nil || z.audited.wait(key) > 0 {
		return
	}
	z.audited.failed(key)
	ids := slices.DeleteFunc(slices.Clone(c.IDs), func(id messages.Identity) bool {
		if slices.Contains(c.fromHeader, id) && (!c.basic || c.passwordUser) {
			return false
		}
		return id.Scheme == messages.SchemeDigest && z.listed(c, []messages.Identity{id}) == z.listed(c, nil)
	})
	z.o.Audit(ids, c.Address, operation, true)
}
