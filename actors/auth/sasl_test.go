package auth

import (
	"errors"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

func TestSASLIDs(t *testing.T) {
	s := &SASL{AnyUser: "any"}
	for _, c := range []struct {
		acl, id      string
		valid, match bool
	}{
		{"bob", "bob", true, true},
		{"bob", "Bob", true, false},
		{"bob", "super", true, true},
		{"super", "bob", true, false},
		{"any", "bob", true, true},
		{"", "bob", true, false},
		{"a/b/c", "a/b/c", true, true},
		{"zk/host.example.com@EXAMPLE.COM", "zk/host.example.com@EXAMPLE.COM", true, true},
		{"zk@EXAMPLE.COM", "zk", true, false},
		{"a/b/c@R", "bob", false, false},
		{"a@b@c", "bob", false, false},
		{"a@b/c", "bob", false, false},
	} {
		if got := s.ValidID(c.acl); got != c.valid {
			t.Errorf("ValidID(%q) = %v", c.acl, got)
		}
		if got := s.Matches(c.id, c.acl); got != c.match {
			t.Errorf("Matches(%q, %q) = %v", c.id, c.acl, got)
		}
	}
	if (&SASL{}).Matches("bob", "") {
		t.Error("an entry without an id stands for all")
	}
}

func TestSASLIdentities(t *testing.T) {
	r, err := NewRegistry(IP{}, &SASL{Supers: []string{"", "admin"}})
	if err != nil {
		t.Fatal(err)
	}
	peer := Peer{Remote: "127.0.0.1:1"}
	have := []messages.Identity{PeerIdentity(peer)}
	for user, super := range map[string]bool{"bob": false, "admin": true, "": false, "super": false} {
		ids, err := r.Proved(peer, have, user)
		if err != nil || !slices.Contains(ids, messages.Identity{Scheme: "sasl", ID: user}) || IsSuper(ids) != super || len(have) != 1 {
			t.Errorf("%q: %v, %v", user, ids, err)
		}
	}
	if _, err := r.Authenticate(peer, have, "sasl", []byte("admin")); !errors.Is(err, ErrRefused) {
		t.Errorf("an auth packet: %v", err)
	}
}

// Stored ACLs may use a scheme that is no longer enabled. Such entries match no client, so only the superuser has access.
func TestSchemeThatIsOff(t *testing.T) {
	r := testRegistry(t)
	acl := []messages.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: "sasl", ID: "bob"}}}
	if r.SASL() != nil || r.Allowed(acl, messages.PermRead, []messages.Identity{{Scheme: "sasl", ID: "bob"}}) {
		t.Error("the entry counts")
	}
	if !r.Allowed(acl, messages.PermRead, []messages.Identity{{Scheme: messages.SchemeSuper}}) {
		t.Error("the super user is kept out")
	}
}
