package config

import (
	"crypto/tls"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/cluster/link"
)

// QuorumTLS configures encryption and mutual authentication between the servers of an ensemble.
type QuorumTLS struct {
	Enabled                bool          // use TLS between servers
	AcceptPlain            bool          // also accept plaintext connections
	KeyStore               string        // path of the file with this server's certificate and private key
	KeyStoreType           string        // format as configured; empty means auto-detect
	KeyStorePassword       string        // password of the keystore and its private key
	KeyStorePasswordPath   string        // path of a file that contains the password
	TrustStore             string        // path of the file with the CA certificates
	TrustStoreType         string        // format, as for KeyStoreType
	TrustStorePassword     string        // password of the truststore
	TrustStorePasswordPath string        // path of a file that contains the password
	CheckHostname          bool          // verify the host name on outgoing connections
	CheckClient            bool          // verify the host name on incoming connections too
	NoReverseLookup        bool          // match only the address or a known host, without reverse DNS
	ClientAuth             string        // NEED, WANT or NONE
	Protocol               string        // highest TLS version, unless Protocols is set
	Protocols              []string      // enabled TLS versions; empty means TLSv1.2 up to Protocol
	CipherSuites           []string      // Java names; empty means the suites that Go considers secure
	CRL                    bool          // fetch CRLs from the certificates' distribution points
	OCSP                   bool          // query the certificates' OCSP responders
	CRLFile                string        // path of a CRL file or a directory of CRL files
	FirstByte              time.Duration // with AcceptPlain, the timeout for detecting TLS; 0 means the default
	NoKeepAlive            bool          // disable TCP keep-alive, with or without TLS
	// SASL authenticates servers, with or without TLS. It is nil if quorum SASL is disabled.
	SASL *link.SASL
	// If ClientKeyStore is set, these fields replace those of KeyStore for outgoing connections.
	ClientKeyStore, ClientKeyStoreType, ClientKeyStorePassword, ClientKeyStorePasswordPath string
	// If ServerTrustStore is set, these fields replace those of TrustStore for incoming connections.
	ServerTrustStore, ServerTrustStoreType, ServerTrustStorePassword, ServerTrustStorePasswordPath string
}

// quorumSSL is the prefix of the quorum TLS keys.
const quorumSSL = "ssl.quorum."

// used reports whether the keystore and truststore are needed.
func (t QuorumTLS) used() bool { return t.Enabled || t.AcceptPlain }

// validateQuorumTLS checks the quorum TLS settings. Every missing or weakened protection causes an error or a warning.
func (l *loader) validateQuorumTLS() {
	t := l.cfg.QuorumTLS
	if !t.used() {
		return
	}
	why := "sslQuorum"
	if !t.Enabled {
		why = "portUnification"
	}
	if t.KeyStore == "" {
		l.fail(quorumSSL+"keyStore.location", fmt.Sprintf("is required when %s=true is set; it must name a keystore that holds this server's "+
			"certificate, any intermediate CA certificates, and its private key", why))
	}
	if t.TrustStore == "" {
		l.fail(quorumSSL+"trustStore.location", fmt.Sprintf("is required when %s=true is set; it must name a truststore that holds the "+
			"certificates of the CAs that issue server certificates", why))
	}
	shared := t.shared()
	if _, key, err := shared.Options(); err != nil {
		l.fail(quorumSSL+key, err.Error())
	}
	l.warnUnsupported(quorumSSL, &shared)
	if t.ClientAuth != "NEED" {
		l.warnIf("ssl.quorum.clientAuth", func(v string) string {
			return v + " lets anyone who can reach the quorum and election ports act as a member; use NEED to prevent that"
		})
	}
	if t.AcceptPlain {
		l.warnIf("portUnification", func(string) string {
			return "anyone who can reach the quorum and election ports can act as a member; set it to false once all servers have sslQuorum=true"
		})
	}
}

var tlsVersions = map[string]uint16{"TLSv1.2": tls.VersionTLS12, "TLSv1.3": tls.VersionTLS13, "TLS": tls.VersionTLS13}

