package kerberosname

import (
	"fmt"
	"strings"
)

// Validate returns an error unless ZooKeeper would accept name as a principal, for example in an ACL id of the sasl scheme. The valid
// forms are user@REALM, service/host@REALM, and any name without an @.
func Validate(name string) error {
	_, err := parse(name)
	return err
}

// parse splits a principal into components, in the order that rules use ($0, $1, ...), so the realm comes first. A name without a realm
// is always a single component, so that user names from other mechanisms are left unchanged.
func parse(name string) ([]string, error) {
	before, realm, found := strings.Cut(name, "@")
	if !found {
		return []string{name}, nil
	}
	parts := append([]string{realm}, strings.Split(before, "/")...)
	if len(parts) > 3 || strings.ContainsAny(realm, "/@") {
		return nil, fmt.Errorf("invalid principal %q: expected user@REALM or service/host@REALM", name)
	}
	return parts, nil
}

// Options configures the mapping from principals to user names.
type Options struct {
	Rules        string // security.auth_to_local; empty means DEFAULT
	DefaultRealm string // realm to which the DEFAULT rule applies; empty means none
	RemoveHost   bool   // kerberos.removeHostFromPrincipal
	RemoveRealm  bool   // kerberos.removeRealmFromPrincipal
}

// Mapper maps principals to user names. It is safe for concurrent use.
type Mapper struct {
	options Options
	rules   []rule
}

// New returns a Mapper. An error names the invalid rule.
func New(options Options) (*Mapper, error) {
	rules, err := parseRules(options.Rules)
	if err != nil {
		return nil, err
	}
	return &Mapper{options: options, rules: rules}, nil
}

// User returns the user name for a principal: its short name, followed by the host and realm unless the options remove them. A
// principal that no rule matches keeps its full name. The errors are the same as those of Validate.
func (m *Mapper) User(principal string) (string, error) {
	parts, err := parse(principal)
	if err != nil || len(parts) == 1 {
		return principal, err
	}
	user, known := m.short(parts)
	if !known {
		return principal, nil
	}
	if len(parts) == 3 && !m.options.RemoveHost {
		user += "/" + parts[2]
	}
	if !m.options.RemoveRealm {
		user += "@" + parts[0]
	}
	return user, nil
}

// `short` returns the short name produced by the first matching rule. It returns false if no rule matches or if the result is
// not a short name.
func (m *Mapper) short(parts []string) (string, bool) {
	for _, r := range m.rules {
		if short, fits := r.apply(parts, m.options.DefaultRealm); fits {
			return short, !strings.ContainsAny(short, "/@")
		}
	}
	return "", false
}
