package tlsconfig

import "sync"

// Uses tracks all of a server's TLS sources by purpose. Both the zero value and a nil pointer represent an empty set. It is safe for
// concurrent use.
type Uses struct {
	mu   sync.Mutex
	list []use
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
