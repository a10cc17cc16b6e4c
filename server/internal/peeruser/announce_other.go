//go:build !linux

package peeruser

import (
	"errors"
	"net"
	"net/netip"
)

// Announce returns c, because only Linux has the abstract Unix sockets that announcements use.
func Announce(c net.Conn) net.Conn { return c }

// LookupAnnounced always fails. Local users are still recognized on the admin port.
func LookupAnnounced(_, _ netip.AddrPort) (int, error) {
	return 0, errors.New("on this system, that requires the admin port: pass --admin HOST:PORT")
}
