package admin

import (
	"net"

	"github.com/troupekeeper/troupe/server/admin/access"
	"github.com/troupekeeper/troupe/server/config"
)

// newAuthorizer creates an Authorizer from the configuration. With needCert, it admits only callers with a client certificate.
func (a *Server) newAuthorizer(needCert bool) *access.Authorizer {
	c := a.env.Config.AdminAccess
	return access.New(access.Options{
		Certificate: needCert,
		Auth:        a.env.Auth, RootACL: a.env.RootACL, Closed: c.Required, ForwardedFor: c.ForwardedFor, Runtime: a.env.Runtime, Log: a.log,
		StoredRootACL: a.storedRootACL,
		Roles: access.Roles{
			Viewers: config.Identities(c.Viewers), Operators: config.Identities(c.Operators), Admins: config.Identities(c.Admins),
		},
	})
}

// anonymousAccess describes what unauthenticated clients can do on an admin port that requires no role.
func (a *Server) anonymousAccess(feed bool) string {
	what := "read paths, sessions, client addresses and settings"
	switch {
	case a.console == nil:
	case a.env.Config.Console.Write:
		what += ", read and change nodes in the console (subject to ACLs)"
	default:
		what += ", read nodes in the console (subject to ACLs)"
	}
	if feed {
		what += ", read all data at /feed regardless of ACLs"
	}
	if a.env.MoveLeader != nil {
		what += ", transfer leadership, remove members"
	}
	return what + " and reset statistics"
}

// warnOpen logs a warning if a non-loopback port is open to everyone or receives passwords unencrypted.
func (a *Server) warnOpen(p *httpPort, key, what string) {
	at, ok := p.listener.Addr().(*net.TCPAddr)
	switch {
	case !ok || at.IP.IsLoopback() || p.secure != nil && p.secure.needCert:
	case !a.env.Config.AdminAccess.Required:
		a.log.Warn().Msgf("anyone who can reach %s can %s: set admin.auth=true to require a login, or set %s=127.0.0.1", at, what, key)
	case p.secure == nil:
		a.log.Warn().Msgf("passwords are sent to %s unencrypted: set admin.forceHttps=true or metricsProvider.httpsPort, or set "+
			"%s=127.0.0.1", at, key)
	}
}
