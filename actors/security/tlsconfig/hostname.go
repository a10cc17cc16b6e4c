package tlsconfig

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"
)

// Whether a certificate is good, and of whom.

// reverseLookup is how long the name of an address that has dialled may take to be found.
const reverseLookup = time.Second

// checkServer validates the certificate of whom this side has dialled, and gives the ways to its authorities.
func (s *Source) checkServer(state tls.ConnectionState, host string) ([][]*x509.Certificate, error) {
	chain := state.PeerCertificates
	if len(chain) == 0 {
		return nil, errors.New("the peer presented no certificate")
	}
	between := x509.NewCertPool()
	for _, c := range chain[1:] {
		between.AddCert(c)
	}
	ways, err := chain[0].Verify(x509.VerifyOptions{Roots: s.trust.get().pool, Intermediates: between})
	if err != nil {
		return nil, err
	}
	if !s.o.SkipHostname && !names(chain[0], host) {
		return nil, fmt.Errorf("the certificate is valid, but not for %s: it is issued for %s", host, allNames(chain[0]))
	}
	return ways, nil
}

// checkClient validates that the certificate of whoever has dialled is of where it comes from; the library has checked who issued it.
func (s *Source) checkClient(ctx context.Context, chain []*x509.Certificate, remote net.Addr) error {
	if !s.o.CheckClient || len(chain) == 0 {
		return nil // where none is shown, that is allowed, or the handshake had ended
	}
	if s.o.Known != nil && slices.ContainsFunc(s.o.Known(), func(host string) bool { return names(chain[0], host) }) {
		return nil
	}
	address, _, err := net.SplitHostPort(remote.String())
	if err != nil || names(chain[0], address) {
		return err
	}
	from := address
	if s.o.ReverseLookup {
		address, _, _ := strings.Cut(address, "%") // a zone is this host's matter
		ctx, cancel := context.WithTimeout(ctx, reverseLookup)
		defer cancel()
		found, err := s.lookup(ctx, address)
		if slices.ContainsFunc(found, func(name string) bool { return names(chain[0], name) }) {
			return nil
		}
		if err != nil {
			found = []string{"reverse DNS lookup failed: " + err.Error()}
		}
		from += " (" + strings.Join(found, ", ") + ")"
	}
	if s.o.Known != nil {
		from = "a known host or " + from
	}
	return fmt.Errorf("the certificate is valid, but not for %s, the source of the connection: it is issued for %s", from, allNames(chain[0]))
}

// names tells whether a certificate is one of a host, by name or address. One that lists neither is one of the host that is
// its subject's common name: so keytool makes them unless it is told more.
func names(c *x509.Certificate, host string) bool {
	host = strings.TrimSuffix(strings.Trim(host, "[]"), ".")
	if address, _, zoned := strings.Cut(host, "%"); zoned {
		host = address
	}
	if c.VerifyHostname(host) == nil {
		return true
	}
	if len(c.DNSNames)+len(c.IPAddresses) > 0 {
		return false
	}
	common := x509.Certificate{DNSNames: []string{c.Subject.CommonName}} // with its wildcard, if it has one
	return strings.EqualFold(c.Subject.CommonName, host) || common.VerifyHostname(host) == nil
}

// allNames lists what a certificate names.
func allNames(c *x509.Certificate) string {
	all := append([]string(nil), c.DNSNames...)
	for _, ip := range c.IPAddresses {
		all = append(all, ip.String())
	}
	if len(all) == 0 && c.Subject.CommonName != "" {
		all = append(all, c.Subject.CommonName)
	}
	if len(all) == 0 {
		return "no host"
	}
	return strings.Join(all, ", ")
}
