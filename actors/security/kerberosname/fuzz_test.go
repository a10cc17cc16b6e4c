package kerberosname

import (
	"strings"
	"testing"
)

// FuzzRules checks that no rule maps a principal to a different name with a host or a realm, which could be that of another user.
func FuzzRules(f *testing.F) {
	f.Add(`RULE:[2:$1@$0](zk@.*)s/(.*)@.*/$1\$/g/L DEFAULT`, "zk/host@EXAMPLE")
	f.Add(`RULE:[1:$1/$0]s/a//RULE:[1:$2]`, "alice@OTHER")
	f.Add("", "a/b/c@EXAMPLE")
	f.Fuzz(func(t *testing.T, rules, principal string) {
		m, err := New(Options{Rules: rules, DefaultRealm: "EXAMPLE", RemoveHost: true, RemoveRealm: true})
		if err != nil || len(rules)*len(principal) > 1<<14 { // the size of a result is polynomial in both
			return
		}
		user, err := m.User(principal)
		if (err == nil) != (Validate(principal) == nil) {
			t.Fatalf("%q: User returns %v, and Validate %v", principal, err, Validate(principal))
		}
		if user != principal && (strings.ContainsAny(user, "/@") || !strings.Contains(principal, "@")) {
			t.Fatalf("%q is mapped to %q", principal, user)
		}
	})
}
