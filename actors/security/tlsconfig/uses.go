package tlsconfig

import (
	"crypto/tls"
	"sync"
	"sync/atomic"
)

// Uses tracks all of a server's TLS sources by purpose. Both the zero value and a nil pointer represent an empty set. It is safe for
// concurrent use.
type Uses struct {
	mu   sync.Mutex
	list []use

	member atomic.Pointer[member] // see AddMember
}

type member struct {
	source *Source
	hosts  func() []string
}

type use struct {
	name   string
	source *Source
}

// UseExpiry is the expiry time of a file, together with its purpose.
type UseExpiry struct {
	Use string
	Expiry
}

// Add registers a source under the name of its purpose. A nil source is ignored.
func (u *Uses) Add(name string, source *Source) {
	if u == nil || source == nil {
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.list = append(u.list, use{name, source})
	source.key.mu.Lock()
	defer source.key.mu.Unlock()
	source.key.accept = func(current, next []tls.Certificate) error {
		if m := u.member.Load(); m != nil && m.source.o.Key.Path == source.o.Key.Path {
			return m.source.checkRenewal(current, next, m.hosts())
		}
		return nil
	}
}

// AddMember is like Add, for the source of the connections between members. A reload then keeps the previous keys while other members
// would reject the new ones. That applies to all sources with the same keystore file, so that operators can still reach the server. The
// function hosts returns this member's own hosts, and must be safe for concurrent use.
func (u *Uses) AddMember(name string, source *Source, hosts func() []string) {
	if u != nil && source != nil {
		u.member.Store(&member{source, hosts})
		u.Add(name, source)
	}
}

// Expires returns the expiry times of all files in use, grouped by purpose.
func (u *Uses) Expires() (all []UseExpiry) {
	if u == nil {
		return nil
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, one := range u.list {
		for _, e := range one.source.Expires() {
			all = append(all, UseExpiry{one.name, e})
		}
	}
	return all
}
