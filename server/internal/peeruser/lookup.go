package peeruser

import (
	"errors"
	"net/netip"
)

var errNoSocket = errors.New("no local process has the connection open")

// Lookup returns the user id of the socket that is bound to client and connected to server.
func Lookup(client, server netip.AddrPort) (int, error) {
	return lookup(plain(client), plain(server))
}

// plain removes the zone, and converts an IPv4-mapped address to IPv4.
func plain(a netip.AddrPort) netip.AddrPort {
	return netip.AddrPortFrom(a.Addr().Unmap().WithZone(""), a.Port())
}
