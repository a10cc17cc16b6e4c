package encryption

import (
	"bytes"
	"crypto/fips140"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"filippo.io/age"

	"github.com/troupekeeper/troupe/messages/textfile"
	"github.com/troupekeeper/troupe/persistence/limited"
)

// Keys holds the identities of a key file. The first one encrypts, and all of them decrypt. A nil *Keys encrypts and decrypts nothing.
// Keys is safe for concurrent use.
type Keys struct {
	file string
	ring atomic.Pointer[ring]
}

// ring is the contents of a key file at one time.
type ring struct {
	text       []byte
	identities []age.Identity
	ids        []string
	recipient  age.Recipient
	emptySize  int64 // of an encrypted file without contents
	heads      headCache
}

// Generate returns the contents of a new key file, in the form that age-keygen writes.
func Generate() ([]byte, error) {
	identity, err := age.GenerateX25519Identity() //nolint:staticcheck // age before 1.3 cannot use a post-quantum key
	if err == nil {
		_, err = parseRing([]byte(identity.String())) // the library ignores that FIPS 140-only mode forbids X25519
	}
	if err != nil {
		return nil, fmt.Errorf("generate a key for backups: %w", err)
	}
	now := time.Now().UTC().Format(time.RFC3339)
	return fmt.Appendf(nil, "# created: %s\n# public key: %v\n%v\n", now, identity.Recipient(), identity), nil
}

// Load reads a key file. It returns nil if the name is empty.
func Load(file string) (keys *Keys, err error) {
	if file != "" {
		keys = &Keys{file: file}
		err = keys.Reload()
	}
	if err != nil {
		return nil, err
	}
	return keys, nil
}

// Parse is like Load for the contents of a key file.
func Parse(file string, text []byte) (*Keys, error) {
	keys := &Keys{file: file}
	if err := keys.use(text); err != nil {
		return nil, err
	}
	return keys, nil
}

// Reload reads the key file again. After an error, the previous keys stay in use.
func (k *Keys) Reload() error {
	text, err := limited.ReadFile(k.file, limited.Text)
	if err != nil {
		return fmt.Errorf("read the key file: %w", err)
	}
	return k.use(text)
}

func (k *Keys) use(text []byte) error {
	if old := k.ring.Load(); old != nil && bytes.Equal(old.text, text) {
		return nil
	}
	r, err := parseRing(text)
	if err != nil {
		return fmt.Errorf("invalid key file %s: %w; expected secret keys as age-keygen writes them, one per line", k.file, err)
	}
	k.ring.Store(r)
	return nil
}

func parseRing(s []byte) (*ring, error) {
	if fips140.Enforced() { // the library would never finish parsing a post-quantum key
		return nil, errors.New("encrypted backups use X25519 and ChaCha20, which FIPS 140-only mode forbids")
	}
	decoded, err := textfile.Decode(s)
	if err != nil {
		return nil, err
	}
	var trimmed bytes.Buffer
	for line := range strings.Lines(textfile.TrimSecret(decoded)) {
		fmt.Fprintln(&trimmed, strings.TrimSpace(line))
	}
	identities, err := age.ParseIdentities(&trimmed)
	if err != nil {
		return nil, err
	}
	r := &ring{text: s, identities: identities}
	for i, identity := range identities {
		var recipient age.Recipient
		switch identity := identity.(type) {
		case *age.X25519Identity:
			recipient = identity.Recipient()
		case *age.HybridIdentity:
			recipient = identity.Recipient()
		default:
			return nil, fmt.Errorf("key %d has an unsupported type", i+1)
		}
		if i == 0 {
			r.recipient = recipient
		}
		r.ids = append(r.ids, fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, recipient))))
	}
	var empty bytes.Buffer
	w, err := age.Encrypt(&empty, r.recipient)
	if err == nil {
		err = w.Close()
	}
	r.emptySize = int64(empty.Len())
	return r, err
}

// IDs identifies the keys in the order of the file, by the start of the SHA-256 hash of each public key. The public key itself is not
// shown, because it suffices to forge a backup.
func (k *Keys) IDs() []string {
	if k == nil {
		return nil
	}
	return k.ring.Load().ids
}
