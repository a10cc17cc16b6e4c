package tlsconfig

import (
	"crypto/tls"
	"errors"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/keystore"
)

// Options configures a Source.
type Options struct {
	// Key is the keystore with this side's certificate chain and private key. It is optional for a client.
	Key Store
	// Trust is the truststore. It contains the CAs that may issue the peer's certificate, or the peer certificates themselves. If it is
	// not set, a client trusts the system's CAs. A PEM truststore may also contain CRLs, which reject only the certificates that they
	// list, and never expire.
	Trust Store
	// ClientKey, if its path is set, replaces Key for outgoing connections. ServerTrust likewise replaces Trust for incoming connections.
	// The CRLs in either truststore apply in both directions.
	ClientKey, ServerTrust Store
	// MinVersion and MaxVersion limit the TLS version. Zero means TLS 1.2 and the highest supported version, respectively.
	MinVersion, MaxVersion uint16
	// CipherSuites lists the enabled suites. Empty means all that Go considers secure. A TLS version without an enabled suite is disabled,
	// and the TLS 1.3 suites can only be enabled together.
	CipherSuites []uint16
	// ClientAuth is the policy for client certificates, which are never verified against the system's CAs. Without a truststore, New
	// fails for tls.RequireAndVerifyClientCert, and otherwise no certificate is requested.
	ClientAuth tls.ClientAuthType
	// SkipHostname disables a client's host name verification.
	SkipHostname bool
	// CheckClient requires a client's certificate, if the client presents one, to match where the connection comes from. The certificate
	// must name the client's address, one of the hosts that Known returns, or (if ReverseLookup is set) the reverse DNS name of the
	// address. Known must be safe for concurrent use.
	CheckClient   bool
	Known         func() []string
	ReverseLookup bool
	// Members indicates that the peers are members of an ensemble. It disables the rules that are stricter than ZooKeeper's and would
	// prevent an existing ensemble from forming: for example, a certificate in the truststore stays trusted after it has expired.
	Members bool
	// CRL and OCSP enable online revocation checks. A peer is rejected if its certificate or an intermediate certificate is revoked or
	// cannot be checked. The CRL option uses the certificates' distribution points. The OCSP option uses their OCSP responders and falls
	// back to CRLs.
	CRL, OCSP bool
	// CRLFile is a CRL file or a directory of CRL files. Certificates that these CRLs cover are not checked online. The files are always
	// reloaded when they change.
	CRLFile string
	// Reload enables reloading the keystore and truststore when they change on disk. New connections use the new contents.
	Reload bool
	// Reloaded, if set, is called once for each change of a reloaded file, from any goroutine. Its argument is nil on success. On error,
	// the previous contents stay in use.
	Reloaded func(error)
}

// These errors identify which file caused a failure. An error returned by New wraps one of them.
var (
	ErrKey   = errors.New("keystore")
	ErrTrust = errors.New("truststore")
	ErrCRL   = errors.New("CRL file")
	// An error with ErrKey or ErrTrust also wraps one of these if the file is Options.ClientKey or Options.ServerTrust.
	ErrClientKey   = errors.New("outgoing connections")
	ErrServerTrust = errors.New("incoming connections")
)

// ErrPassword indicates that a file's password is wrong, or is required but not set.
var ErrPassword = keystore.ErrPassword
