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
	{name: auth, kind: list, secret: true, takes: "CREDENTIAL", usage: "scheme:credential; digest:USER asks for the password; " +
		"$TROUPE_AUTH keeps one from the command line"},
	{name: authFile, kind: path, takes: "FILE", usage: "file with credentials, one a line"},
	{name: tlsOn, kind: yesNo, property: "zookeeper.client.secure", usage: "connect over TLS; the flags that begin so imply it"},
	{name: trust, kind: path, property: "zookeeper.ssl.trustStore.location",
		takes: "FILE", usage: "file with the authorities of servers' certificates (PEM, PKCS12, JKS); without it those of the machine"},
	{name: trust + withPasswordFile, kind: path, property: "zookeeper.ssl.trustStore.passwordPath",
		takes: "FILE", usage: "file with its password; also $TROUPE_TLS_TRUST_STORE_PASSWORD"},
	{name: trust + withPassword, secret: true, property: "zookeeper.ssl.trustStore.password"},
	{name: trust + withType, property: "zookeeper.ssl.trustStore.type"},
	{name: key, kind: path, property: "zookeeper.ssl.keyStore.location",
		takes: "FILE", usage: "file with your certificate and its private key (PEM, PKCS12, JKS)"},
	{name: key + withPasswordFile, kind: path, property: "zookeeper.ssl.keyStore.passwordPath",
		takes: "FILE", usage: "file with its password; also $TROUPE_TLS_KEY_STORE_PASSWORD"},
	{name: key + withPassword, secret: true, property: "zookeeper.ssl.keyStore.password"},
	{name: key + withType, property: "zookeeper.ssl.keyStore.type"},
	{name: checkHost, kind: yesNo, property: "zookeeper.ssl.hostnameVerification",
		usage: "accept only certificates of the host that is connected to"},
	{name: saslUser, takes: "USER", usage: "log in by SASL DIGEST-MD5; the password is asked for, if nothing else has it"},
	{name: saslPrefix + withPasswordFile, kind: path, takes: "FILE",
		usage: "file with the password of --sasl-user; also $TROUPE_SASL_PASSWORD"},
	{name: saslPrefix + withPassword, secret: true},
	{name: kerberos, kind: yesNo, usage: "log in by Kerberos, as whom kinit has made you"},
	{name: jaas, kind: path, property: "java.security.auth.login.config",
		takes: "FILE", usage: "file of Java's login configuration, by which the Java client logs in"},
	{name: section, property: "zookeeper.sasl.clientconfig", takes: "NAME", usage: "section of the file for --jaas instead of Client"},
}

func lookup(name string) *row {
	i := slices.IndexFunc(table, func(r row) bool { return r.name == name })
	if i < 0 {
		panic("no setting " + name)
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
