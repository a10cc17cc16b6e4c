package tlsconfig

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/actors/security/dns"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/internal/certpath"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/revocation"
)

// Source builds TLS configurations from files. It is safe for concurrent use.
type Source struct {
	o     Options
	key   reloading[[]tls.Certificate]
	trust reloading[authorities]
	// `lists` holds the local CRLs. `revoked` checks certificates against the local CRLs and online, and is nil if revocation checking is
	// disabled.
	lists   reloading[[]*revocation.List]
	revoked *revocation.Checker
	lookup  func(ctx context.Context, address string) ([]string, error)
	reverse *dns.Cache                  // of lookup; nil unless the peers are members
	omitted atomic.Pointer[func(error)] // see ReportOmitted
	borrows atomic.Pointer[Uses]        // see Uses.AddHTTP
	open    sync.Map                    // the keys are the *openConn values of Watch
	dropped *droppedRevocations         // of trust
	// A source holds and verifies the certificates of one role. New returns `servers`, whose handshakes use both.
	role             certpath.Role
	servers, clients *Source
	trustSuffix      string // follows the purpose in the name of a separate truststore
}

// New loads the files. If the keystore or truststore is at fault, the error wraps ErrKey or ErrTrust and names the file.
func New(o Options) (s *Source, err error) {
	if o.Trust.Path == "" && o.ServerTrust.Path == "" { // anyone can obtain a certificate from one of the system's CAs
		if o.ClientAuth == tls.RequireAndVerifyClientCert {
			return nil, fmt.Errorf("%w: clients must present certificates, so it must name a file with the certificates of their CAs", ErrTrust)
		}
		o.ClientAuth = tls.NoClientCert
	}
	s = &Source{o: o, role: certpath.Server, dropped: new(droppedRevocations)}
	s.lookup = func(ctx context.Context, address string) ([]string, error) {
		return confirmedNames(ctx, net.DefaultResolver, address)
	}
	if o.Members && o.ReverseLookup && !o.SkipHostname {
		s.reverse = dns.NewCache(dns.Clock{}, dns.Background(s.lookupForCache))
	}
	if s.o.MinVersion, s.o.MaxVersion, err = fitVersions(o.MinVersion, o.MaxVersion, o.CipherSuites); err != nil {
		return nil, err
	}
	if s.key, err = newWatched(o.Reload, o.Reloaded, o.Key.readKeys); err != nil {
		return nil, err
	}
	if s.trust, err = newWatched(o.Reload, o.Reloaded, s.readAuthorities); err != nil {
		return nil, err
	}
	if s.lists, err = newWatched(true, o.Reloaded, o.readLists); err != nil {
		return nil, err
	}
	if o.CRL || o.OCSP || o.CRLFile != "" {
		s.revoked = revocation.New(revocation.Options{Lists: o.CRL, Responders: o.OCSP})
	}
	s.servers = s
	if s.clients, err = s.forClients(); err != nil {
		return nil, err
	}
	return s, nil
}

// forClients returns the source for the certificates of TLS clients. It shares the stores of s unless the options name separate ones.
func (s *Source) forClients() (c *Source, err error) {
	o := s.o
	c = &Source{o: o, role: certpath.Client, servers: s, key: s.key, trust: s.trust, dropped: s.dropped, lists: s.lists, revoked: s.revoked}
	c.clients = c
	c.o.SkipHostname = o.SkipHostname || !o.CheckClient
	if o.ClientKey.Path != "" {
		c.o.Key = o.ClientKey
		if c.key, err = newWatched(o.Reload, o.Reloaded, o.ClientKey.readKeys); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrClientKey, err)
		}
	}
	if o.ServerTrust.Path != "" {
		c.o.Trust = o.ServerTrust
		c.trustSuffix = "-incoming"
		c.dropped = new(droppedRevocations)
		if c.trust, err = newWatched(o.Reload, o.Reloaded, c.readAuthorities); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrServerTrust, err)
		}
	}
	return c, nil
}

// ReportOmitted calls report for each certificate in the truststore file that is not trusted, for example because it cannot be parsed.
// It does so immediately, and again from any goroutine whenever the file is reloaded.
func (s *Source) ReportOmitted(report func(error)) {
	for _, err := range s.trust.get().omitted {
		report(err)
	}
	s.omitted.Store(&report)
	if s.clients.trust != s.trust {
		s.clients.ReportOmitted(report)
	}
}

func (s *Source) readAuthorities(f files) (authorities, error) {
	a, err := s.o.Trust.readAuthorities(f)
	if report := s.omitted.Load(); report != nil {
		for _, omitted := range a.omitted {
			(*report)(omitted)
		}
	}
	return a, err
}

