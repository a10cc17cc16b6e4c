package users

import (
	"slices"

	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
)

type login struct {
	user, address string
	secret        digestmd5.Secret
}

// TrackLogin records the password of a client's connection until stop is called. It ignores a password that is not stored.
func (d *Directory) TrackLogin(name string, secret digestmd5.Secret, address string) (stop func()) {
	l := &login{name, address, secret}
	if u, _ := d.Table().Find(name); slices.Contains(append(u.Password.secrets(), u.Previous.secrets()...), secret) {
		d.logins.Store(l, nil)
	}
	return func() { d.logins.Delete(l) }
}

// Logins returns the addresses of the tracked clients by user name: of those that logged in with their user's newest password, or of
// the others.
func (d *Directory) Logins(newest bool) map[string][]string {
	addresses := map[string][]string{}
	for key := range d.logins.Range {
		l := key.(*login)
		if u, ok := d.Table().Find(l.user); ok && slices.Contains(u.Password.secrets(), l.secret) == newest {
			addresses[l.user] = append(addresses[l.user], l.address)
		}
	}
	return addresses
}

// Secret returns the secret that the client has proved. It is zero for Kerberos.
func (e *exchange) Secret() digestmd5.Secret {
	if proof, ok := e.selected.(interface{ Secret() digestmd5.Secret }); ok {
		return proof.Secret()
	}
	return digestmd5.Secret{}
}
