package tlsconfig

import (
	"crypto/tls"
	"sync"
)

// ticketKeys holds the keys that encrypt session tickets. They exist only in memory, and are replaced whenever a store is reloaded, so that
// no session outlives the private key or the CAs with which it was established.
type ticketKeys struct {
	mu     sync.Mutex
	key    *[]tls.Certificate
	trust  *authorities
	holder *tls.Config // generates the keys and rotates them daily
}

// forStores returns a configuration that serves only to encrypt and decrypt the tickets for these contents of the stores.
func (t *ticketKeys) forStores(key *[]tls.Certificate, trust *authorities) *tls.Config {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.key != key || t.trust != trust {
		t.key, t.trust, t.holder = key, trust, new(tls.Config)
	}
	return t.holder
}
