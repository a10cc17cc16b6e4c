package digestmd5

import (
	"crypto/fips140"
	"crypto/md5" //nolint:gosec // DIGEST-MD5 requires MD5
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"slices"
	"strings"

	"golang.org/x/text/encoding/charmap"
)

// Name is the registered name of the mechanism.
const Name = "DIGEST-MD5"

// Service identifies the service that clients authenticate to. It is the same for all servers, regardless of their host.
type Service struct {
	Protocol string
	Host     string // also used as the realm
}

// ZooKeeper's services, for clients and for the servers of an ensemble.
var (
	Clients = Service{"zookeeper", "zk-sasl-md5"}
	Quorum  = Service{"zookeeper-quorum", "zk-quorum-sasl-md5"}
)

func (s Service) uri() string { return s.Protocol + "/" + s.Host }

// firstUse is the nonce count (nc) of a nonce's first use. This package never reuses a nonce.
const firstUse = "00000001"

// proof holds the inputs from which both sides compute the digests: the password and the exchanged values.
type proof struct {
	user, realm, password string
	nonce, cnonce         string
	uri, qop              string
	authzid               string
	hasAuthzid            bool
	utf8                  bool    // hash names and passwords as UTF-8 even if Latin-1 can represent them
	secret                *Secret // if not nil, it replaces the password
}

// response is the digest that the client sends, and rspauth is the one that the server sends.
func (p *proof) response() string { return p.value("AUTHENTICATE:") }

func (p *proof) rspauth() string { return p.value(":") }

// Secret is the hash of a user name, a realm and a password, which is all that a server needs to verify a login. It does not reveal the
// password, but it is sufficient to log in.
type Secret [md5.Size]byte

// Secrets returns the secrets that a client may derive from a password. RFC 2831 requires names and passwords to be hashed as Latin-1 if
// possible, but some clients always use UTF-8, so there can be two. The first is the one for UTF-8. In FIPS 140-only mode, there is none.
func (s Service) Secrets(user, password string) []Secret {
	if fips140.Enforced() {
		return nil
	}
	p := proof{user: user, realm: s.Host, password: password, utf8: true}
	wide := p.hashPassword()
	p.utf8 = false
	return slices.Compact([]Secret{wide, p.hashPassword()})
}

func (p *proof) hashPassword() Secret {
	if p.secret != nil {
		return *p.secret
	}
	text := func(s string) string {
		if latin, err := charmap.ISO8859_1.NewEncoder().String(s); err == nil && !p.utf8 {
			return latin
		}
		return s
	}
	return md5.Sum([]byte(text(p.user) + ":" + text(p.realm) + ":" + text(p.password))) //nolint:gosec // DIGEST-MD5 requires MD5
}

func (p *proof) value(method string) string {
	secret := p.hashPassword()
	a1 := string(secret[:]) + ":" + p.nonce + ":" + p.cnonce
	if p.hasAuthzid {
		a1 += ":" + p.authzid
	}
	return hash(strings.Join([]string{hash(a1), p.nonce, firstUse, p.cnonce, p.qop, hash(method + p.uri)}, ":"))
}

func hash(s string) string {
	sum := md5.Sum([]byte(s)) //nolint:gosec // DIGEST-MD5 requires MD5
	return hex.EncodeToString(sum[:])
}

// newNonce returns an unpredictable random string.
func newNonce() string {
	b := make([]byte, 30)
	_, _ = rand.Read(b) // never fails
	return base64.StdEncoding.EncodeToString(b)
}
