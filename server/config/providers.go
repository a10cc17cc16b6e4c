package config

import "strings"

// Class names of ZooKeeper's authentication providers, as used in authProvider.* keys.
const (
	authClasses      = "org.apache.zookeeper.server.auth."
	saslProvider     = authClasses + "SASLAuthenticationProvider"
	x509Provider     = authClasses + "X509AuthenticationProvider"
	ensembleProvider = authClasses + "EnsembleAuthenticationProvider"
)

// collectProviders records the class names of the authProvider.* keys for the authentication registry, and warns about unknown classes.
func (l *loader) collectProviders() {
	for _, name := range l.sortedNames() {
		suffix, ok := strings.CutPrefix(name, "authProvider.")
		if !ok {
			continue
		}
		if l.cfg.Access.AuthProviders == nil {
			l.cfg.Access.AuthProviders = map[string]string{}
		}
		entry := l.entries[name]
		l.cfg.Access.AuthProviders[suffix] = entry.value
		switch entry.value {
		case saslProvider, x509Provider, ensembleProvider, authClasses + "DigestAuthenticationProvider", authClasses + "IPAuthenticationProvider":
		default:
			l.warn(entry.origin, entry.key, "has no effect: Troupe cannot load Java classes. The digest, ip, sasl, x509 and ensemble schemes are "+
				"built in; a Go program that embeds the server can add others")
		}
	}
}

// hasProvider reports whether an authProvider.* key names class.
func (c *Config) hasProvider(class string) bool {
	for _, named := range c.Access.AuthProviders {
		if strings.EqualFold(named, class) {
			return true
		}
	}
	return false
}

// AsksForEnsembles reports whether the "ensemble" authentication scheme is enabled. A client uses that scheme to name the ensemble that
// it expects to reach.
func (c *Config) AsksForEnsembles() bool {
	return len(c.Access.EnsembleNames) > 0 || c.hasProvider(ensembleProvider)
}
