package admin

import (
	"net"
	"os"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// newAuthorizer creates an Authorizer from the configuration. With needCert, it admits only callers with a client certificate.
func (a *Server) newAuthorizer(needCert bool) *access.Authorizer {
	o := a.accessOptions()
	o.Certificate = needCert
	return access.New(o)
}

func (a *Server) accessOptions() access.Options {
	all, c := a.env.Config, a.env.Config.AdminAccess
	machine, _ := os.Hostname() // IP addresses still work without a host name
	return access.Options{
		Auth: a.env.Auth, RootACL: a.rootACL, StoredRootACL: a.env.StoredRootACL, Closed: c.Required, ForwardedFor: c.ForwardedFor,
		Roles: access.Roles{
			Viewers: config.Identities(c.Viewers), Operators: config.Identities(c.Operators), Admins: config.Identities(c.Admins),
		},
		Superuser:       all.Access.SuperDigest+all.SASL.SuperUser+all.ClientCerts.SuperUser != "" || len(all.SASL.SuperUsers) > 0,
		RequiredSchemes: all.Access.RequiredSchemes(), SafeHost: access.SafeHosts(all.Admin, machine),
		Audit: a.env.Audit.Operator, Runtime: a.env.Runtime, Log: a.log,
	}
}

// anonymousAccess describes what unauthenticated clients can do on an admin port that requires no role.
func (a *Server) anonymousAccess() string {
	what := "read paths, sessions, client addresses and settings"
	switch {
	case !a.env.Config.Console.Enabled:
	case a.env.Config.Console.Write:
		what += ", read and change nodes in the console (subject to ACLs)"
	default:
		what += ", read nodes in the console (subject to ACLs)"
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

// rootACL returns the ACL of /, or false while the server is not serving.
func (a *Server) rootACL() (acl []messages.ACL, ok bool) {
	v := a.env.View()
	if v == nil {
		return nil, false
	}
	if a.env.Config.Access.SkipACL {
		return messages.WorldACL(messages.PermAll), true
	}
	v.Tree.Read(func(t *tree.Tree) {
		root, _ := t.LookupString(messages.RootPath)
		acl = root.ACL()
	})
	if len(acl) == 0 {
		acl = messages.WorldACL(messages.PermAll)
	}
	return acl, true
}