func (s *Source) config() *tls.Config {
	return &tls.Config{MinVersion: s.o.MinVersion, MaxVersion: s.o.MaxVersion, CipherSuites: s.o.CipherSuites}
}

// keys returns the private keys in order of preference; the first one that the peer supports is used. As in Java, keys whose certificate
// is outside its validity period come after the others, and keys whose certificate does not permit the role come last.
func (s *Source) keys() []tls.Certificate { return preferred(s.key.get(), s.role) }

func preferred(keys []tls.Certificate, role certpath.Role) []tls.Certificate {
	if len(keys) < 2 {
		return keys
	}
	now := time.Now()
	rank := func(k tls.Certificate) int {
		switch {
		case certpath.CheckUsage(k.Leaf, role) != nil:
			return 2
		case now.After(k.Leaf.NotAfter), now.Before(k.Leaf.NotBefore):
			return 1
		}
		return 0
	}
	keys = slices.Clone(keys)
	slices.SortStableFunc(keys, func(a, b tls.Certificate) int { return rank(a) - rank(b) })
	return keys
}

// Server returns a configuration for accepting connections. Fields that the caller sets before first use, such as NextProtos, are
// honored, and a VerifyConnection callback runs after this package's checks. A client's certificate must satisfy ZooKeeper's rules,
// which accept some chains that crypto/tls rejects, such as those with SHA-1 signatures. After the handshake,
// ConnectionState.VerifiedChains is therefore empty, although PeerCertificates has been verified as ClientAuth specifies.
//
// Session resumption is disabled unless the caller clears SessionTicketsDisabled. The certificate of a resumed session passes the same
// checks as that of a new one, including revocation, and a reload of the keystore or truststore invalidates all tickets.
func (s *Source) Server() *tls.Config {
	base := s.config()
	base.Certificates = s.keys()
	base.ClientAuth = s.o.ClientAuth
	base.ClientCAs = s.clients.trust.get().pool
	base.SessionTicketsDisabled = true
	var tickets ticketKeys
	base.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		c := base.Clone()
		c.Certificates = s.keys()
		c.ClientCAs = s.clients.trust.get().pool
		c.GetConfigForClient = nil
		if !c.SessionTicketsDisabled && c.WrapSession == nil && c.UnwrapSession == nil {
			keys := tickets.forStores(s.key.current(), s.clients.trust.current())
			c.WrapSession, c.UnwrapSession = keys.EncryptTicket, keys.DecryptTicket
		}
		ctx, remote, then, verify := hello.Context(), hello.Conn.RemoteAddr(), c.VerifyConnection, c.ClientAuth >= tls.VerifyClientCertIfGiven
		switch c.ClientAuth {
		case tls.VerifyClientCertIfGiven:
			c.ClientAuth = tls.RequestClientCert
		case tls.RequireAndVerifyClientCert:
			c.ClientAuth = tls.RequireAnyClientCert
		}
		c.VerifyConnection = func(state tls.ConnectionState) (err error) {
			if verify && len(state.PeerCertificates) > 0 {
				state.VerifiedChains, err = s.clients.verify(state, certpath.Client)
			}
			if err == nil {
				err = s.checkClientHost(ctx, state.PeerCertificates, remote)
			}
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

// verify returns the valid chains of the peer's certificate.
func (s *Source) verify(state tls.ConnectionState, role certpath.Role) ([][]*x509.Certificate, error) {
	return certpath.Verify(state.PeerCertificates, certpath.Options{
		Anchors: s.trust.get().anchors, Role: role, Now: time.Now(), Member: s.o.Members,
	})
}

// Client returns a configuration for connecting to host, which is a name or an IP address.
func (s *Source) Client(host string) *tls.Config { return s.ClientAt(context.Background(), host, nil) }

// ClientAt is like Client for a connection that has been established to the address remote, and revocation lookups stop when ctx is done.
// As in ZooKeeper, the server's certificate may name that address instead of host. If host is an address and ReverseLookup is set, it may
// also name the address's reverse DNS name.
func (s *Source) ClientAt(ctx context.Context, host string, remote net.Addr) *tls.Config {
	c := s.config()
	c.ServerName = host
	c.GetClientCertificate = func(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
		for _, k := range s.clients.keys() {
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
		role := certpath.Server
		if strings.HasPrefix(tls.CipherSuiteName(state.CipherSuite), "TLS_RSA_") {
			role = certpath.ServerKeyExchange
		}
		chains, err := s.verify(state, role)
		if err == nil {
			err = s.checkServerHost(ctx, state.PeerCertificates[0], host, remote)
		}
		if err != nil {
			return err
		}
		return s.checkRevoked(ctx, chains)
	}
	return c
}
