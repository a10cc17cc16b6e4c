package auth

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/troupekeeper/troupe/messages"
)

func identitiesOf(scheme string, ids ...string) (list []messages.Identity) {
	for _, id := range ids {
		list = append(list, messages.Identity{Scheme: scheme, ID: id})
	}
	return list
}

func TestLongACLAllowsWhatItsEntriesAllow(t *testing.T) {
	r, err := NewRegistry(IP{}, &Digest{}, &SASL{AnyUser: "all"})
	if err != nil {
		t.Fatal(err)
	}
	names := slices.Concat(
		identitiesOf("digest", "a:b", "", "amy:0123456789=", "bob:0123456789=", "10.1.2.3"),
		identitiesOf("ip", "10.1.2.3", "10.1.0.0/16", "::ffff:10.1.2.3", "::1", "::/0", "010.1.2.3", "invalid"),
		identitiesOf("sasl", "amy", "all", "super", "a:b"), identitiesOf("world", "anyone", "amy"), identitiesOf("unknown", "amy", "anyone"),
	)
	name := rapid.SampledFrom(names)
	entry := rapid.Custom(func(t *rapid.T) messages.ACL {
		return messages.ACL{Perms: 1 << rapid.IntRange(0, 4).Draw(t, "permission"), ID: name.Draw(t, "id")}
	})
	rapid.Check(t, func(t *rapid.T) {
		acl, ids := rapid.SliceOfN(entry, shortACL+1, 3*shortACL).Draw(t, "acl"), rapid.SliceOfN(name, 0, 4).Draw(t, "ids")
		for perms := messages.Perm(1); perms <= messages.PermAll; perms++ {
			want := slices.ContainsFunc(acl, func(e messages.ACL) bool { return r.Allowed([]messages.ACL{e}, perms, ids) })
			if got := r.Allowed(acl, perms, ids); got != want {
				t.Fatalf("permissions %v: allowed is %v, want %v", perms, got, want)
			}
		}
	})
}

func TestAllocationsOfLongACLs(t *testing.T) {
	r := testRegistry(t)
	var acl []messages.ACL
	for i := range 200 {
		acl = append(acl, messages.ACL{Perms: messages.PermRead, ID: messages.Identity{Scheme: "digest", ID: fmt.Sprint("user:", i)}},
			messages.ACL{Perms: messages.PermRead, ID: messages.Identity{Scheme: "ip", ID: fmt.Sprintf("10.0.%d.0/24", i)}})
	}
	twice, ids := slices.Concat(acl, acl), append(identitiesOf("ip", "10.0.199.7"), identitiesOf("digest", "other:1")...)
	allocs := testing.AllocsPerRun(10, func() {
		if fixed, err := r.FixACL(twice, nil); err != nil || !slices.Equal(fixed, acl) || !r.Allowed(fixed, messages.PermRead, ids) {
			t.Fatalf("got %d entries and error %v, want %d entries that allow reading", len(fixed), err, len(acl))
		}
	})
	if allocs > 2 {
		t.Errorf("%v allocations, want only the list and the table of duplicates", allocs)
	}
}
