package gssapi

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/types"

	"github.com/troupekeeper/troupe/persistence/limited"
)

// keyFile is a keytab. It is reloaded when it changes, so new keys need no restart.
type keyFile struct {
	path string

	mu     sync.Mutex
	keys   *keytab.Keytab
	size   int64
	change time.Time
}

// keytabType matches the prefixes with which MIT Kerberos and Java name a keytab file.
var keytabType = regexp.MustCompile(`^(?i:(ANY:)?FILE|WRFILE|SRVTAB):`)

// openKeyFile reads a keytab for the first time.
func openKeyFile(path string) (*keyFile, error) {
	path = keytabType.ReplaceAllString(path, "")
	f := &keyFile{path: path}
	info, err := os.Stat(path)
	if err == nil {
		err = f.read(info)
	}
	if err != nil {
		return nil, fmt.Errorf("keytab: %w", err)
	}
	return f, nil
}

func (f *keyFile) read(info os.FileInfo) error {
	content, err := limited.ReadFile(f.path, limited.Keys)
	if err != nil {
		return err
	}
	keys := keytab.New()
	if err := guard(func() error { return keys.Unmarshal(content) }); err != nil {
		return fmt.Errorf("%s is not a keytab or is truncated: create one with ktutil or kadmin's ktadd", f.path)
	}
	f.keys, f.size, f.change = keys, info.Size(), info.ModTime()
	return nil
}

// load returns the current keys. If the file cannot be parsed, for example because it is partly written, the previous keys are
// returned.
func (f *keyFile) load() *keytab.Keytab {
	f.mu.Lock()
	defer f.mu.Unlock()
	if info, err := os.Stat(f.path); err == nil && (info.Size() != f.size || !info.ModTime().Equal(f.change)) {
		_ = f.read(info)
	}
	return f.keys
}

// principal is a Kerberos name with its realm.
type principal struct {
	name  types.PrincipalName
	realm string
}

// parsePrincipal parses a principal in its usual text form. If the realm is omitted, defaultRealm is used.
func parsePrincipal(text, defaultRealm string) (principal, error) {
	name, realm := types.ParseSPNString(text)
	if realm == "" {
		realm = defaultRealm
	}
	if slices.Contains(name.NameString, "") {
		return principal{}, fmt.Errorf("invalid principal %q: expected user@REALM or service/host@REALM", text)
	}
	if realm == "" {
		return principal{}, fmt.Errorf("principal %q has no realm: add @REALM, or set default_realm in krb5.conf", text)
	}
	return principal{name: name, realm: realm}, nil
}

func (p principal) String() string { return p.name.PrincipalNameString() + "@" + p.realm }

// `plain` reports whether the result of String identifies the principal unambiguously and fits on one line. It returns false
// if a component contains a separator or an unprintable character.
func (p principal) plain() bool {
	odd := func(part string) bool {
		return part == "" || strings.ContainsFunc(part, func(c rune) bool { return c == '/' || c == '@' || !unicode.IsPrint(c) })
	}
	return len(p.name.NameString) > 0 && !odd(p.realm) && !slices.ContainsFunc(p.name.NameString, odd)
}

// versionedKey is a keytab key with its version number (kvno).
type versionedKey struct {
	version int
	key     types.EncryptionKey
}

// anyEncryption makes keysOf return keys of every encryption type.
const anyEncryption = 0

// keysOf returns a principal's keys that might decrypt a ticket. The first is the one that Java uses: the key with the ticket's key
// version, or else a key without a version, or else the newest key. Keytabs created on Windows often have a different key version than
// the tickets.
func keysOf(keys *keytab.Keytab, who principal, encryption int32, version int) (found []versionedKey, err error) {
	var others []string
	for _, entry := range keys.Entries {
		owner := principal{name: types.PrincipalName{NameString: entry.Principal.Components}, realm: entry.Principal.Realm}
		switch {
		case owner.realm != who.realm || !owner.name.Equal(who.name):
			others = append(others, owner.String())
		case encryption == anyEncryption || entry.Key.KeyType == encryption:
			found = append(found, versionedKey{int(entry.KVNO), entry.Key})
		default:
			others = append(others, fmt.Sprintf("%s with %s", owner, encryptionName(entry.Key.KeyType)))
		}
	}
	if len(found) > 0 {
		rank := func(k versionedKey) int {
			switch {
			case version != 0 && k.version == version:
				return math.MaxInt
			case version != 0 && k.version == 0:
				return math.MaxInt - 1
			}
			return k.version
		}
		slices.Reverse(found) // of two keys with the same version, the one that was added later applies
		slices.SortStableFunc(found, func(a, b versionedKey) int { return cmp.Compare(rank(b), rank(a)) })
		return found, nil
	}
	slices.Sort(others)
	if others = slices.Compact(others); len(others) == 0 {
		return nil, errors.New("it is empty")
	}
	return nil, fmt.Errorf("it has keys for %s", strings.Join(others, ", "))
}
