package members

import (
	"context"
	"net"
	"net/netip"

	"github.com/troupekeeper/troupe/actors/security/dns"
	"github.com/troupekeeper/troupe/cluster/link"
)

// ShareNames makes Calls use the host name cache of the network that carries the calls, if it has one. A call then waits for the first
// lookup of a name for as long as its context allows, instead of failing after the dial timeout.
func (c *Calls) ShareNames(n link.Network) { c.names.Store(link.Names(n)) }

// Lookup returns the last known addresses of a host, and the error of the last lookup.
func (c *Calls) Lookup(ctx context.Context, host string) dns.Result {
	if _, err := netip.ParseAddr(host); err == nil {
		return dns.Result{Values: []string{host}}
	}
	if names := c.names.Load(); names != nil {
		return names.Wait(ctx, host)
	}
	addresses, err := net.DefaultResolver.LookupHost(ctx, host)
	return dns.Result{Values: addresses, Err: err}
}

// awaitName waits for the first lookup of the host in address, and returns an error if ctx is done first. It does not wait for a member
// with several addresses, because one name that hangs must not delay the others.
func (c *Calls) awaitName(ctx context.Context, address string) error {
	host, _, err := net.SplitHostPort(address)
	if err == nil && host != "" && c.names.Load() != nil {
		if r := c.Lookup(ctx, host); r.Pending {
			return r.Err
		}
	}
	return nil
}
