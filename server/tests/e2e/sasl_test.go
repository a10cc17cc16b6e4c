package e2e_test

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/login"
	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

const jaasFile = `
Server {
    org.apache.zookeeper.server.auth.DigestLoginModule required
    user_super="of the file"
    user_ann="ann's"
    user_bob="bob's";
};
Ann {
    org.apache.zookeeper.server.auth.DigestLoginModule required
    username="ann" password="ann's";
};
`

// withLogin writes a JAAS configuration and returns the key that names it.
func withLogin(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "jaas.conf")
	writeFile(t, path, text)
	return "java.security.auth.login.config=" + path
}

// as authenticates a client with SASL.
func as(user, password string) func(*client.Options) {
	return func(o *client.Options) { o.SASL = digestmd5.NewClient(digestmd5.Clients, user, password) }
}

func saslACL(user string) []messages.ACL {
	return []messages.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: "sasl", ID: user}}}
}

// refusal tries to connect and returns the error with which the server rejects the client.
func refusal(t *testing.T, address string, change func(*client.Options)) error {
	t.Helper()
	o := client.Options{Servers: []string{address}}
	change(&o)
	c, err := client.Connect(servertest.Context(t), o)
	if err == nil {
		c.Abandon()
	}
	return err
}

func TestSASLUsers(t *testing.T) {
	t.Parallel()
	s := servertest.Standalone(t, withLogin(t, jaasFile), "superUser=bob", "SASLAuthenticationProvider.superPassword=another")
	ctx, address := servertest.Context(t), s.Address()
	ann := servertest.Connect(t, address, as("ann", "ann's"))
	if ids, err := ann.WhoAmI(ctx); err != nil || !slices.Contains(ids, messages.Identity{Scheme: "sasl", ID: "ann"}) {
		t.Errorf("ann is %v, %v", ids, err)
	}
	if _, err := ann.CreateWith(ctx, "/ann", []byte("x"), client.CreateOptions{ACL: saslACL("ann")}); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		client *client.Client
		err    error
	}{
		"ann again":      {servertest.Connect(t, address, as("ann", "ann's")), nil},
		"bob, superUser": {servertest.Connect(t, address, as("bob", "bob's")), nil},
		"super":          {servertest.Connect(t, address, as("super", "another")), nil}, // the superuser has the identities of all users
		"stranger":       {servertest.Connect(t, address), messages.ErrNoAuth},
	} {
		if _, _, err := c.client.Get(ctx, "/ann"); !errors.Is(err, c.err) {
			t.Errorf("%s reads: %v, want %v", name, err, c.err)
		}
	}
	for user, password := range map[string]string{"ann": "bob's", "eve": "ann's", "super": "of the file"} {
		if err := refusal(t, address, as(user, password)); !errors.Is(err, client.ErrAuthFailed) {
			t.Errorf("%s with a wrong password: %v", user, err)
		}
	}
}

func TestSASLRequired(t *testing.T) {
	t.Parallel()
	for name, keys := range map[string][]string{
		"session":  {"sessionRequireClientSASLAuth=true", "allowSaslFailedClients=true"},
		"enforced": {"enforce.auth.enabled=true", "enforce.auth.schemes=sasl"},
	} {
		s := servertest.Standalone(t, append(keys, withLogin(t, jaasFile))...)
		path := filepath.Join(t.TempDir(), "jaas.conf")
		writeFile(t, path, jaasFile)
		mechanism, err := login.Client(login.Options{Path: path, Section: "Ann"})
		if err != nil {
			t.Fatal(err)
		}
		ann := s.Connect(func(o *client.Options) { o.SASL = mechanism })
		if _, err := ann.Create(servertest.Context(t), "/a", nil, client.Persistent); err != nil {
			t.Errorf("%s: ann: %v", name, err)
		}
		stranger := s.Connect()
		if _, _, err := stranger.Get(servertest.Context(t), "/a"); !errors.Is(err, messages.ErrSessionClosedNeedsAuth) {
			t.Errorf("%s: a stranger: %v", name, err)
		}
		if err := refusal(t, s.Address(), as("ann", "wrong")); !errors.Is(err, messages.ErrSessionClosedNeedsAuth) {
			t.Errorf("%s: a wrong password: %v", name, err)
		}
	}
}

// ACLs with the sasl scheme are preserved while SASL is disabled.
func TestSASLTurnedOff(t *testing.T) {
	t.Parallel()
	users := []string{"sasl.users=ann,bob", "sasl.passwords=1,2"}
	s := servertest.Standalone(t, users...)
	ann := s.Connect(as("ann", "1"))
	if _, err := ann.CreateWith(servertest.Context(t), "/ann", nil, client.CreateOptions{ACL: saslACL("ann")}); err != nil {
		t.Fatal(err)
	}

	s.Set("sasl.users=", "sasl.passwords=")
	s.Restart()
	if err := refusal(t, s.Address(), as("ann", "1")); !errors.Is(err, client.ErrNoSASL) {
		t.Errorf("SASL at a server without it: %v", err)
	}
	stranger := s.Connect()
	if _, _, err := stranger.Get(servertest.Context(t), "/ann"); !errors.Is(err, messages.ErrNoAuth) {
		t.Errorf("a stranger reads: %v", err)
	}
	_, err := stranger.CreateWith(servertest.Context(t), "/x", nil, client.CreateOptions{ACL: saslACL("ann")})
	if !errors.Is(err, messages.ErrInvalidACL) {
		t.Errorf("a new entry of the scheme: %v", err)
	}

	s.Set(users...)
	s.Restart()
	ann = s.Connect(as("ann", "1"))
	if acl, _, err := ann.ACL(servertest.Context(t), "/ann"); err != nil || !slices.Equal(acl, saslACL("ann")) {
		t.Errorf("afterwards: %v, %v", acl, err)
	}
}

func TestSASLMistakesKeepAServerFromStarting(t *testing.T) {
	t.Parallel()
	provider := "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider"
	for words, keys := range map[string][]string{
		"no such file":        {"java.security.auth.login.config=" + filepath.Join(t.TempDir(), "missing")},
		"no such section":     {withLogin(t, jaasFile), "sasl.serverconfig=Zookeeper"},
		"the file has Client": {withLogin(t, "Client { };"), provider},
		"jaas.conf:1: expe":   {withLogin(t, "Server { org.example.DigestLoginModule required user_ann=ann's; };")},
		"2 user names":        {"sasl.users=ann,bob", "sasl.passwords=1"},
	} {
		err := startError(t, keys...)
		if err == nil || !strings.Contains(err.Error(), words) || strings.Contains(err.Error(), "ann's") {
			t.Errorf("%s: %v", words, err)
		}
	}
	servertest.Standalone(t, withLogin(t, "Client { };")) // the file may be meant for other programs
}
