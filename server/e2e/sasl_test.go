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
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/client"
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

// withLogin gives a server a JAAS configuration.
func withLogin(t *testing.T, text string) override {
	t.Helper()
	path := filepath.Join(t.TempDir(), "jaas.conf")
	writeFile(t, path, text)
	return with("java.security.auth.login.config", path)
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
	c, err := client.Connect(serveContext(t), o)
	if err == nil {
		c.Abandon()
	}
	return err
}

func TestSASLUsers(t *testing.T) {
	t.Parallel()
	s := startServer(t, withLogin(t, jaasFile), with("superUser", "bob"), with("SASLAuthenticationProvider.superPassword", "another"))
	ctx, address := serveContext(t), s.ClientAddress()
	ann := dialClient(t, address, as("ann", "ann's"))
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
		"ann again":      {dialClient(t, address, as("ann", "ann's")), nil},
		"bob, superUser": {dialClient(t, address, as("bob", "bob's")), nil},
		"super":          {dialClient(t, address, as("super", "another")), nil}, // the superuser has the identities of all users
		"stranger":       {dialClient(t, address), messages.ErrNoAuth},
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
	for name, keys := range map[string][]override{
		"session":  {with("sessionRequireClientSASLAuth", "true"), with("allowSaslFailedClients", "true")},
		"enforced": {with("enforce.auth.enabled", "true"), with("enforce.auth.schemes", "sasl")},
	} {
		s := startServer(t, append(keys, withLogin(t, jaasFile))...)
		path := filepath.Join(t.TempDir(), "jaas.conf")
		writeFile(t, path, jaasFile)
		mechanism, err := login.Client(login.Options{Path: path, Section: "Ann"})
		if err != nil {
			t.Fatal(err)
		}
		ann := dialClient(t, s.ClientAddress(), func(o *client.Options) { o.SASL = mechanism })
		if _, err := ann.Create(serveContext(t), "/a", nil, client.Persistent); err != nil {
			t.Errorf("%s: ann: %v", name, err)
		}
		stranger := dialClient(t, s.ClientAddress())
		if _, _, err := stranger.Get(serveContext(t), "/a"); !errors.Is(err, messages.ErrSessionClosedNeedsAuth) {
			t.Errorf("%s: a stranger: %v", name, err)
		}
		if err := refusal(t, s.ClientAddress(), as("ann", "wrong")); !errors.Is(err, messages.ErrSessionClosedNeedsAuth) {
			t.Errorf("%s: a wrong password: %v", name, err)
		}
	}
}

// ACLs with the sasl scheme are preserved while SASL is disabled.
func TestSASLTurnedOff(t *testing.T) {
	t.Parallel()
	fs := disk.NewMemFS()
	users := []override{onDisk(fs), with("sasl.users", "ann,bob"), with("sasl.passwords", "1,2")}
	s := startServer(t, users...)
	ann := dialClient(t, s.ClientAddress(), as("ann", "1"))
	if _, err := ann.CreateWith(serveContext(t), "/ann", nil, client.CreateOptions{ACL: saslACL("ann")}); err != nil {
		t.Fatal(err)
	}
	s.Stop()

	s = startServer(t, onDisk(fs))
	if err := refusal(t, s.ClientAddress(), as("ann", "1")); !errors.Is(err, client.ErrNoSASL) {
		t.Errorf("SASL at a server without it: %v", err)
	}
	stranger := dialClient(t, s.ClientAddress())
	if _, _, err := stranger.Get(serveContext(t), "/ann"); !errors.Is(err, messages.ErrNoAuth) {
		t.Errorf("a stranger reads: %v", err)
	}
	_, err := stranger.CreateWith(serveContext(t), "/x", nil, client.CreateOptions{ACL: saslACL("ann")})
	if !errors.Is(err, messages.ErrInvalidACL) {
		t.Errorf("a new entry of the scheme: %v", err)
	}
	s.Stop()

	s = startServer(t, users...)
	ann = dialClient(t, s.ClientAddress(), as("ann", "1"))
	if acl, _, err := ann.ACL(serveContext(t), "/ann"); err != nil || !slices.Equal(acl, saslACL("ann")) {
		t.Errorf("afterwards: %v, %v", acl, err)
	}
}

func TestSASLMistakesKeepAServerFromStarting(t *testing.T) {
	t.Parallel()
	provider := with("authProvider.1", "org.apache.zookeeper.server.auth.SASLAuthenticationProvider")
	for words, keys := range map[string][]override{
		"no such file":        {with("java.security.auth.login.config", filepath.Join(t.TempDir(), "missing"))},
		"no such section":     {withLogin(t, jaasFile), with("sasl.serverconfig", "Zookeeper")},
		"the file has Client": {withLogin(t, "Client { };"), provider},
		"jaas.conf:1: expe":   {withLogin(t, "Server { org.example.DigestLoginModule required user_ann=ann's; };")},
		"2 user names":        {with("sasl.users", "ann,bob"), with("sasl.passwords", "1")},
	} {
		err := newServer(t, keys...).Start()
		if err == nil || !strings.Contains(err.Error(), words) || strings.Contains(err.Error(), "ann's") {
			t.Errorf("%s: %v", words, err)
		}
	}
	startServer(t, withLogin(t, "Client { };")) // the file may be meant for other programs
}
