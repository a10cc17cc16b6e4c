package config

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
)

// TLS holds the TLS settings for one kind of connection. The keys differ only in their prefix, such as "ssl." in ssl.keyStore.location.
type TLS struct {
	KeyStore               string // path of the file with this server's certificate and private key
	KeyStoreType           string // format as configured; empty means auto-detect
	KeyStorePassword       string
	KeyStorePasswordPath   string // path of a file that contains the password
	TrustStore             string // path of the file with the CA certificates; without it, no client certificate is accepted
	TrustStoreType         string
	TrustStorePassword     string
	TrustStorePasswordPath string
	Protocol               string   // highest TLS version, unless Protocols is set
	Protocols              []string // enabled TLS versions; empty means TLSv1.2 up to Protocol
	CipherSuites           []string // Java names; empty means the suites that Go considers secure
	ClientAuth             string   // NEED, WANT or NONE
}

// clientSSL is the prefix of the keys of Config.ClientTLS.
const clientSSL = "ssl."

// keyStoreType returns the table row for the format of a store. ZooKeeper's type BCFKS is parsed, so that it causes no error unless the
// store is used. Loading the store then fails with the command that converts it.
func keyStoreType(name, store string, bind func(*Config) any) *keyRow {
	row := keyWord(name, "", []string{"", "PEM", "JKS", "PKCS12", "BCFKS"}, bind,
		"Format of "+store+". BCFKS is not supported: convert such a file to PKCS12.").means("auto-detected")
	row.unlisted = "BCFKS"
	return row
}

// storeKeys returns the table rows of a store. The function fields returns pointers to its location, type, password and password file.
func storeKeys(store, effect string, fields func(*Config) [4]any) []*keyRow {
	bind := func(i int) func(*Config) any { return func(c *Config) any { return fields(c)[i] } }
	return []*keyRow{
		keyText(store+".location", "", bind(0), effect).secures().ofFile(),
		keyStoreType(store+".type", "that file", bind(1)),
		keyText(store+".password", "", bind(2), "Password of that file.").hidden(),
		keyText(store+".passwordPath", "", bind(3), "File that contains that password. It takes precedence.").ofFile(),
	}
}

// tlsKeys returns the table rows for the fields of a TLS.
func tlsKeys(prefix string, at func(*Config) *TLS) []*keyRow {
	return []*keyRow{
		keyText(prefix+"keyStore.location", "", func(c *Config) any { return &at(c).KeyStore },
			"Keystore: a file with this server's certificate, any intermediate CA certificates, and its private key.").secures().ofFile(),
		keyStoreType(prefix+"keyStore.type", "the keystore", func(c *Config) any { return &at(c).KeyStoreType }),
		keyText(prefix+"keyStore.password", "", func(c *Config) any { return &at(c).KeyStorePassword }, "Password of the keystore.").hidden(),
		keyText(prefix+"keyStore.passwordPath", "", func(c *Config) any { return &at(c).KeyStorePasswordPath },
			"File that contains the keystore password. It takes precedence over keyStore.password.").ofFile(),
		keyText(prefix+"trustStore.location", "", func(c *Config) any { return &at(c).TrustStore },
			"Truststore: a file with the certificates of the CAs that issue client certificates, or with the client certificates "+
				"themselves.").secures().ofFile(),
		keyStoreType(prefix+"trustStore.type", "the truststore", func(c *Config) any { return &at(c).TrustStoreType }),
		keyText(prefix+"trustStore.password", "", func(c *Config) any { return &at(c).TrustStorePassword }, "Password of the "+
			"truststore.").hidden(),
		keyText(prefix+"trustStore.passwordPath", "", func(c *Config) any { return &at(c).TrustStorePasswordPath },
			"File that contains the truststore password. It takes precedence over trustStore.password.").ofFile(),
		keyWord(prefix+"protocol", "TLSv1.3", []string{"TLSv1.3", "TLSv1.2", "TLS"}, func(c *Config) any { return &at(c).Protocol },
			"Highest TLS version to use. Ignored if enabledProtocols is set."),
		keyList(prefix+"enabledProtocols", "", func(c *Config) any { return &at(c).Protocols },
			"TLS versions to enable, separated by commas: TLSv1.2, TLSv1.3.").means("TLSv1.2 up to " + prefix + "protocol"),
		keyList(prefix+"ciphersuites", "", func(c *Config) any { return &at(c).CipherSuites },
			"Cipher suites to enable, by their Java names, separated by commas. The TLS 1.3 suites cannot be enabled "+
				"individually.").means("Go's secure cipher suites"),
		keyWord(prefix+"clientAuth", "NEED", []string{"NEED", "WANT", "NONE"}, func(c *Config) any { return &at(c).ClientAuth },
			"NEED requires a valid client certificate, WANT verifies one if it is presented, and NONE requests none. Without a truststore, "+
				"NEED prevents the start, and WANT means NONE.").secures(),
	}
}

