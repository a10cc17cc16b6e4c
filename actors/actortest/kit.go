package actortest

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Auth returns a registry with the ip and digest schemes and the superuser super:admin.
func Auth(t testing.TB) *auth.Registry {
	t.Helper()
	d, err := auth.NewDigest("super:lK75jTNcA+U9vtVEw5vB51mj/w4=", "")
	if err != nil {
		t.Fatal(err)
	}
	r, err := auth.NewRegistry(auth.IP{}, d)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// CreateRequest encodes a create request for a node with one byte of data.
func CreateRequest(path string, acl []messages.ACL, flags int32) []byte {
	r := jute.CreateRequest{Path: path, Data: []byte("x"), ACL: acl, Flags: flags}
	return r.Append(nil, messages.OpCreate)
}

// OpenACL returns an ACL that grants all permissions to everyone.
func OpenACL() []messages.ACL { return messages.WorldACL(messages.PermAll) }

// Sent returns the messages of type M in an outbox that are addressed to slot.
func Sent[M any](out messages.Outbox, slot messages.Slot) (list []M) {
	for _, s := range out {
		if m, ok := s.Msg.(M); ok && s.Slot == slot {
			list = append(list, m)
		}
	}
	return list
}
