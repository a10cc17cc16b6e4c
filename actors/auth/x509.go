package auth

import (
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// SchemeX509 is the name of the scheme that authenticates clients by their TLS certificate.
const SchemeX509 = "x509"

// X509 implements the "x509" scheme. The id is the subject of the client's certificate in Java's format; see SubjectName. A
// certificate without a subject is identified by its alternative names.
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
	if isUnnamed(ids[0]) {
		ids = append(ids, sharedID)
	}
	if x.Super != "" && id == x.Super {
		ids = append([]messages.Identity{{Scheme: messages.SchemeSuper}}, ids...)
	}
	return ids, nil
}

func (x *X509) id(cert *x509.Certificate) (string, error) {
	if x.SAN != nil {
		if id, ok := x.SAN.of(cert); ok && id != "" {
			return id, nil
		}
	}
	id, err := SubjectName(cert.RawSubject)
	if err == nil && id == "" {
		id = unnamedID(cert)
	}
	return id, err
}

// unnamedPrefix starts each part of the id of a certificate without a subject. It names the extension subjectAltName in a form that is
// valid in a distinguished name, and that SubjectName never returns.
const unnamedPrefix = "OID.2.5.29.17="

// sharedID is the identity that ZooKeeper gives to all certificates without a subject. Those keep it as a second identity, so that stored
// ACLs with it still admit them.
var sharedID = messages.Identity{Scheme: SchemeX509}

func isUnnamed(id messages.Identity) bool {
	return id.Scheme == SchemeX509 && strings.HasPrefix(id.ID, unnamedPrefix)
}

// unnamedID returns the id of a certificate without a subject: its alternative names except otherName, or else the hash of its key.
func unnamedID(cert *x509.Certificate) string {
	var parts []string
	for kind, label := range []string{1: "email:", 2: "DNS:", 4: "dirName:", 6: "URI:", 7: "IP:", 8: "RID:"} {
		for _, name := range alternativeNames(cert, kind) {
			var b strings.Builder
			escapeValue(&b, label+name)
			parts = append(parts, unnamedPrefix+b.String())
		}
	}
	if len(parts) == 0 {
		return fmt.Sprintf("%skey:%x", unnamedPrefix, sha256.Sum256(cert.RawSubjectPublicKeyInfo))
	}
	slices.Sort(parts)
	return strings.Join(parts, "+")
}

// Matches reports whether the ids are equal. The superuser matches every ACL id.
func (x *X509) Matches(id, aclID string) bool {
	return id == aclID || (x.Super != "" && id == x.Super)
}

// ValidID accepts the distinguished names that Java can parse.
func (*X509) ValidID(aclID string) bool { return validName(aclID) }

// Proves returns true.
func (*X509) Proves() bool { return true }
