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
func (a *Server) whatStrangersSee(feed bool) string {
	what := "read paths, sessions, clients' addresses and settings"
	switch {
	case a.console == nil:
	case a.env.Config.Console.Write:
		what += ", read and change nodes by the console as far as ACLs allow"
	default:
		what += ", read nodes by the console as far as ACLs allow"
	}
	if feed {
		what += ", read all data at /feed whatever its ACLs are"
	}
	if a.env.MoveLeader != nil {
		what += ", move the leader, remove members"
	}
	return what + " and reset figures"
}

// warnOpen logs a warning if a non-loopback port is open to everyone or receives passwords unencrypted.
func (a *Server) warnOpen(p *httpPort, key, what string) {
	at, ok := p.listener.Addr().(*net.TCPAddr)
	switch {
	case !ok || at.IP.IsLoopback() || p.secure != nil && p.secure.needCert:
	case !a.env.Config.AdminAccess.Required:
		a.log.Warn().Msgf("whoever reaches %s may %s: set admin.auth=true, which asks for a user, or %s=127.0.0.1", at, what, key)
	case p.secure == nil:
		a.log.Warn().Msgf("passwords come to %s unencrypted: set admin.forceHttps=true or metricsProvider.httpsPort, or %s=127.0.0.1", at, key)
	}
}
