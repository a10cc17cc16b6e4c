package link

import (
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// Destination identifies another server and the addresses at which it can be dialed. Address is host:port, or "" for a server that is
// not in the membership. Such a server cannot be dialed, so a link that it has opened is kept until the link breaks. The Also field
// lists alternative addresses: those in a proposed reconfiguration, and the server's previous addresses, because the server may not
// know yet that its address has changed. Attempts alternate between Address and the alternatives, which are tried in rotation.
type Destination struct {
	ID      messages.ServerID
	Address string
	Also    []string
}

// Same reports whether both destinations are the same server at the same addresses.
func (m Destination) Same(o Destination) bool {
	return m.ID == o.ID && m.Address == o.Address && slices.Equal(m.Also, o.Also)
}

// At returns the address for the nth attempt.
func (m Destination) At(n uint64) string {
	if len(m.Also) > 0 && n%2 == 0 {
		return m.Also[n/2%uint64(len(m.Also))]
	}
	return m.Address
}
