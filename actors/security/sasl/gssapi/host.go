package gssapi

import (
	"context"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/jcmturner/gokrb5/v8/config"

	"github.com/troupekeeper/troupe/actors/security/dns"
)

const (
	// canonicalTimeout limits the wait for the first result for a host, which takes three lookups.
	canonicalTimeout = 20 * time.Second
	// kdcLookupTimeout limits the wait for the first lookups of the KDCs' names.
	kdcLookupTimeout = 6 * time.Second
)

// The last known results keep authentication working while the name service is down or slow. An outdated result is harmless, because
// Kerberos authenticates both the server and the KDC.
var (
	canonicalNames = dns.NewCache(dns.Clock{}, dns.Background(lookupCanonical))
	kdcHosts       = dns.NewCache(dns.Clock{}, dns.Background(func(ctx context.Context, host string) ([]string, error) {
		return net.DefaultResolver.LookupHost(ctx, host)
	}))
)

// CanonicalHost returns the reverse DNS name of host's address. If the lookup fails or is slow, it returns the last known name, or host
// itself if there is none. As in Java, the name must resolve back to the address. Otherwise an attacker who controls only reverse DNS
// could direct clients to another server.
func CanonicalHost(host string) string {
	ctx, cancel := context.WithTimeout(context.Background(), canonicalTimeout)
	defer cancel()
	if names := canonicalNames.Wait(ctx, host).Values; len(names) > 0 {
		return names[0]
	}
	return host
}

func lookupCanonical(ctx context.Context, host string) ([]string, error) {
	addresses, err := net.DefaultResolver.LookupHost(ctx, host)
	for _, address := range addresses {
		names, _ := net.DefaultResolver.LookupAddr(ctx, address)
		for _, name := range names {
			if back, _ := net.DefaultResolver.LookupHost(ctx, name); slices.Contains(back, address) {
				return []string{strings.TrimSuffix(name, ".")}, nil
			}
		}
	}
	return nil, err
}

// withKDCAddresses returns a copy of conf in which the KDCs of the given realms are listed by their last known addresses. The library
// would look their names up for every request.
func withKDCAddresses(conf *config.Config, names *dns.Cache, realms ...string) *config.Config {
	ctx, cancel := context.WithTimeout(context.Background(), kdcLookupTimeout)
	defer cancel()
	resolved := *conf
	resolved.Realms = slices.Clone(conf.Realms)
	for i, realm := range conf.Realms {
		if !slices.Contains(realms, realm.Realm) {
			continue
		}
		var kdcs []string
		for _, kdc := range realm.KDC {
			var addresses []string
			host, port, err := net.SplitHostPort(kdc)
			if err == nil && net.ParseIP(host) == nil {
				addresses = names.Wait(ctx, host).Values
			}
			if len(addresses) == 0 {
				kdcs = append(kdcs, kdc)
			}
			for _, address := range addresses {
				kdcs = append(kdcs, net.JoinHostPort(address, port))
			}
		}
		resolved.Realms[i].KDC = kdcs
	}
	return &resolved
}
