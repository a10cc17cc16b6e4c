package tlsconfig

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/revocation"
)

// Source builds TLS configurations from files. It is safe for concurrent use.
type Source struct {
	o     Options
	key   *watched[[]tls.Certificate]
	trust *watched[authorities]
	// `lists` holds the local CRLs. `revoked` checks certificates against the local CRLs and online, and is nil if revocation checking is
	// disabled.
	lists   *watched[[]*revocation.List]
	revoked *revocation.Checker
	lookup  func(ctx context.Context, address string) ([]string, error)
}

// New loads the files. If the keystore or truststore is at fault, the error wraps ErrKey or ErrTrust and names the file.
func New(o Options) (s *Source, err error) {
	s = &Source{o: o, lookup: net.DefaultResolver.LookupAddr}
	if s.o.MinVersion, s.o.MaxVersion, err = fitVersions(o.MinVersion, o.MaxVersion, o.CipherSuites); err != nil {
		return nil, err
	}
	if s.key, err = newWatched(o.Reload, o.Reloaded, o.Key.readKeys); err != nil {
		return nil, err
	}
	if s.trust, err = newWatched(o.Reload, o.Reloaded, o.Trust.readAuthorities); err != nil {
		return nil, err
	}
	if s.lists, err = newWatched(true, o.Reloaded, o.readLists); err != nil {
		return nil, err
	}
	if o.CRL || o.OCSP || o.CRLFile != "" {
		s.revoked = revocation.New(revocation.Options{Lists: o.CRL, Responders: o.OCSP})
	}
	return s, nil
}

func (s *Source) config() *tls.Config {
	return &tls.Config{MinVersion: s.o.MinVersion, MaxVersion: s.o.MaxVersion, CipherSuites: s.o.CipherSuites}
}

// keys returns the private keys in order of preference; the first one that the peer supports is used. As in Java, keys with an expired
// certificate come last.
func (s *Source) keys() []tls.Certificate {
	keys := s.key.get()
	if len(keys) < 2 {
		return keys
	}
	now := time.Now()
	ended := func(k tls.Certificate) int {
		if now.After(k.Leaf.NotAfter) {
			return 1
		}
		return 0
	}
	keys = slices.Clone(keys)
	slices.SortStableFunc(keys, func(a, b tls.Certificate) int { return ended(a) - ended(b) })
	return keys
}

// Server returns a configuration for accepting connections. Fields that the caller sets before first use, such as NextProtos, are
// honored, and a VerifyConnection callback runs after this package's checks. Session resumption is disabled so that every connection is
// verified.
func (s *Source) Server() *tls.Config {
	base := s.config()
	base.Certificates, base.ClientAuth, base.ClientCAs, base.SessionTicketsDisabled = s.keys(), s.o.ClientAuth, s.trust.get().pool, true
	base.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		c := base.Clone()
		c.Certificates, c.ClientCAs, c.GetConfigForClient = s.keys(), s.trust.get().pool, nil
		ctx, remote, then := hello.Context(), hello.Conn.RemoteAddr(), c.VerifyConnection
		c.VerifyConnection = func(state tls.ConnectionState) error {
			err := s.checkClient(ctx, state.PeerCertificates, remote)
			if err == nil {
				err = s.checkRevoked(ctx, state.VerifiedChains)
			}
			if err == nil && then != nil {
				err = then(state)
			}
			return err
		}
		return c, nil
	}
	return base
}

// Client returns a configuration for connecting to host, which is a name or an IP address.
func (s *Source) Client(host string) *tls.Config { return s.ClientContext(context.Background(), host) }

// ClientContext is like Client, but revocation lookups stop when ctx is done.
func (s *Source) ClientContext(ctx context.Context, host string) *tls.Config {
	c := s.config()
	c.ServerName = host
	c.GetClientCertificate = func(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
		for _, k := range s.keys() {
			if request.SupportsCertificate(&k) == nil {
				return &k, nil
			}
		}
		return new(tls.Certificate), nil
	}
	// crypto/tls cannot skip only the host name check, and does not match a host name that appears only in the subject. The built-in
	// verification is therefore disabled, and VerifyConnection performs all checks.
	c.InsecureSkipVerify = true
	c.VerifyConnection = func(state tls.ConnectionState) error {
		chains, err := s.checkServer(state, host)
		if err != nil {
			return err
		}
		return s.checkRevoked(ctx, chains)
	}
	return c
}

// checkRevoked checks the verified certificate chains for revocation.
func (s *Source) checkRevoked(ctx context.Context, chains [][]*x509.Certificate) error {
	if s.revoked == nil || len(chains) == 0 {
		return nil
	}
	return s.revoked.Check(ctx, chains, s.lists.get())
}
