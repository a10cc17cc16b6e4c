package access

import (
	"errors"
	"net/netip"
	"os"
	"testing"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
)

func TestAuthorizeWord(t *testing.T) {
	ip := func(address string) messages.Identity {
		return messages.Identity{Scheme: messages.SchemeIP, ID: address}
	}
	operators := func(id messages.Identity) func(*Options) {
		return func(o *Options) { o.Closed, o.Roles.Operators = true, []messages.Identity{id} }
	}
	user := func(uid int, err error) func(*Options) {
		return func(o *Options) { o.PeerUser = func(_, _ netip.AddrPort) (int, error) { return uid, err } }
	}
	for name, c := range map[string]struct {
		change  func(*Options)
		address string // of both ends
		allowed bool
	}{
		"the owner":                 {nil, "127.0.0.1", true},
		"another local user":        {user(os.Geteuid()+1, nil), "127.0.0.1", false},
		"an unknown local user":     {user(0, errors.New("no such socket")), "127.0.0.1", false},
		"a remote client":           {nil, "192.0.2.7", false},
		"the owner, with logins":    {func(o *Options) { o.Closed = true }, "127.0.0.1", false},
		"a listed address":          {operators(ip("192.0.2.0/24")), "192.0.2.7", true},
		"an unlisted address":       {operators(ip("192.0.2.8")), "192.0.2.7", false},
		"world:anyone":              {operators(messages.Identity{Scheme: messages.SchemeWorld, ID: "anyone"}), "192.0.2.7", false},
		"a viewer":                  {func(o *Options) { o.Roles.Viewers = []messages.Identity{ip("192.0.2.7")} }, "192.0.2.7", false},
		"a certificate is required": {func(o *Options) { o.Certificate = true }, "127.0.0.1", false},
	} {
		client, server := c.address+":1234", c.address+":2181"
		ids := []messages.Identity{auth.PeerIdentity(auth.Peer{Remote: client})}
		if err := newSetup(t, c.change).authorizer.AuthorizeWord("move_leader", ids, client, server); (err == nil) != c.allowed {
			t.Errorf("%s: got %v, want allowed = %v", name, err, c.allowed)
		}
	}
}
