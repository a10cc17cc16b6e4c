package tlsconfig

import (
	"context"
	"crypto/x509"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"
)

// This file matches certificates with hosts, by the rules of ZooKeeper's ZKTrustManager and ZKHostnameVerifier.

// reverseLookupTimeout limits the search for the names of a peer's address.
const reverseLookupTimeout = 3 * time.Second

// checkServerHost checks that a server's certificate names the host that was dialed. If remote is not nil, the certificate may instead
// name that address or, if the host is itself an address, one of its reverse DNS names.
func (s *Source) checkServerHost(ctx context.Context, c *x509.Certificate, host string, remote net.Addr) error {
	s.prefetchReverseNames()
	if s.o.SkipHostname || s.names(c, host) {
		return nil
	}
	note := ""
	if remote != nil {
		address, _, err := net.SplitHostPort(remote.String())
		if err != nil || s.names(c, address) {
			return err
		}
		if s.o.ReverseLookup && net.ParseIP(bareHost(host)) != nil {
			matches, found := s.namesReverse(ctx, c, address)
			if matches {
				return nil
			}
			note = "; reverse DNS: " + found
		}
	}
	return fmt.Errorf("the certificate is valid, but not for %s: it is issued for %s%s", host, allNames(c), note)
}

// checkClientHost checks that a client's certificate names a known host or the source of the connection.
func (s *Source) checkClientHost(ctx context.Context, chain []*x509.Certificate, remote net.Addr) error {
	s.prefetchReverseNames()
	if !s.o.CheckClient || len(chain) == 0 {
		return nil // ClientAuth decides whether a certificate is required
	}
	if s.o.Known != nil && slices.ContainsFunc(s.o.Known(), func(host string) bool { return s.names(chain[0], host) }) {
		return nil
	}
	address, _, err := net.SplitHostPort(remote.String())
	if err != nil || s.names(chain[0], address) {
		return err
	}
	from := address
	if s.o.ReverseLookup {
		matches, found := s.namesReverse(ctx, chain[0], address)
		if matches {
			return nil
		}
		from += " (" + found + ")"
	}
	if s.o.Known != nil {
		from = "a known host or " + from
	}
	return fmt.Errorf("the certificate is valid, but not for %s, the source of the connection: it is issued for %s", from, allNames(chain[0]))
}

// namesReverse reports whether c is valid for a reverse DNS name of address. The result found describes the lookup for an error message.
func (s *Source) namesReverse(ctx context.Context, c *x509.Certificate, address string) (matches bool, found string) {
	ctx, cancel := context.WithTimeout(ctx, reverseLookupTimeout)
	defer cancel()
	names, err := s.reverseNames(ctx, bareHost(address))
	if err != nil {
		return false, "reverse DNS lookup failed: " + err.Error()
	}
	return slices.ContainsFunc(names, func(name string) bool { return s.names(c, name) }), strings.Join(names, ", ")
}

// resolver is the part of net.Resolver that confirmedNames uses.
type resolver interface {
	LookupAddr(ctx context.Context, address string) ([]string, error)
	LookupIP(ctx context.Context, network, host string) ([]net.IP, error)
}

// confirmedNames returns the reverse DNS names of address that resolve back to it. Java requires the same, because the owner of an address
// can publish any name for it.
func confirmedNames(ctx context.Context, r resolver, address string) (confirmed []string, err error) {
	names, err := r.LookupAddr(ctx, address)
	if len(names) == 0 {
		return nil, err
	}
	complete := true
	for _, name := range names {
		addresses, err := r.LookupIP(ctx, "ip", name)
		if complete = complete && err == nil; err == nil && slices.ContainsFunc(addresses, net.ParseIP(address).Equal) {
			confirmed = append(confirmed, name)
		}
	}
	if len(confirmed) > 0 {
		return confirmed, nil
	}
	if err = fmt.Errorf("%s does not resolve back to %s", strings.Join(names, ", "), address); complete {
		err = movedError{err}
	}
	return nil, err
}

// bareHost removes brackets, an IPv6 zone and a trailing dot.
func bareHost(host string) string {
	host, _, _ = strings.Cut(strings.Trim(host, "[]"), "%")
	return strings.TrimSuffix(host, ".")
}

// names reports whether c is valid for host, which is a name or an address. The subject's common name counts if the certificate lists
// neither DNS names nor addresses, which is keytool's default. Between members, it also counts for a name if the certificate lists only
// addresses, as in ZooKeeper 3.9 with its default fips-mode.
func (s *Source) names(c *x509.Certificate, host string) bool {
	host = bareHost(host)
	ip := net.ParseIP(host)
	switch {
	case ip != nil && len(c.DNSNames)+len(c.IPAddresses) > 0:
		return slices.ContainsFunc(c.IPAddresses, ip.Equal)
	case len(c.DNSNames) > 0:
		return slices.ContainsFunc(c.DNSNames, func(pattern string) bool { return matchesHost(pattern, host) })
	case len(c.IPAddresses) > 0 && !s.o.Members:
		return false
	}
	return matchesHost(c.Subject.CommonName, host) || ip != nil && ip.Equal(net.ParseIP(c.Subject.CommonName))
}

// matchesHost reports whether a name in a certificate matches host. One asterisk stands for a label or a part of a label.
func matchesHost(pattern, host string) bool {
	pattern, host = strings.ToLower(strings.TrimSuffix(pattern, ".")), strings.ToLower(host)
	prefix, suffix, wildcard := strings.Cut(pattern, "*")
	if !wildcard || host == "" {
		return host != "" && pattern == host
	}
	rest, hasPrefix := strings.CutPrefix(host, prefix)
	rest, hasSuffix := strings.CutSuffix(rest, suffix)
	return hasPrefix && hasSuffix && !strings.Contains(rest, ".")
}

// allNames lists the hosts that a certificate names.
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
