package gssapi

import (
	"context"
	"net"
	"slices"
	"strings"
	"time"
)

// dnsTimeout limits the DNS lookups for one host.
const dnsTimeout = 5 * time.Second

// CanonicalHost returns the reverse DNS name of host's address, or host itself if there is none. As in Java, the name must resolve back
// to the address. Otherwise an attacker who controls only reverse DNS could direct clients to another server.
func CanonicalHost(host string) string {
	ctx, cancel := context.WithTimeout(context.Background(), dnsTimeout)
	defer cancel()
	addresses, err := net.DefaultResolver.LookupHost(ctx, host)
	if err != nil {
		return host
	}
	for _, address := range addresses {
		names, _ := net.DefaultResolver.LookupAddr(ctx, address)
		for _, name := range names {
			if back, _ := net.DefaultResolver.LookupHost(ctx, name); slices.Contains(back, address) {
				return strings.TrimSuffix(name, ".")
			}
		}
	}
	return host
}
