package gssapi

import (
	"crypto/fips140"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana/addrtype"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/iana/flags"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"

	"github.com/troupekeeper/troupe/actors/security/sasl"
)

const (
	alice = "alice@EXAMPLE.COM"
	zk    = "zookeeper/one.example.com@EXAMPLE.COM"
)

var present = fileKey{zk, aes256, 2, "server"}

// listen returns a server with the given keys.
func listen(t testing.TB, now func() time.Time, self string, keys ...fileKey) *Server {
	t.Helper()
	file := filepath.Join(t.TempDir(), "zk.keytab")
	writeKeytab(t, file, keys...)
	s, err := NewServer(ServerOptions{Conf: emptyConf(t), Principal: self, Keytab: file, Now: now})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// exchange runs both sides. It returns the client principal that the server authenticated, and the first error of either side.
func exchange(t testing.TB, client, server sasl.Mechanism) (string, error) {
	t.Helper()
	from, err := client.Start("one.example.com")
	if err != nil {
		t.Fatal(err)
	}
	to, err := server.Start("")
	if err != nil {
		t.Fatal(err)
	}
	var answer []byte
	for range 10 {
		token, done, err := from.Step(answer)
		if err != nil {
			return "", err
		}
		if done {
			return to.User(), nil
		}
		if answer, _, err = to.Step(token); err != nil {
			return to.User(), err
		}
	}
	t.Fatal("the exchange has no end")
	return "", nil
}

func TestExchange(t *testing.T) {
	for encryption := range encryptions {
		t.Run(encryptionName(encryption), func(t *testing.T) {
			k := fileKey{zk, encryption, 2, "server"}
			client := holding(t, issue(t, "hdfs/two.example.com@EXAMPLE.COM", zk, k, nil))
			if user, err := exchange(t, client, listen(t, nil, zk, k)); user != "hdfs/two.example.com@EXAMPLE.COM" || err != nil {
				t.Errorf("user %q, %v", user, err)
			}
		})
	}
}

// TestFIPSMode starts itself again, because a process cannot change the mode.
func TestFIPSMode(t *testing.T) {
	if !fips140.Enforced() {
		self := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestFIPSMode$")
		self.Env = append(os.Environ(), "GODEBUG=fips140=only")
		if out, err := self.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}
	for encryption := range encryptions {
		k := fileKey{zk, encryption, 2, "server"}
		var held *ticket
		var token []byte
		fips140.WithoutEnforcement(func() {
			held = issue(t, alice, zk, k, nil)
			_, token = initialToken(t, held, 0)
		})
		_, onClient := exchange(t, holding(t, held), listen(t, nil, zk, k))
		server, _ := listen(t, nil, zk, k).Start("")
		_, _, onServer := server.Step(token)
		forbidden := strings.Contains(encryptionName(encryption), "sha1")
		for _, err := range []error{onClient, onServer} {
			if forbidden != (err != nil) || (forbidden && !strings.Contains(err.Error(), "only SHA-2 in FIPS 140-only mode")) {
				t.Errorf("%s: %v", encryptionName(encryption), err)
			}
		}
	}
}

func TestTicketsThatPass(t *testing.T) {
	for _, test := range []struct {
		name    string
		self    string
		service string
		keys    []fileKey
		made    fileKey
	}{
		{"the newest key", zk, zk, []fileKey{{zk, aes256, 1, "old"}, present}, present},
		{"the key before", zk, zk, []fileKey{{zk, aes256, 1, "old"}, present}, fileKey{zk, aes256, 1, "old"}},
		{"a keytab that counts otherwise", zk, zk, []fileKey{{zk, aes256, 1, "server"}}, present},
		{"another name with the same key", zk, "zookeeper/alias@EXAMPLE.COM", []fileKey{present}, present},
		{"any principal of the keytab", "*", zk, []fileKey{{"zookeeper/alias@EXAMPLE.COM", aes256, 2, "x"}, present}, present},
	} {
		t.Run(test.name, func(t *testing.T) {
			client := holding(t, issue(t, alice, test.service, test.made, nil))
			if user, err := exchange(t, client, listen(t, nil, test.self, test.keys...)); user != alice || err != nil {
				t.Errorf("user %q, %v", user, err)
			}
		})
	}
}

func TestInvalidTickets(t *testing.T) {
	later := func(d time.Duration) func() time.Time { return func() time.Time { return time.Now().Add(d) } }
	for _, test := range []struct {
		name    string
		now     func() time.Time
		service string
		made    fileKey
		change  func(*messages.EncTicketPart)
		want    string
	}{
		{"a fast clock", later(-10 * time.Minute), zk, present, nil, "10m0s ahead of this server's, but krb5.conf allows clockskew=5m0s"},
		{"a slow clock", later(time.Hour), zk, present, nil, "1h0m0s behind this server's"},
		{"expired", nil, zk, present, func(p *messages.EncTicketPart) { p.EndTime = p.EndTime.Add(-2 * time.Hour) }, "expired at"},
		{"not valid yet", nil, zk, present, func(p *messages.EncTicketPart) { p.StartTime = p.EndTime }, "is not valid before"},
		{"postdated", nil, zk, present, func(p *messages.EncTicketPart) { types.SetFlag(&p.Flags, flags.Invalid) }, "has not been validated"},
		{"another key of that version", nil, zk, fileKey{zk, aes256, 2, "other"}, nil, "key version 2 of " + zk + " cannot decrypt"},
		{"a newer key", nil, zk, fileKey{zk, aes256, 3, "new"}, nil, "which was issued for version 3"},
		{
			"a key of another type", nil, zk, fileKey{zk, aes128, 2, "server"}, nil,
			"uses aes128-cts-hmac-sha1-96 and key version 2, but keytab ",
		},
		{"another service", nil, "HTTP/one@EXAMPLE.COM", fileKey{"HTTP/one@EXAMPLE.COM", aes256, 2, "x"}, nil, "but this server is " + zk},
		{"another realm", nil, "zookeeper/one.example.com@OTHER.ORG", present, nil, "not in the realm of this server"},
		{"somebody else's", nil, zk, present, func(p *messages.EncTicketPart) { p.CName = named("bob").name }, `belongs to "bob@EXAMPLE.COM"`},
		{"another realm's user", nil, zk, present, func(p *messages.EncTicketPart) { p.CRealm = "OTHER.ORG" }, `belongs to "alice@OTHER.ORG"`},
		{
			"bound to addresses", nil, zk, present,
			func(p *messages.EncTicketPart) {
				p.CAddr = types.HostAddresses{{AddrType: addrtype.IPv4, Address: []byte{127, 0, 0, 1}}}
			}, "set noaddresses=true",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			client := holding(t, issue(t, alice, test.service, test.made, test.change))
			user, err := exchange(t, client, listen(t, test.now, zk, present))
			if user != "" || !errors.Is(err, sasl.ErrRefused) || !strings.Contains(err.Error(), test.want) {
				t.Errorf("user %q, %v; want %q", user, err, test.want)
			}
		})
	}
}

