package config

import (
	"github.com/troupekeeper/troupe/actors/security/kerberosname"
	"github.com/troupekeeper/troupe/actors/security/sasl/gssapi"
)

// Kerberos holds the location of krb5.conf and the rules that map principals to SASL user names.
type Kerberos struct {
	ConfFile     string // path of krb5.conf; empty means Kerberos's default locations
	Realm        string // default realm; empty means the one in krb5.conf
	KDC          string // KDC hosts of Realm, separated by colons
	Principal    string // overrides the principal in the JAAS file; empty means no override
	Required     bool   // fail at startup if there is no default realm
	Rules        string // auth_to_local rules, which map principals to short names
	RemoveHost   bool   // strip the host from principals
	RemoveRealm  bool   // strip the realm from principals
	CanonicalDNS bool   // use a member's canonical DNS name in its principal instead of the configured host name
}

// Source returns the location of krb5.conf and the settings that override it.
func (k Kerberos) Source() gssapi.ConfSource {
	return gssapi.ConfSource{File: k.ConfFile, Realm: k.Realm, KDC: k.KDC}
}

// UserNames returns the mapper from authenticated SASL names to user names, which applies to every mechanism. It reads the default
// realm from krb5.conf. An error names the invalid key and, where applicable, the rule.
func (c *Config) UserNames() (*kerberosname.Mapper, error) {
	k := &c.Kerberos
	realm, source := "", ""
	conf, err := gssapi.ReadConf(k.Source())
	if err == nil {
		realm, source = conf.DefaultRealm(), conf.File()
	}
	if k.Required && err != nil {
		return nil, c.Unusable("requireKerberosConfig", err)
	}
	if k.Required && realm == "" {
		return nil, c.Wrong("requireKerberosConfig", source+" has no default_realm: set one in its [libdefaults] section, or remove this setting")
	}
	mapper, err := kerberosname.New(kerberosname.Options{
		Rules: k.Rules, DefaultRealm: realm, RemoveHost: k.RemoveHost, RemoveRealm: k.RemoveRealm,
	})
	if err != nil {
		return nil, c.Wrong("security.auth_to_local", err.Error())
	}
	return mapper, nil
}
