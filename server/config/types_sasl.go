package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/security/login"
	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
	"github.com/troupekeeper/troupe/messages"
)

// SASL configures SASL authentication of clients, including superusers.
type SASL struct {
	LoginFile     string // path of the JAAS file; empty means none
	Section       string // JAAS section for verifying clients
	Users         string // comma-separated user names; replaces Section
	Passwords     string // passwords of Users, in the same order
	KeepFailed    bool   // keep a client connected after its authentication has failed
	SuperUser     string // empty means none
	SuperUsers    []string
	SuperPassword string // password of the user super; empty means the one in the JAAS section
	AnyUser       string // ACL id that matches every SASL-authenticated client; empty means none
	RootUsers     string // comma-separated users that own the root of a new database

	InitialUsers string // path of the file with the first stored users; empty means none
	StoredUsers  bool   // the ensemble has stored users, so clients can log in without a JAAS file
}

// RootACL returns the ACL for the root of a new database, or nil if the root stays open.
func (s *SASL) RootACL() (acl []messages.ACL) {
	for _, user := range splitUsers(s.RootUsers) {
		entry := messages.ACL{Perms: messages.PermAll, ID: messages.Identity{Scheme: auth.SchemeSASL, ID: user}}
		if !slices.Contains(acl, entry) {
			acl = append(acl, entry)
		}
	}
	return acl
}

// SASLScheme creates the sasl authentication scheme, or returns nil if it is not enabled. The JAAS file is loaded now and reloaded when
// it changes; see login.Options. An error names the key and the problem in the file.
func (c *Config) SASLScheme(changed func(error)) (*auth.SASL, error) {
	mechanism, err := c.ClientLogin(changed)
	if err != nil || mechanism == nil && !c.namesSASL() {
		return nil, err
	}
	names, err := c.UserNames()
	if err != nil {
		return nil, err
	}
	s := c.StoredUsersScheme()
	s.Mechanism, s.Name = mechanism, names.User
	return s, nil
}

// StoredUsersScheme creates the sasl scheme for a server on which only stored users can log in, because SASLScheme returns nil.
func (c *Config) StoredUsersScheme() *auth.SASL {
	s, logins := &c.SASL, c.Access.RequiredSchemes()
	return &auth.SASL{
		Supers: slices.Concat([]string{s.SuperUser}, s.SuperUsers), AnyUser: s.AnyUser, KeepFailed: s.KeepFailed,
		CertLogins: slices.Contains(logins, auth.SchemeSASL) && slices.Contains(logins, auth.SchemeX509),
	}
}

// ClientLogin creates the SASL mechanism that verifies clients, or returns nil if none is configured. The changed callback is passed to
// login.Options.
func (c *Config) ClientLogin(changed func(error)) (sasl.Mechanism, error) {
	s := &c.SASL
	if s.Users != "" {
		users, err := pairUsers(s.Users, s.Passwords)
		if err != nil {
			return nil, c.Wrong("sasl.users", err.Error())
		}
		return digestmd5.NewServer(digestmd5.Clients, users), nil
	}
	if s.LoginFile == "" {
		return nil, nil
	}
	o := c.loginOptions(s.Section)
	o.SuperPassword, o.Changed = s.SuperPassword, changed
	m, err := login.Server(o)
	if errors.Is(err, login.ErrNoSection) && (!c.needsSASL() || s.storesUsers()) {
		return nil, nil // the file may be meant only for other programs or for quorum SASL
	}
	if err != nil {
		return nil, c.Unusable("java.security.auth.login.config", err)
	}
	return m, nil
}

// loginOptions returns the options for a section of the JAAS file. As in Java, ${name} in the file can be set with -Dname=value.
func (c *Config) loginOptions(section string) login.Options {
	return login.Options{
		Path: c.SASL.LoginFile, Section: section,
		Kerberos: login.Kerberos{Conf: c.Kerberos.Source(), Principal: c.Kerberos.Principal},
		Property: func(name string) (string, bool) {
			if value, ok := c.properties[name]; ok {
				return value, true
			}
			return login.SystemProperty(name)
		},
	}
}

// namesSASL reports whether an authProvider.* key enables the sasl scheme.
func (c *Config) namesSASL() bool { return c.hasProvider(saslProvider) }

// RequiredSchemes returns the schemes that satisfy the authentication requirement: every client must authenticate with at least one of
// them. It returns nil if authentication is optional.
func (a *Access) RequiredSchemes() []string {
	switch {
	case a.RequireClientSASL:
		return []string{auth.SchemeSASL}
	case a.EnforceAuth:
		return slices.Clone(a.EnforceSchemes)
	}
	return nil
}

// requiresSASL reports whether clients must authenticate with SASL.
func (c *Config) requiresSASL() bool {
	return c.Access.RequireClientSASL || c.Access.EnforceAuth && slices.Equal(c.Access.EnforceSchemes, []string{auth.SchemeSASL})
}

func (c *Config) needsSASL() bool {
	return c.namesSASL() || c.requiresSASL() || c.IsSet("sasl.serverconfig")
}

// pairUsers pairs a list of user names with a list of passwords. As in Bitnami's image, entries are separated by commas, semicolons or
// spaces.
func pairUsers(names, passwords string) (func(user string) (string, bool), error) {
	users, secrets := splitUsers(names), splitUsers(passwords)
	if len(users) != len(secrets) {
		return nil, fmt.Errorf("found %d user names but %d passwords", len(users), len(secrets))
	}
	known := make(map[string]string, len(users))
	for i, user := range users {
		known[user] = secrets[i]
	}
	return func(user string) (string, bool) { p, ok := known[user]; return p, ok }, nil
}

func splitUsers(list string) []string {
	return strings.FieldsFunc(list, func(c rune) bool { return strings.ContainsRune(",; ", c) })
}

const loginRemedy = "no JAAS file is configured: set java.security.auth.login.config in the configuration file, or pass " +
	"-Djava.security.auth.login.config=<path> in JVMFLAGS; if the ensemble has stored users, set users.stored=true"

func (s *SASL) storesUsers() bool { return s.InitialUsers != "" || s.StoredUsers }

// validateSASL checks that clients are able to authenticate if SASL is required or enabled.
func (l *loader) validateSASL() {
	c := l.cfg
	for _, name := range l.sortedNames() {
		if strings.HasPrefix(name, "superUser.") {
			c.SASL.SuperUsers = append(c.SASL.SuperUsers, l.entries[name].value)
		}
	}
	if c.SASL.LoginFile != "" || c.SASL.Users != "" || c.SASL.storesUsers() {
		return
	}
	switch {
	case c.Access.RequireClientSASL:
		l.fail("sessionRequireClientSASLAuth", "no client could authenticate because "+loginRemedy)
	case c.requiresSASL():
		l.fail("enforce.auth.schemes", "no client could authenticate because "+loginRemedy)
	case c.SASL.RootUsers != "":
		l.fail("sasl.rootUsers", "these users could not authenticate because "+loginRemedy)
	case c.namesSASL():
		l.warnings = append(l.warnings, Warning{Source: l.in.path, Text: "clients cannot authenticate with SASL because " + loginRemedy})
	}
}
