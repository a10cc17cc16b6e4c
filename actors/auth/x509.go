package auth

import (
	"crypto/x509"
	"fmt"

	"github.com/troupekeeper/troupe/messages"
)

// SchemeX509 is the name of the scheme that authenticates clients by their TLS certificate.
const SchemeX509 = "x509"

// X509 implements the "x509" scheme. The id is the subject of the client's certificate in Java's format; see SubjectName.
type X509 struct {
	Super string           // id of the superuser (X509AuthenticationProvider.superUser); empty for none
	SAN   *AlternativeName // if not nil, the id is taken from a subject alternative name
}

// Scheme returns "x509".
func (*X509) Scheme() string { return SchemeX509 }

// Authenticate returns the identities that the connection's certificate establishes. It ignores the credentials.
func (x *X509) Authenticate(peer Peer, _ []byte) ([]messages.Identity, error) {
	if peer.Certificate == nil {
		return nil, fmt.Errorf("%w: the client presented no TLS certificate", ErrRefused)
	}
	id, err := x.id(peer.Certificate)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrRefused, err)
	}
	ids := []messages.Identity{{Scheme: SchemeX509, ID: id}}
	if x.Super != "" && id == x.Super {
		ids = append([]messages.Identity{{Scheme: messages.SchemeSuper}}, ids...)
	}
	return ids, nil
}

func (x *X509) id(cert *x509.Certificate) (string, error) {
	if x.SAN != nil {
		if id, ok := x.SAN.of(cert); ok {
			return id, nil
		}
	}
	return SubjectName(cert.RawSubject)
}

// Matches reports whether the ids are equal. The superuser matches every ACL id.
func (x *X509) Matches(id, aclID string) bool { return id == aclID || x.Super != "" && id == x.Super }

// ValidID accepts the distinguished names that Java can parse.
func (*X509) ValidID(aclID string) bool { return validName(aclID) }

// Proves returns true.
func (*X509) Proves() bool { return true }
