package recovery

import (
	"net"
	"slices"
	"strconv"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// Address is a current or former address of a member.
type Address struct {
	ID       messages.ServerID `json:"id"`                 // 0 for an operator-supplied address that matches no member
	Election string            `json:"election,omitempty"` // host:port
	Client   string            `json:"client,omitempty"`   // host:port
	// Guessed means that the member's server line has no client port, so the Client field assumes the same port as on the querying server.
	// A different server may be listening on that port.
	Guessed bool `json:"guessed,omitempty"`
	// Former means that no current member has this address.
	Former bool `json:"former,omitempty"`
}

func (a Address) host() string {
	host, _, err := net.SplitHostPort(a.Election)
	if err != nil {
		host, _, _ = net.SplitHostPort(a.Client)
	}
	return host
}

// AddressBook collects the addresses of members and former members, without duplicates. Current members must be added first.
type AddressBook struct {
	ClientPort int // the port to assume for server lines without a client port; 0 for none
	Addresses  []Address
}

// AddStopped adds the addresses in the data directories of stopped servers.
func (b *AddressBook) AddStopped(all ...*persistence.Stopped) {
	for _, f := range all {
		b.addMembers(f.Members, false)
		b.addMembers(f.Proposed, false)
	}
	for _, f := range all {
		b.addFormer(f.Kept, f.Identity, f.Mark)
	}
}

// AddReport adds the addresses that a survivor knows.
func (b *AddressBook) AddReport(r *Report) {
	for _, a := range r.Addresses {
		b.add(a)
	}
}

// AddClients adds client addresses (host:port). An address is assigned to a member if that member is the only one on the host and its
// client port is unknown.
func (b *AddressBook) AddClients(clients []string) {
	for _, client := range clients {
		named := Address{Client: client}
		var onHost []Address
		for _, a := range b.Addresses {
			if a.host() == named.host() && !a.Former && a.ID != 0 {
				onHost = append(onHost, a)
			}
		}
		if len(onHost) == 1 && (onHost[0].Guessed || onHost[0].Client == "") {
			named.ID, named.Election = onHost[0].ID, onHost[0].Election
		}
		b.add(named)
	}
}

func (b *AddressBook) addFormer(kept persistence.Memberships, identity persistence.Identity, mark *messages.RecoveryMark) {
	b.addMembers(kept.Configured, true)
	b.addLines(givenUpBy(mark), true)
	b.addMembers(kept.Former, true)
	for _, e := range identity.Roster.Entries {
		if a := (Address{ID: e.Server, Election: e.Address, Former: true}); a.host() != "" && !wildcard(a.host()) {
			b.add(a)
		}
	}
}

func (b *AddressBook) addLines(lines []string, former bool) {
	for _, line := range lines {
		if m, ok := parseLine(line); ok {
			b.addMembers(messages.Membership{Members: []messages.Member{m}}, former)
		}
	}
}

func (b *AddressBook) addMembers(all messages.Membership, former bool) {
	for _, m := range all.Members {
		if m.ClientPort == 0 {
			m.ClientAddress, m.ClientPort = m.SecureAddress, m.SecurePort
		}
		for _, at := range m.Addresses {
			if wildcard(at.Host) { // a server's own line may use a wildcard
				continue
			}
			a := Address{ID: m.ID, Election: net.JoinHostPort(at.Host, strconv.Itoa(at.ElectionPort)), Former: former}
			switch {
			case m.ClientPort != 0 && m.ClientAddress != "" && !wildcard(m.ClientAddress) && !loopbackOnly(m.ClientAddress, at.Host):
				a.Client = m.Client()
			case m.ClientPort != 0:
				a.Client = net.JoinHostPort(at.Host, strconv.Itoa(m.ClientPort))
			case b.ClientPort != 0:
				a.Client, a.Guessed = net.JoinHostPort(at.Host, strconv.Itoa(b.ClientPort)), true
			}
			b.add(a)
		}
	}
}

// loopbackOnly reports whether a member on another machine listens for clients on its loopback address, which is unreachable from here.
func loopbackOnly(client, host string) bool {
	local := func(name string) bool { return name == "localhost" || net.ParseIP(name).IsLoopback() }
	return local(client) && !local(host)
}

// add merges an address into the entry with the same election address. If it cannot be merged, add appends a new entry with the
// election and client addresses that are not listed yet.
func (b *AddressBook) add(a Address) {
	if slices.ContainsFunc(b.Addresses, func(o Address) bool { return o.Client == a.Client && !o.Guessed }) {
		a.Client, a.Guessed = "", false
	}
	i := slices.IndexFunc(b.Addresses, func(o Address) bool { return o.Election == a.Election })
	if i >= 0 && a.Election != "" {
		known := &b.Addresses[i]
		if a.Client == "" || a.Guessed {
			return
		}
		if known.Client == "" || known.Guessed {
			known.Client, known.Guessed = a.Client, false
			return
		}
		a.Election = ""
	}
	if a.Election != "" || a.Client != "" {
		b.Addresses = append(b.Addresses, a)
	}
}
