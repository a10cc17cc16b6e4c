package login

import (
	"cmp"
	"errors"
	"io/fs"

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
	// Principal, if not empty, overrides the principal in the JAAS file (sun.security.krb5.principal).
	Principal string
}

// kerberos creates the GSSAPI mechanism that a Krb5LoginModule describes. Options that only control when Java logs in, or whether it
// prompts for a password, are ignored. If mayFail is true and the module has no credentials, the error is errSkipped. No other failure is
// skipped, because a server would then accept passwords where ZooKeeper requires Kerberos.
func kerberos(m Module, server, mayFail bool, o Options) (sasl.Mechanism, error) {
	conf, err := gssapi.ReadConf(o.Kerberos.Conf)
	if err != nil {
		return nil, o.errorAt(m.Line, err.Error())
	}
	principal, keytab := cmp.Or(o.Kerberos.Principal, m.Options["principal"]), ""
	if isTrue(m, "useKeyTab") && principal != "" {
		keytab = cmp.Or(m.Options["keyTab"], conf.Keytab())
	}
	var mechanism sasl.Mechanism
	if server {
		mechanism, err = kerberosServer(m, mayFail, gssapi.ServerOptions{Conf: conf, Principal: principal, Keytab: keytab})
	} else {
		mechanism, err = kerberosClient(m, mayFail, gssapi.ClientOptions{
			Conf: conf, Principal: principal, Keytab: keytab, Cache: m.Options["ticketCache"], Server: o.Kerberos.Servers,
			ExactHost: o.Kerberos.ExactHost,
		})
	}
	if err != nil && !errors.Is(err, errSkipped) {
		return nil, o.errorAt(m.Line, err.Error())
	}
	return mechanism, err
}

func kerberosServer(m Module, mayFail bool, o gssapi.ServerOptions) (sasl.Mechanism, error) {
	// Java's login can succeed without a keytab if the module uses the credential cache or does not contact the KDC.
	_, setsInitiator := m.Options["isInitiator"]
	mayFail = mayFail && !isTrue(m, "useTicketCache") && (!setsInitiator || isTrue(m, "isInitiator"))
	if o.Keytab == "" && mayFail {
		return nil, errSkipped
	}
	if o.Keytab == "" {
		return nil, errors.New(`expected useKeyTab=true, keyTab="<path>" and principal="zookeeper/<host>@<REALM>"`)
	}
	server, err := gssapi.NewServer(o)
	if mayFail && errors.Is(err, fs.ErrNotExist) {
		return nil, errSkipped
	}
	return server, err
}

func kerberosClient(m Module, mayFail bool, o gssapi.ClientOptions) (sasl.Mechanism, error) {
	err := errors.New(`expected useKeyTab=true, keyTab="<path>" and principal="<user>@<REALM>", or useTicketCache=true to use tickets ` +
		"from kinit")
	hasKeytab := o.Keytab != ""
	if hasKeytab {
		var client *gssapi.Client
		if client, err = gssapi.NewClient(o); err == nil {
			return client, nil
		}
	}
	if isTrue(m, "useTicketCache") {
		o.Keytab = ""
		client, cacheErr := gssapi.NewClient(o)
		switch {
		case !hasKeytab && !mayFail:
			return client, cacheErr // the user may run kinit later
		case cacheErr == nil && client.HasCredentials():
			return client, nil
		}
	}
	if mayFail {
		return nil, errSkipped
	}
	return nil, err
}
