package digestmd5

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/sasl"
)

// recorded reads the exchanges in testdata/exchanges.
func recorded(t *testing.T) (blocks []map[string]string) {
	t.Helper()
	text, err := os.ReadFile("testdata/exchanges")
	if err != nil {
		t.Fatal(err)
	}
	for text := range strings.SplitSeq(string(text), "\n\n") {
		block := map[string]string{}
		for line := range strings.SplitSeq(text, "\n") {
			name, value, _ := strings.Cut(line, " ")
			block[name] = value
		}
		if block["user"] != "" {
			blocks = append(blocks, block)
		}
	}
	return blocks
}

func serviceOf(block map[string]string) Service {
	protocol, host, _ := strings.Cut(block["service"], "/")
	return Service{protocol, host}
}

func directivesOf(t *testing.T, token string) directives {
	t.Helper()
	d, err := parse([]byte(token))
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func start(t *testing.T, m sasl.Mechanism) sasl.Exchange {
	t.Helper()
	e, err := m.Start("")
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func TestServerAcceptsRecordedClients(t *testing.T) {
	for _, b := range recorded(t) {
		server := NewServer(serviceOf(b), func(user string) (string, bool) { return b["password"], user == b["user"] })
		server.nonce = func() string { return directivesOf(t, b["challenge"])["nonce"] }
		e := start(t, server)
		challenge, done, err := e.Step([]byte{})
		if err != nil || done || b["from"] == "Java 17" && string(challenge) != b["challenge"] {
			t.Errorf("%s: challenge %s, %v, %v", b["from"], challenge, done, err)
		}
		reply, done, err := e.Step([]byte(b["response"]))
		if err != nil || !done || e.User() != b["user"] || b["rspauth"] != "" && string(reply) != b["rspauth"] {
			t.Errorf("%s: %s: reply %s, %v, user %q, %v", b["from"], b["user"], reply, done, e.User(), err)
		}
		if _, _, err := e.Step([]byte(b["response"])); !errors.Is(err, sasl.ErrRefused) {
			t.Errorf("%s: the same response again: %v", b["from"], err)
		}
	}
}

func TestClientAnswersRecordedServers(t *testing.T) {
	for _, b := range recorded(t) {
		if b["from"] != "Java 17" {
			continue
		}
		client := NewClient(serviceOf(b), b["user"], b["password"])
		client.nonce = func() string { return directivesOf(t, b["response"])["cnonce"] }
		e := start(t, client)
		if first, done, err := e.Step(nil); first == nil || len(first) > 0 || done || err != nil {
			t.Errorf("first token %q, %v, %v", first, done, err)
		}
		if response, done, err := e.Step([]byte(b["challenge"])); string(response) != b["response"] || done || err != nil {
			t.Errorf("%s: response %s, %v, %v\nwant %s", b["user"], response, done, err, b["response"])
		}
		if last, done, err := e.Step([]byte(b["rspauth"])); last != nil || !done || err != nil {
			t.Errorf("%s: last step %q, %v, %v", b["user"], last, done, err)
		}
	}
}

// exchange authenticates a client with the given credentials to a server whose user "ann" has the password "right". The `change`
// callback may modify the client's response.
func exchange(t *testing.T, user, password string, change func(string) string) (serverErr, clientErr error) {
	t.Helper()
	server := start(t, NewServer(Clients, func(user string) (string, bool) { return "right", user == "ann" }))
	client := start(t, NewClient(Clients, user, password))
	token, _, _ := client.Step(nil)
	challenge, _, err := server.Step(token)
	if err != nil {
		t.Fatal(err)
	}
	response, _, err := client.Step(challenge)
	if err != nil {
		t.Fatal(err)
	}
	reply, _, serverErr := server.Step([]byte(change(string(response))))
	if serverErr == nil {
		_, _, clientErr = client.Step(reply)
	}
	return serverErr, clientErr
}

func same(s string) string { return s }

func TestWrongNamesLookLikeWrongPasswords(t *testing.T) {
	if server, client := exchange(t, "ann", "right", same); server != nil || client != nil {
		t.Fatalf("the right password: %v, %v", server, client)
	}
	wrong, _ := exchange(t, "ann", "wrong", same)
	unknown, _ := exchange(t, "bob", "right", same)
	if !errors.Is(wrong, sasl.ErrRefused) || unknown == nil || wrong.Error() != unknown.Error() {
		t.Errorf("wrong password: %v; unknown name: %v", wrong, unknown)
	}
}

func TestServerRefusesOtherResponses(t *testing.T) {
	for name, change := range map[string]func(string) string{
		"second use":       replace("nc=00000001", "nc=00000002"),
		"another service":  replace("zookeeper/", "hbase/"),
		"another realm":    replace(`realm="zk-sasl-md5"`, `realm="other"`),
		"no realm":         replace(`realm="zk-sasl-md5",`, ""),
		"another nonce":    replace(`nonce="`, `nonce="x`),
		"protection layer": replace("qop=auth", "qop=auth-int"),
		"no name":          replace(`username="ann",`, ""),
		"a name twice":     replace("qop=auth", `username="bob"`),
		"cut short":        func(s string) string { return s[:len(s)-1] },
		"too long":         func(s string) string { return s + strings.Repeat(" ", maxToken) },
		"another charset":  replace("charset=utf-8", "charset=latin1"),
		"empty":            func(string) string { return "" },
		"no directives":    func(string) string { return "right" },
	} {
		err, _ := exchange(t, "ann", "right", change)
		if !errors.Is(err, sasl.ErrRefused) || strings.Contains(err.Error(), "right") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func replace(old, text string) func(string) string {
	return func(s string) string { return strings.Replace(s, old, text, 1) }
}

func TestClientRefusesOtherServers(t *testing.T) {
	for name, tokens := range map[string][]string{
		"no challenge":     {"hello"},
		"no nonce":         {"algorithm=md5-sess"},
		"protection layer": {`nonce="x",algorithm=md5-sess,qop="auth-int,auth-conf"`},
		"a wrong proof":    {`nonce="x",algorithm=md5-sess`, "rspauth=00"},
	} {
		e := start(t, NewClient(Clients, "ann", "secret"))
		_, _, err := e.Step(nil)
		for _, token := range tokens {
			if err == nil {
				_, _, err = e.Step([]byte(token))
			}
		}
		if err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func FuzzServer(f *testing.F) {
	f.Add([]byte(`username="a",realm="zk-sasl-md5",nonce="x",cnonce="y",digest-uri="zookeeper/zk-sasl-md5",response=0`))
	f.Add([]byte(`a = "\`))
	f.Fuzz(func(t *testing.T, token []byte) {
		server := NewServer(Clients, func(string) (string, bool) { return "secret", true })
		server.nonce = func() string { return "x" }
		e := start(t, server)
		if _, _, err := e.Step(nil); err != nil {
			t.Fatal(err)
		}
		if _, done, err := e.Step(token); done || !errors.Is(err, sasl.ErrRefused) {
			t.Errorf("%q: %v, %v", token, done, err)
		}
	})
}
