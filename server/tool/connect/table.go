package connect

import (
	"slices"
	"strings"
)

// row describes one setting. Its name is both the flag name and the key in a profile.
type row struct {
	name     string
	usage    string // help text of the flag; empty if the setting has no flag
	takes    string // placeholder for the value in the help
	kind     kind
	secret   bool   // the value contains a password
	property string // equivalent Java property in zkCli's configuration
}

type kind uint8

const (
	word kind = iota
	yesNo
	path // relative to the file that contains it
	list // may be set several times
)

// Names of the settings that are used outside the table.
const (
	server     = "server"
	admin      = "admin"
	timeout    = "timeout"
	auth       = "auth"
	authFile   = "auth-file"
	tlsOn      = "tls"
	trust      = "tls-trust-store"
	key        = "tls-key-store"
	checkHost  = "tls-check-host"
	saslUser   = "sasl-user"
	saslPrefix = "sasl" // followed by withPassword or withPasswordFile
	kerberos   = "kerberos"
	jaas       = "jaas"
	section    = "jaas-section"

	// Suffixes for the name of a keystore or truststore setting.
	withPassword     = "-password"
	withPasswordFile = "-password-file"
	withType         = "-type"
)

// table lists the settings in the order of the help. Each command defines its own flags for the first three.
var table = []row{
	{name: server},
	{name: admin},
	{name: timeout},
	{name: auth, kind: list, secret: true, takes: "CREDENTIAL", usage: "credentials as scheme:credential; digest:USER prompts for the " +
		"password; set $TROUPE_AUTH instead to keep the password off the command line"},
	{name: authFile, kind: path, takes: "FILE", usage: "file with credentials, one per line"},
	{name: tlsOn, kind: yesNo, property: "zookeeper.client.secure", usage: "connect over TLS (implied by --tls-trust-store, --tls-key-store " +
		"and --tls-check-host)"},
	{name: trust, kind: path, property: "zookeeper.ssl.trustStore.location",
		takes: "FILE", usage: "truststore with the CAs that issue server certificates (PEM, PKCS12, JKS); defaults to the system's CAs"},
	{name: trust + withPasswordFile, kind: path, property: "zookeeper.ssl.trustStore.passwordPath",
		takes: "FILE", usage: "file that contains the truststore password; or put the password itself in $TROUPE_TLS_TRUST_STORE_PASSWORD"},
	{name: trust + withPassword, secret: true, property: "zookeeper.ssl.trustStore.password"},
	{name: trust + withType, property: "zookeeper.ssl.trustStore.type"},
	{name: key, kind: path, property: "zookeeper.ssl.keyStore.location",
		takes: "FILE", usage: "keystore with your client certificate and private key (PEM, PKCS12, JKS)"},
	{name: key + withPasswordFile, kind: path, property: "zookeeper.ssl.keyStore.passwordPath",
		takes: "FILE", usage: "file that contains the keystore password; or put the password itself in $TROUPE_TLS_KEY_STORE_PASSWORD"},
	{name: key + withPassword, secret: true, property: "zookeeper.ssl.keyStore.password"},
	{name: key + withType, property: "zookeeper.ssl.keyStore.type"},
	{name: checkHost, kind: yesNo, property: "zookeeper.ssl.hostnameVerification",
		usage: "verify that the server's certificate matches its host name"},
	{name: saslUser, takes: "USER", usage: "authenticate as this user with SASL DIGEST-MD5; prompts for the password if none is configured"},
	{name: saslPrefix + withPasswordFile, kind: path, takes: "FILE",
		usage: "file that contains the password for --sasl-user; or put the password itself in $TROUPE_SASL_PASSWORD"},
	{name: saslPrefix + withPassword, secret: true},
	{name: kerberos, kind: yesNo, usage: "authenticate with Kerberos, using the tickets from kinit"},
	{name: jaas, kind: path, property: "java.security.auth.login.config",
		takes: "FILE", usage: "JAAS configuration file to authenticate with, as the Java client does"},
	{name: section, property: "zookeeper.sasl.clientconfig", takes: "NAME",
		usage: `section of the --jaas file to use instead of the "Client" section`},
}

func lookup(name string) *row {
	i := slices.IndexFunc(table, func(r row) bool { return r.name == name })
	if i < 0 {
		panic("unknown setting " + name)
	}
	return &table[i]
}

// isSecret reports whether the value of key must be kept secret.
func isSecret(key string) bool {
	return slices.ContainsFunc(table, func(r row) bool { return r.name == key && r.secret })
}

// names returns the names of all settings.
func names() []string {
	all := make([]string, len(table))
	for i, r := range table {
		all[i] = r.name
	}
	return all
}

// variable returns the name of a setting's environment variable.
func variable(name string) string {
	return "TROUPE_" + strings.ToUpper(strings.ReplaceAll(name, "-", "_"))
}