// shared returns the settings that are common to all uses of TLS.
func (t QuorumTLS) shared() TLS {
	if t.ClientAuth == "" {
		t.ClientAuth = "NEED"
	}
	return TLS{
		KeyStore: t.KeyStore, KeyStoreType: t.KeyStoreType, KeyStorePassword: t.KeyStorePassword, KeyStorePasswordPath: t.KeyStorePasswordPath,
		TrustStore: t.TrustStore, TrustStoreType: t.TrustStoreType, TrustStorePassword: t.TrustStorePassword,
		TrustStorePasswordPath: t.TrustStorePasswordPath,
		Protocol:               t.Protocol, Protocols: t.Protocols, CipherSuites: t.CipherSuites, ClientAuth: t.ClientAuth,
	}
}

// Source loads the keystore and truststore for connections between servers. It returns nil if TLS is not used. The hosts function
// returns the host names of all members, against which certificates are verified. The reloaded callback is called when files are
// reloaded; see tlsconfig.Options. An error names the key of the unusable file.
func (t QuorumTLS) Source(hosts func() []string, reloaded func(error)) (*tlsconfig.Source, error) {
	if !t.used() {
		return nil, nil
	}
	shared := t.shared()
	o, key, err := shared.Options()
	if err != nil {
		return nil, fmt.Errorf("%s%s: %w", quorumSSL, key, err)
	}
	o.SkipHostname, o.CheckClient, o.Known, o.ReverseLookup = !t.CheckHostname, t.CheckHostname && t.CheckClient, hosts, !t.NoReverseLookup
	o.CRL, o.OCSP, o.CRLFile, o.Reload, o.Reloaded = t.CRL, t.OCSP, t.CRLFile, true, reloaded
	o.Members = true
	o.ClientKey = tlsconfig.Store{Path: t.ClientKeyStore, Type: t.ClientKeyStoreType, Password: t.ClientKeyStorePassword,
		PasswordPath: t.ClientKeyStorePasswordPath}
	o.ServerTrust = tlsconfig.Store{Path: t.ServerTrustStore, Type: t.ServerTrustStoreType, Password: t.ServerTrustStorePassword,
		PasswordPath: t.ServerTrustStorePasswordPath}
	switch {
	case t.KeyStore == "":
		return nil, fmt.Errorf("%skeyStore.location is not set", quorumSSL)
	case t.TrustStore == "": // the system's CAs would admit too many peers
		return nil, fmt.Errorf("%strustStore.location is not set", quorumSSL)
	}
	s, err := tlsconfig.New(o)
	if err != nil {
		key, remedy := storeKey(err)
		return nil, fmt.Errorf("%s%s: %w%s", quorumSSL, key, err, remedy)
	}
	return s, nil
}

// storeKey returns the key, without its prefix, of the file that caused err, and a hint if the password is the problem.
func storeKey(err error) (key, remedy string) {
	store := "keyStore"
	switch {
	case errors.Is(err, tlsconfig.ErrCRL):
		return "crl.location", ""
	case errors.Is(err, tlsconfig.ErrClientKey):
		store = "client.keyStore"
	case errors.Is(err, tlsconfig.ErrServerTrust):
		store = "server.trustStore"
	case errors.Is(err, tlsconfig.ErrTrust):
		store = "trustStore"
	}
	if errors.Is(err, tlsconfig.ErrPassword) {
		remedy = fmt.Sprintf(" (see %s.password and %s.passwordPath)", store, store)
	}
	return store + ".location", remedy
}

// Network returns the transport to the other servers: TLS if it is configured, otherwise TCP. The hosts function returns the host names
// of all members, against which certificates are verified. An error names the key of the unusable file.
func (t QuorumTLS) Network(hosts func() []string) (link.Network, error) {
	source, err := t.Source(hosts, nil)
	if err != nil {
		return nil, err
	}
	return t.NetworkOver(source)
}

// NetworkOver is like Network but uses an existing Source.
func (t QuorumTLS) NetworkOver(source *tlsconfig.Source) (link.Network, error) {
	tcp := link.DefaultTCPOptions()
	tcp.SASL = t.SASL
	if t.NoKeepAlive {
		tcp.KeepAlive = 0
	}
	if source == nil {
		return link.NewTCP(tcp), nil
	}
	return link.NewTLS(link.TLSOptions{
		Source: source, AcceptPlain: t.AcceptPlain, DialPlain: !t.Enabled, FirstByte: t.FirstByte, TCP: tcp,
	}), nil
}