// Options converts the settings to tlsconfig.Options. On error, key names the invalid key without its prefix.
func (t *TLS) Options() (o tlsconfig.Options, key string, err error) {
	o = tlsconfig.Options{
		Key: tlsconfig.Store{Path: t.KeyStore, Type: t.KeyStoreType, Password: t.KeyStorePassword, PasswordPath: t.KeyStorePasswordPath},
		Trust: tlsconfig.Store{Path: t.TrustStore, Type: t.TrustStoreType, Password: t.TrustStorePassword,
			PasswordPath: t.TrustStorePasswordPath},
	}
	if o.MinVersion, o.MaxVersion, err = tlsconfig.Versions(t.Protocol, t.Protocols); err != nil {
		return o, "enabledProtocols", err
	}
	if o.CipherSuites, err = tlsconfig.CipherSuites(t.CipherSuites); err != nil {
		return o, "ciphersuites", err
	}
	o.ClientAuth, err = tlsconfig.ClientAuth(t.ClientAuth)
	return o, "clientAuth", err
}

// Source loads the keystore and truststore. The optional functions set options that the TLS struct does not cover. On error, the result
// key names the invalid key, including its prefix.
func (t *TLS) Source(prefix string, more ...func(*tlsconfig.Options)) (s *tlsconfig.Source, key string, err error) {
	o, key, err := t.Options()
	if err != nil {
		return nil, prefix + key, err
	}
	for _, set := range more {
		set(&o)
	}
	s, err = tlsconfig.New(o)
	key = "ciphersuites" // unless identified below, the error means that the suites do not fit the TLS versions
	if errors.Is(err, tlsconfig.ErrKey) || errors.Is(err, tlsconfig.ErrTrust) || errors.Is(err, tlsconfig.ErrCRL) {
		key, _ = storeKey(err)
	}
	return s, prefix + key, err
}

// cipherSuite returns the suite with the given name, or nil if there is none.
func cipherSuite(name string) *tls.CipherSuite {
	for _, suite := range slices.Concat(tls.CipherSuites(), tls.InsecureCipherSuites()) {
		if strings.EqualFold(suite.Name, name) {
			return suite
		}
	}
	return nil
}

// SecureListen returns the listen address of the TLS client port in the form that net.Listen accepts, or "" if there is no such port.
func (c *Config) SecureListen() string {
	if c.Client.SecurePort == noPort {
		return ""
	}
	return net.JoinHostPort(c.Client.SecureAddress, strconv.Itoa(c.Client.SecurePort))
}

// UsesClientTLS reports whether any client port accepts TLS.
func (c *Config) UsesClientTLS() bool {
	return c.Client.SecurePort != noPort || c.Client.PortUnification
}

// ClientTLSSource loads the keystore and truststore for the client ports. The reloaded callback is called when the files are reloaded.
// An error names the key, the file and the remedy.
func (c *Config) ClientTLSSource(reloaded func(error)) (*tlsconfig.Source, error) {
	k := c.ClientCerts
	s, key, err := c.ClientTLS.Source(clientSSL, func(o *tlsconfig.Options) {
		o.Reload, o.Reloaded = k.Reload, reloaded
		o.CRL, o.OCSP, o.CRLFile = k.CRL, k.OCSP, k.CRLFile
		o.CheckClient, o.ReverseLookup = k.CheckHostname && k.CheckClient, k.ReverseLookup
		if k.TrustStore != "" { // the port makes no outgoing connections, so it needs no other truststore
			o.Trust = tlsconfig.Store{Path: k.TrustStore, Type: k.TrustStoreType, Password: k.TrustStorePassword,
				PasswordPath: k.TrustStorePasswordPath}
		}
	})
	if k.TrustStore != "" && errors.Is(err, tlsconfig.ErrTrust) {
		key = clientSSL + "server.trustStore.location"
	}
	if err != nil {
		return nil, c.Unusable(key, err)
	}
	return s, nil
}

// ClientCerts configures how client certificates are verified and mapped to identities.
type ClientCerts struct {
	Reload        bool   // reload changed files for new connections
	CRL           bool   // fetch CRLs from the certificates' distribution points
	OCSP          bool   // query the certificates' OCSP responders
	CRLFile       string // path of a CRL file or a directory of CRL files
	CheckHostname bool   // false also disables CheckClient
	CheckClient   bool   // a certificate must match the client's address
	ReverseLookup bool   // also accept the reverse DNS name of that address

	// These fields are those of ssl.server.trustStore. If TrustStore is set, they replace the fields of the same names in ClientTLS.
	TrustStore, TrustStoreType, TrustStorePassword, TrustStorePasswordPath string

	Provider  string // authentication scheme for client certificates
	SuperUser string // identity of the superuser; empty means none
	// These fields select a subject alternative name as the identity instead of the subject; see auth.AlternativeName.
	IDType     string // "" or SAN
	SANKind    int
	SANMatch   string
	SANExtract string
	SANGroup   int
}

