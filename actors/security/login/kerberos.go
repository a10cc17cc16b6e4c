package login

import (
	"cmp"
	"strings"

	"github.com/troupekeeper/troupe/actors/security/jaas"
	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/actors/security/sasl/gssapi"
)

// Kerberos holds the Kerberos settings that are not part of the JAAS file.
type Kerberos struct {
	Conf gssapi.ConfSource // location of krb5.conf
	// Servers is the service principal of the servers that a client connects to. _HOST is replaced by the host name. The default is
	// zookeeper/_HOST.
	Servers string
	// ExactHost makes clients use the host name as dialed instead of its canonical DNS name.
	ExactHost bool
}

// kerberos creates the GSSAPI mechanism that a section's Krb5LoginModule describes. Options that only control when Java logs in, or
// whether it prompts for a password, are ignored.
func kerberos(m jaas.Module, server bool, o Options) (sasl.Mechanism, error) {
	conf, err := gssapi.ReadConf(o.Kerberos.Conf)
	if err != nil {
		return nil, o.errorAt(m.Line, err.Error())
	}
	is := func(name string) bool { return strings.EqualFold(m.Options[name], "true") }
	principal, keytab := m.Options["principal"], ""
	if is("useKeyTab") {
		keytab = cmp.Or(m.Options["keyTab"], conf.Keytab())
	}
	var mechanism sasl.Mechanism
	switch {
	case server && (keytab == "" || principal == ""):
		return nil, o.errorAt(m.Line, `expected useKeyTab=true, keyTab="<path>" and principal="zookeeper/<host>@<REALM>"`)
	case server:
		mechanism, err = gssapi.NewServer(gssapi.ServerOptions{Conf: conf, Principal: principal, Keytab: keytab})
	case !is("useTicketCache") && (keytab == "" || principal == ""):
		return nil, o.errorAt(m.Line, "expected useKeyTab=true, keyTab=\"<path>\" and principal=\"<user>@<REALM>\", or useTicketCache=true to "+
			"use tickets from kinit")
	default:
		if principal == "" {
			keytab = "" // use the principal of the credential cache
		}
		mechanism, err = gssapi.NewClient(gssapi.ClientOptions{
			Conf: conf, Principal: principal, Keytab: keytab, Cache: m.Options["ticketCache"], Server: o.Kerberos.Servers,
			ExactHost: o.Kerberos.ExactHost,
		})
	}
	if err != nil {
		return nil, o.errorAt(m.Line, err.Error())
	}
	return mechanism, nil
}
