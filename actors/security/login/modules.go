package login

import (
	"errors"
	"strings"

	"github.com/troupekeeper/troupe/actors/security/sasl"
)

// runModules follows Java's login through the modules of a section. ZooKeeper uses Kerberos if a Kerberos module succeeds, and
// DIGEST-MD5 otherwise. The result is the Kerberos mechanism, or else nil and the other modules that ran. Those always succeed, as
// ZooKeeper's DigestLoginModule and Kafka's modules do.
func (o *Options) runModules(s *Section, server bool) (mechanism sasl.Mechanism, ran []Module, err error) {
	for i, m := range s.Modules {
		if isKerberos(m) {
			// The last module is treated as mandatory if no other has succeeded, because the login would fail without it.
			mayFail := (m.Flag == "optional" || m.Flag == "sufficient") && (len(ran) > 0 || i < len(s.Modules)-1)
			mechanism, err = kerberos(m, server, mayFail, *o)
			if !errors.Is(err, errSkipped) {
				return mechanism, nil, err
			}
			continue
		}
		if ran = append(ran, m); m.Flag == "sufficient" {
			break
		}
	}
	return nil, ran, nil
}

// errSkipped means that a Kerberos module has no credentials, and that its flag lets the login continue without it.
var errSkipped = errors.New("no Kerberos credentials")

// isKerberos matches only the end of the class name, because other Java vendors use their own packages. It recognizes a subclass by its
// options.
func isKerberos(m Module) bool {
	if strings.HasSuffix(m.Class, ".DigestLoginModule") || strings.HasPrefix(m.Class, "org.apache.kafka.") {
		return false
	}
	return strings.HasSuffix(m.Class, ".Krb5LoginModule") || isTrue(m, "useKeyTab") || isTrue(m, "useTicketCache")
}

// addsPrincipal reports whether m is one of the JDK's other modules, such as UnixLoginModule. ZooKeeper mistakes the principal that they
// add for a Kerberos principal, and then accepts no password.
func addsPrincipal(m Module) bool {
	return strings.HasPrefix(m.Class, "com.sun.security.auth.module.")
}

func isTrue(m Module, option string) bool { return strings.EqualFold(m.Options[option], "true") }

// firstOption returns an option's value in the first module that has it.
func firstOption(modules []Module, name string) (value string, found bool) {
	for _, m := range modules {
		if value, found = m.Options[name]; found {
			break
		}
	}
	return value, found
}