// X509Scheme creates the x509 authentication scheme. It returns nil if the scheme is not enabled, that is, if no authProvider.* key
// names it and no client or HTTP port uses TLS. An error names the invalid key.
func (c *Config) X509Scheme() (*auth.X509, error) {
	if !c.hasProvider(x509Provider) && !c.UsesClientTLS() && !c.AdminTLS.Used() && c.AdminTLS.MetricsPort == noPort {
		return nil, nil
	}
	k := &c.ClientCerts
	x := &auth.X509{Super: k.SuperUser}
	if k.IDType == "" {
		return x, nil
	}
	match, err := regexp.Compile(k.SANMatch)
	if err != nil {
		return nil, c.Wrong("ssl.x509.clientCertIdSanMatchRegex", err.Error())
	}
	extract, err := regexp.Compile(k.SANExtract)
	if err != nil {
		return nil, c.Wrong("ssl.x509.clientCertIdSanExtractRegex", err.Error())
	}
	if k.SANGroup > extract.NumSubexp() {
		return nil, c.Wrong("ssl.x509.clientCertIdSanExtractMatcherGroupIndex", fmt.Sprintf("out of range: clientCertIdSanExtractRegex has %d "+
			"capture groups",
			extract.NumSubexp()))
	}
	x.SAN = &auth.AlternativeName{Kind: k.SANKind, Match: match, Extract: extract, Group: k.SANGroup}
	return x, nil
}

// validateClientTLS checks the settings that a TLS client port requires.
func (l *loader) validateClientTLS() {
	c, t := l.cfg, &l.cfg.ClientTLS
	if self, ok := c.Ensemble.Self(); ok && !c.Join.Joined && self.SecurePort != 0 && self.SecurePort != c.Client.SecurePort {
		l.fail("secureClientPort", fmt.Sprintf("conflicts with the server.%d line, which sets the TLS client port to %d; remove one of the "+
			"two", self.ID, self.SecurePort))
	}
	if c.Client.SecurePort == noPort && c.Client.SecureAddress != "" {
		l.fail("secureClientPortAddress", "requires secureClientPort to be set")
	}
	if !c.UsesClientTLS() {
		return
	}
	why := "secureClientPort"
	if c.Client.SecurePort == noPort {
		why = "client.portUnification=true"
	}
	if t.KeyStore == "" {
		l.validateWithoutCertificate(why)
		return
	}
	if _, key, err := t.Options(); err != nil {
		l.fail(clientSSL+key, err.Error())
	}
	l.warnUnsupported(clientSSL, t)
	if t.TrustStore != "" || c.ClientCerts.TrustStore != "" {
		return
	}
	switch t.ClientAuth {
	case "NEED":
		l.fail(clientSSL+"trustStore.location", "is required when ssl.clientAuth is need, which is the default; it must name a truststore "+
			"that holds the certificates of the clients' CAs. If clients have no certificates, set ssl.clientAuth=none")
	case "WANT":
		l.warnIf(clientSSL+"clientAuth", func(string) string {
			return "no client can log in with a certificate, because ssl.trustStore.location is not set: set that key, or ssl.clientAuth=none"
		})
	}
}

// validateWithoutCertificate handles a configuration that requests TLS without a keystore. As in ZooKeeper, the server continues
// without TLS if it has a plaintext port. The argument why names the key that requested TLS.
func (l *loader) validateWithoutCertificate(why string) {
	text := "is required when " + why + " is set; it must name a keystore that holds this server's certificate and private key"
	if l.cfg.Client.Port == noPort {
		l.fail(clientSSL+"keyStore.location", text)
		return
	}
	l.cfg.Client.SecurePort, l.cfg.Client.PortUnification = noPort, false
	text += "; without a keystore, clients cannot connect over TLS"
	l.warnings = append(l.warnings, Warning{Source: l.in.path, Key: clientSSL + "keyStore.location", Text: text})
}

// warnUnsupported warns about unsupported cipher suites and TLS versions in t.
func (l *loader) warnUnsupported(prefix string, t *TLS) {
	l.warnIf(prefix+"ciphersuites", func(string) string {
		return unsupportedWarning(t.CipherSuites, func(name string) bool { return cipherSuite(name) != nil })
	})
	l.warnIf(prefix+"enabledProtocols", func(string) string {
		return unsupportedWarning(t.Protocols, func(name string) bool { return tlsVersions[name] != 0 })
	})
}

// unsupportedWarning returns a warning that names the unsupported entries of list, or "" if there are none.
func unsupportedWarning(list []string, known func(string) bool) string {
	unknown := slices.DeleteFunc(slices.Clone(list), known)
	if len(unknown) == 0 {
		return ""
	}
	return strings.Join(unknown, ", ") + ": unsupported and ignored; the other entries apply"
}
