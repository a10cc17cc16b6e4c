package config

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/security/login"
)

// Posture describes how a server is protected.
type Posture struct {
	// Open has one clause for each protection that a port lacks although other machines can reach it.
	Open []string
	// Settings holds the security settings that all members should share, by key. It contains no secrets.
	Settings map[string]string
	// Secrets holds a short fingerprint of each shared setting that must not be shown, by name.
	Secrets map[string]string
	// LoginError is why the JAAS file cannot be loaded in its current state, or nil.
	LoginError error
}

// sharedSecurityKeys are the keys whose effect depends on the member that a caller reaches if their values differ.
var sharedSecurityKeys = strings.Fields(`sessionRequireClientSASLAuth enforce.auth.enabled enforce.auth.schemes skipACL superUser
	X509AuthenticationProvider.superUser allowSaslFailedClients ssl.clientAuth sslQuorum portUnification ssl.quorum.clientAuth
	ssl.quorum.hostnameVerification quorum.auth.enableSasl quorum.auth.learnerRequireSasl quorum.auth.serverRequireSasl admin.auth
	admin.forceHttps admin.needClientAuth admin.snapshot.enabled admin.restore.enabled sasl.rootUsers`)

// Posture returns the server's security posture. It reads the JAAS file.
func (c *Config) Posture() Posture {
	p := Posture{Open: c.openPorts(), Settings: map[string]string{}, Secrets: map[string]string{}}
	for _, key := range keyTable {
		if key.bind != nil && !key.family && slices.Contains(sharedSecurityKeys, key.name) {
			p.Settings[key.name] = cmp.Or(shownValue(key.name, key.format(c)), "unset")
		}
	}
	p.Settings["plaintext clients"] = fmt.Sprint(c.ClientListen() != "")
	a := &c.AdminAccess
	for name, list := range map[string][]string{
		"admin.viewers": a.Viewers, "admin.operators": a.Operators, "admin.admins": a.Admins, "superUser.*": c.SASL.SuperUsers,
		"DigestAuthenticationProvider.superDigest": {c.Access.SuperDigest},
	} {
		p.Secrets[name] = login.Fingerprint(list)
	}
	if token, err := c.JoinToken(); err == nil {
		p.Secrets["the join token"] = login.Fingerprint([]string{token})
	}
	if users, err := c.loginUsers(); err == nil {
		p.Secrets["the SASL users or their passwords"] = login.Fingerprint(users)
	}
	if c.SASL.LoginFile != "" {
		_, p.LoginError = c.ClientLogin(nil)
		if p.LoginError == nil && c.QuorumSASL.Enabled && c.Ensemble.Distributed() {
			_, p.LoginError = c.QuorumLogin(func() []string { return nil }, nil)
		}
	}
	return p
}

// loginUsers returns the configured SASL users as name=password.
func (c *Config) loginUsers() (users []string, err error) {
	s := &c.SASL
	if s.Users != "" {
		passwords := splitUsers(s.Passwords)
		for i, name := range splitUsers(s.Users) {
			if i < len(passwords) {
				users = append(users, name+"="+passwords[i])
			}
		}
		return users, nil
	}
	if s.LoginFile == "" {
		return nil, nil
	}
	if users, err = login.Users(c.loginOptions(s.Section)); errors.Is(err, login.ErrNoSection) {
		return nil, nil
	}
	return users, err
}

func (c *Config) openPorts() []string {
	open := []string{}
	add := func(applies bool, text string) {
		if applies {
			open = append(open, text)
		}
	}
	plain := c.ClientListen() != "" && !IsLoopback(c.Client.Address)
	secure := c.SecureListen() != "" && !IsLoopback(c.Client.SecureAddress)
	schemes := c.Access.RequiredSchemes()
	anonymous := len(schemes) == 0 || slices.ContainsFunc(schemes, func(s string) bool { return s != auth.SchemeSASL && s != auth.SchemeX509 })
	add(anonymous && (plain || secure && c.ClientTLS.ClientAuth != "NEED"), "clients need no login")
	add(plain, "clients can connect without TLS")
	add((plain || secure) && c.Access.SkipACL, "ACLs are not checked")
	if self, ok := c.Ensemble.Self(); ok && c.Ensemble.Distributed() {
		reached := c.Ensemble.ListenOnAllIPs
		for _, address := range self.Addresses {
			reached = reached || !IsLoopback(address.Host)
		}
		add(reached && !quorumRequiresCerts(c) && !c.QuorumSASL.ServerRequired, "any host can act as a member")
		add(reached && !c.QuorumTLS.Enabled, "traffic between members is not encrypted")
	}
	admin := c.Admin.Enabled && !IsLoopback(c.Admin.Address) && !c.AdminTLS.NeedClient
	add(admin && !c.AdminAccess.Required, "the admin port needs no login")
	add(admin && !c.AdminTLS.Force, "the admin port accepts requests without TLS")
	metrics := c.Metrics.Enabled && !IsLoopback(c.Metrics.Host) && (c.MetricsPlain() || !c.AdminTLS.MetricsNeedClient)
	add(metrics && !c.AdminAccess.Required, "the metrics port needs no login")
	add(metrics && c.MetricsPlain(), "the metrics port accepts requests without TLS")
	return open
}
