package connection

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// logins is the state of a connection's logins as stored users.
type logins struct {
	encrypted     bool // the connection uses TLS
	wrongPassword bool // an auth packet has named a stored user with another password
	inProgress    bool // a SASL exchange has started and not finished
	missing       bool // a request was refused for lack of a login
	// claimed is the known user whose password was wrong, in an auth packet or with SASL.
	claimed string
	// unwatched has a function for each login whose user the actor does not watch yet; see removable.
	unwatched []func(onRemoval func()) (stop func() bool)
	untrack   []func() // the results of users.Directory.TrackLogin
}

// ignoredPassword is the event that a client has sent a stored user's name and a password without TLS.
type ignoredPassword struct{ user string }

// warning describes a problem that does not close the connection, such as a failed login.
type warning string

// noticeLogin returns that event, except for an operator, whose command tries SASL on every server.
func (c *Conn) noticeLogin(text string) messages.Outbox {
	if c.operator {
		return nil
	}
	return messages.Outbox{}.To(slotNotice, warning(text))
}

// logInByDigest adds the identities of a stored user to ids if digest credentials have that user's password. It requires TLS, because
// these credentials are cleartext.
//
// Another password is not an error, since it may belong to a digest ACL. It does use up the connection's attempt, so each guess costs a
// new connection, as with SASL.
func (c *Conn) logInByDigest(ids []messages.Identity, credentials string) ([]messages.Identity, error) {
	name, password, complete := strings.Cut(credentials, ":")
	directory, user := c.auth.StoredUsers(), messages.Identity{Scheme: auth.SchemeSASL, ID: name}
	if !complete || !c.logins.encrypted || c.logins.wrongPassword || slices.Contains(ids, user) || directory.Refresh() == nil {
		return ids, nil
	}
	lifetime := directory.Lifetime(name) // precedes the check, so that a concurrent removal is not missed
	storedOnly := auth.SASL{Users: directory}
	if proven, known := storedOnly.Login(name, password); len(proven) == 0 {
		if known {
			c.logins.wrongPassword = true
			c.logins.claimed = name
		}
		return ids, nil
	}
	withUser, err := c.auth.Proved(c.peer, ids, name)
	if len(withUser) > len(ids) {
		c.logins.unwatched = append(c.logins.unwatched, func(f func()) func() bool { return context.AfterFunc(lifetime, f) })
		c.logins.untrack = append(c.logins.untrack, directory.TrackLogin(name, digestmd5.Clients.Secrets(name, password)[0], c.peer.Remote))
	}
	return withUser, err
}

// noticeIgnoredPassword returns an event if an auth packet would have been a login with TLS, and no refusal will report that.
func (c *Conn) noticeIgnoredPassword(p *jute.AuthPacket) messages.Outbox {
	name, _, _ := strings.Cut(string(p.Auth), ":")
	_, stored := c.auth.StoredUsers().Table().Find(name)
	loggedIn := slices.Contains(c.identities, messages.Identity{Scheme: auth.SchemeSASL, ID: name})
	if p.Scheme != messages.SchemeDigest || !stored || loggedIn || c.logins.encrypted || !c.allowed() {
		return nil
	}
	return messages.Outbox{}.To(slotNotice, ignoredPassword{name})
}

// refuseWithoutLogin fails a request of a client that lacks the required login, and closes the connection.
func (c *Conn) refuseWithoutLogin(r *messages.Request) {
	c.fail(r, c.needsAuthCode(r.Op, r.Body))
	why := messages.EndLoginMissing
	if c.logins.inProgress {
		why = messages.EndLoginUnfinished
	} else if c.logins.wrongPassword {
		why = messages.EndLoginFailed
	}
	c.close(why, fmt.Sprintf("not authenticated by any of %v (enforce.auth.schemes)", c.opts.RequireScheme), false)
	c.logins.missing = true
}

// loginAdvice describes what a refused client has presented, and the remedy.
func (c *Conn) loginAdvice() string {
	digest := slices.ContainsFunc(c.identities, func(id messages.Identity) bool { return id.Scheme == messages.SchemeDigest })
	switch {
	case c.logins.inProgress && c.logins.missing:
		return "the client sent a request before its SASL login had finished: its library must wait for the login"
	case c.logins.inProgress:
		return "its SASL login had not finished: check the client's log for the cause"
	case !slices.Contains(c.opts.RequireScheme, auth.SchemeSASL):
		return "configure the client for one of these schemes"
	case c.logins.wrongPassword:
		return "the client sent a wrong password for a stored user (addauth digest): correct its password"
	case digest && !c.logins.encrypted:
		return "the client sent a password (addauth digest) without TLS: use TLS and a stored user, or log in with SASL"
	case digest:
		return "the client sent a password (addauth digest) for a name that is not a stored user: correct the name, or run troupe user add"
	case c.peer.Certificate != nil:
		return "the client presented only a certificate, which is not a login here: give it a user and password (troupe help applications)"
	}
	return "the client presented no login: give it a user and password (troupe help applications)"
}