// TestNamesThatMislead uses single-component principals that look like principals with more components.
func TestNamesThatMislead(t *testing.T) {
	for _, name := range []string{"hdfs/two", "super@EXAMPLE.COM", "al\nice", ""} {
		one := types.PrincipalName{NameString: []string{name}}
		held := issue(t, alice, zk, present, func(p *messages.EncTicketPart) { p.CName = one })
		held.client.name = one
		_, request := initialToken(t, held, 0)
		e, _ := listen(t, nil, zk, present).Start("")
		if _, _, err := e.Step(request); err == nil || strings.Contains(err.Error(), "\n") {
			t.Errorf("%q: %v", name, err)
		}
	}
}

func TestClientRefuses(t *testing.T) {
	server := listen(t, nil, zk, present)
	for name, test := range map[string]struct {
		change func(*messages.EncTicketPart)
		spoil  func(step int, answer []byte) []byte
		want   string
	}{
		"an old session key": {func(p *messages.EncTicketPart) { p.Key.KeyType = etypeID.RC4_HMAC }, nil, "unsupported key (rc4-hmac)"},
		"a short session key": {
			func(p *messages.EncTicketPart) { p.Key.KeyValue = p.Key.KeyValue[:16] }, nil, "has 16 bytes instead of 32",
		},
		"a server without the key": {nil, func(_ int, answer []byte) []byte {
			answer[len(answer)-1]++
			return answer
		}, "invalid AP-REP"},
		"a wrong offer": {nil, func(step int, answer []byte) []byte { answer[len(answer)-1] += byte(step); return answer },
			"invalid token signature"},
		"nothing": {nil, func(int, []byte) []byte { return nil }, "not a GSSAPI token"},
	} {
		t.Run(name, func(t *testing.T) {
			from, _ := holding(t, issue(t, alice, zk, present, test.change)).Start("")
			to, _ := server.Start("")
			var answer []byte
			for step := range 4 {
				token, _, err := from.Step(answer)
				if err != nil {
					if !strings.Contains(err.Error(), test.want) {
						t.Errorf("%v; want %q", err, test.want)
					}
					return
				}
				if answer, _, err = to.Step(token); err != nil {
					t.Fatal(err)
				}
				answer = test.spoil(step, answer)
			}
			t.Error("the client took it")
		})
	}
}

