package auth

import (
	"cmp"
	"crypto/fips140"
	"crypto/sha1" //nolint:gosec // the digest that the ACLs of existing deployments hold
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"fmt"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// Digest is the scheme "digest": the id is user:base64(hash("user:password")).
type Digest struct {
	Super string              // user:digest of the super user; "" for none
	Hash  func([]byte) []byte // SHA-1 unless the key DigestAuthenticationProvider.digestAlg says otherwise
}

// digests has one provider for each supported algorithm. In FIPS 140-only mode, SHA-1 serves only to mask stored ACLs (ReportedName).
var digests = map[string]*Digest{
	"SHA1": {Hash: func(b []byte) []byte {
		var sum [sha1.Size]byte
		fips140.WithoutEnforcement(func() { sum = sha1.Sum(b) }) //nolint:gosec // existing ACLs hold this digest
		return sum[:]
	}},
	"SHA256": {Hash: func(b []byte) []byte { s := sha256.Sum256(b); return s[:] }},
	"SHA512": {Hash: func(b []byte) []byte { s := sha512.Sum512(b); return s[:] }},
}

// digestsByLength maps the length of an id without its user to the provider.
var digestsByLength = func() map[int]*Digest {
	all := map[int]*Digest{}
	for _, d := range digests {
		all[len(d.ID(""))] = d
	}
	return all
}()

// NewDigest makes the provider. algorithm is SHA1 (or ""), SHA-256 or SHA-512, in Java's spelling or without the
// hyphen.
func NewDigest(super, algorithm string) (*Digest, error) {
	d, ok := digests[cmp.Or(strings.ReplaceAll(strings.ToUpper(algorithm), "-", ""), "SHA1")]
	if !ok {
		return nil, fmt.Errorf("unknown digest algorithm %q: use SHA1, SHA-256 or SHA-512", algorithm)
	}
	return &Digest{Super: super, Hash: d.Hash}, nil
}

// Scheme is "digest".
func (*Digest) Scheme() string { return messages.SchemeDigest }

// Authenticate accepts all credentials, because the id depends on the password. It fails only for SHA-1 in FIPS 140-only mode.
func (d *Digest) Authenticate(_ Peer, credentials []byte) ([]messages.Identity, error) {
	if fips140.Enforced() && len(d.Hash(nil)) == sha1.Size {
		return nil, fmt.Errorf("%w: the scheme digest uses SHA-1, which FIPS 140-only mode forbids: see troupe help fips", ErrRefused)
	}
	id := d.ID(string(credentials))
	ids := []messages.Identity{{Scheme: messages.SchemeDigest, ID: id}}
	if d.Super != "" && id == d.Super {
		ids = append([]messages.Identity{{Scheme: messages.SchemeSuper}}, ids...)
	}
	return ids, nil
}

// ID is the id of user:password. Without a colon the whole is the user.
func (d *Digest) ID(credentials string) string {
	user, _, _ := strings.Cut(credentials, ":")
	return user + ":" + base64.StdEncoding.EncodeToString(d.Hash([]byte(credentials)))
}

// Matches compares the whole ids.
func (*Digest) Matches(id, aclID string) bool { return id == aclID }

// ValidID accepts user:digest, with a digest that isn't empty.
func (*Digest) ValidID(aclID string) bool {
	_, digest, ok := strings.Cut(aclID, ":")
	return ok && digest != "" && !strings.Contains(strings.TrimRight(digest, ":"), ":") && strings.Trim(digest, ":") != ""
}

// Proves is true.
func (*Digest) Proves() bool { return true }

// MaskDigest hides the hash of a digest id from those who may only read: user:x. The user is as in ReportedName.
func MaskDigest(id messages.Identity) messages.Identity {
	if id.Scheme == messages.SchemeDigest {
		id.ID = ReportedName(id) + ":x"
	}
	return id
}

// UserName is the part of an identity that whoAmI shows.
func UserName(id messages.Identity) string {
	if id.Scheme == messages.SchemeDigest {
		user, _, _ := strings.Cut(id.ID, ":")
		return user
	}
	return id.ID
}

// ReportedName is UserName for reports and logs that others read. Digest credentials without a colon may be a password alone, which
// UserName would return as the name.
func ReportedName(id messages.Identity) string {
	name := UserName(id)
	if id.Scheme != messages.SchemeDigest {
		return name
	}
	// A read of an ACL gets here for each entry, so only the algorithm that has a hash of this length is tried.
	if d := digestsByLength[len(id.ID)-len(name)]; d != nil && d.ID(name) == id.ID {
		return "(no user name)"
	}
	return name
}