// TestPlainClient behaves like Java's client, which does not request mutual authentication and receives the offer immediately.
func TestPlainClient(t *testing.T) {
	server := listen(t, nil, zk, present)
	held := issue(t, alice, zk, present, nil)
	sent, request := initialToken(t, held, gssapi.ContextFlagSequence)
	for _, test := range []struct {
		name   string
		layers []byte
		change func(*securityContext)
		want   string
	}{
		{"no layer", []byte{1, 0, 0, 0}, nil, ""},
		{"the name of another", []byte("\x01\x00\x00\x00super"), nil, ""},
		{"a layer", []byte{2, 0, 1, 0}, nil, "security layer 2, which was not offered"},
		{"half a choice", []byte{1}, nil, "must have 4 bytes, not 1"},
		{"a gap in the sequence", []byte{1, 0, 0, 0}, func(c *securityContext) { c.sequence++ }, "wrong sequence number"},
		{"another key", []byte{1, 0, 0, 0}, func(c *securityContext) { c.key = newKey(aes256) }, "invalid token signature"},
		{"the server's own words", []byte{1, 0, 0, 0}, func(c *securityContext) { c.acceptor = true }, "unexpected acceptor flag"},
	} {
		t.Run(test.name, func(t *testing.T) {
			server.replays = &replayCache{}
			e, _ := server.Start("")
			offer, done, err := e.Step(request)
			context := &securityContext{key: held.key, sequence: uint64(sent.SeqNumber)}
			if layers, bad := context.unwrapLayers(offer); layers != 1 || done || err != nil || bad != nil {
				t.Fatalf("layers %d, done %v, %v, %v", layers, done, err, bad)
			}
			if test.change != nil {
				test.change(context)
			}
			choice, err := context.wrap(test.layers)
			if err != nil {
				t.Fatal(err)
			}
			last, done, err := e.Step(choice)
			if test.want == "" && (err != nil || !done || last != nil || e.User() != alice) {
				t.Errorf("%q, done %v, %v, user %q", last, done, err, e.User())
			}
			if test.want != "" && (done || e.User() != "" || !errors.Is(err, sasl.ErrRefused) || !strings.Contains(err.Error(), test.want)) {
				t.Errorf("done %v, user %q, %v; want %q", done, e.User(), err, test.want)
			}
			if _, _, err := e.Step(choice); !errors.Is(err, sasl.ErrRefused) {
				t.Errorf("after the end: %v", err)
			}
		})
	}
}

func TestReplay(t *testing.T) {
	now := time.Now()
	server := listen(t, func() time.Time { return now }, zk, present)
	_, request := initialToken(t, issue(t, alice, zk, present, nil), 0)
	for _, test := range []struct {
		at   time.Duration
		want string
	}{{0, ""}, {0, "replayed token"}, {4 * time.Minute, "replayed token"}, {20 * time.Minute, "behind this server's"}} {
		now = now.Add(test.at)
		e, _ := server.Start("")
		if _, _, err := e.Step(request); (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("after %s: %v; want %q", test.at, err, test.want)
		}
	}
}

func TestNewKeysAreTaken(t *testing.T) {
	server := listen(t, nil, zk, present)
	next := fileKey{zk, aes256, 3, "next"}
	if err := os.WriteFile(server.keys.path, []byte("half written"), 0o600); err != nil {
		t.Fatal(err)
	}
	if user, err := exchange(t, holding(t, issue(t, alice, zk, present, nil)), server); user != alice {
		t.Errorf("with a broken keytab: %v", err)
	}
	writeKeytab(t, server.keys.path, present, next)
	if user, err := exchange(t, holding(t, issue(t, alice, zk, next, nil)), server); user != alice {
		t.Errorf("with the next key: %v", err)
	}
}

func TestNewServerNamesWhatIsMissing(t *testing.T) {
	file := filepath.Join(t.TempDir(), "zk.keytab")
	writeKeytab(t, file, fileKey{"HTTP/one@EXAMPLE.COM", aes256, 1, "x"})
	for _, test := range []struct{ keytab, self, want string }{
		{file, zk, "has no AES key for " + zk + " (it has keys for HTTP/one@EXAMPLE.COM"},
		{file, "zookeeper/one", `principal "zookeeper/one" has no realm`},
		{file + "x", zk, "no such file"},
		{"FILE:/dev/null", zk, "/dev/null is not a keytab"},
	} {
		_, err := NewServer(ServerOptions{Conf: emptyConf(t), Principal: test.self, Keytab: test.keytab})
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%v; want %q", err, test.want)
		}
	}
}

// FuzzServer sends arbitrary tokens to a server. They must neither authenticate nor cause a panic.
func FuzzServer(f *testing.F) {
	server := listen(f, nil, zk, present)
	_, request := initialToken(f, issue(f, alice, zk, present, nil), 0)
	f.Add(request, []byte{})
	f.Add([]byte{0x60, 0}, []byte{5, 4})
	f.Fuzz(func(t *testing.T, first, second []byte) {
		e, _ := server.Start("")
		_, _, _ = e.Step(first)
		if _, done, _ := e.Step(second); done {
			t.Error("a stranger got in")
		}
	})
}
