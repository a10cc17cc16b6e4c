package command

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature/clients"
	"github.com/troupekeeper/troupe/server/servertest"
)

func foreignCertificate(t *testing.T) *tls.Certificate {
	t.Helper()
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}

func TestWhoPutsRepeatedRefusalsOnOneLine(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	a := startApplications(t, 1, "ssl.clientAuth=want")
	a.succeeds("user add billing --password-stdin", "billing")
	ctx := servertest.Context(t)
	address := a.Members[0].Address()
	base := client.Options{Servers: []string{address}, Timeout: servertest.Timeout}
	a.ConfigureClient(&base)
	foreign := foreignCertificate(t)
	for range 3 {
		for _, probe := range []string{"", "GET / HTTP/1.0\r\n\r\n", "\x16\x03\x01\x00\x01\x01"} { // a port scan
			conn, err := net.Dial("tcp", address)
			if err != nil {
				t.Fatal(err)
			}
			_, _ = conn.Write([]byte(probe))
			_ = conn.Close()
		}
		sasl := base
		digest := base
		certificate := base
		sasl.SASL = digestmd5.NewClient(digestmd5.Clients, "billing", "mistyped")
		digest.SASL = nil
		digest.Auth = []client.Auth{{Scheme: messages.SchemeDigest, Auth: []byte("billing:mistyped")}}
		certificate.TLS = func(host string) *tls.Config {
			c := base.TLS(host).Clone()
			c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return foreign, nil }
			return c
		}
		for _, o := range []client.Options{sasl, digest, certificate} {
			if c, err := client.Connect(ctx, o); err == nil {
				_, _, _ = c.Get(ctx, "/")
				c.Abandon()
			}
		}
	}
	servertest.Await(t, "who has one line for each mistake", func() error {
		out, _ := a.run("who")
		for _, cause := range []string{"wrong user name or password", "wrong password for a stored user", "client certificate refused"} {
			_, rest, _ := strings.Cut(out, cause)
			if line, _, _ := strings.Cut(rest, "\n"); !strings.Contains(line, " times since ") || strings.Count(out, "was refused") != 3 {
				return fmt.Errorf("%s:\n%s", cause, out)
			}
		}
		return nil
	})
	a.succeeds("who billing", "wrong password for a stored user")
}

func TestWhoRecognizesAClientThatDoesNotRead(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	m := servertest.Standalone(t)
	if _, err := m.Connect().Create(t.Context(), "/large", make([]byte, 500_000), client.Persistent); err != nil {
		t.Fatal(err)
	}
	conn := servertest.SessionWire(t, m.Address(), servertest.Timeout)
	var frames []byte
	for xid := range int32(200) {
		frames = append(frames, jutetest.Request(xid+1, messages.OpGetData, (&jute.PathWatch{Path: []byte("/large")}).Append(nil))...)
	}
	if _, err := conn.Write(frames); err != nil {
		t.Fatal(err)
	}
	await := func(want string, args ...string) (out string) {
		servertest.Await(t, want, func() error {
			if out, _ = helpOutput(t, append(args, "--admin", m.AdminAddress())...); !strings.Contains(out, want) {
				return fmt.Errorf("got:\n%s", out)
			}
			return nil
		})
		return out
	}
	_, rest, _ := strings.Cut(await("its client has read none", "who", conn.LocalAddr().String()), "\nsession ")
	id, _, _ := strings.Cut(rest, " ")
	await("requests waiting for a reply", "who", id)
	if out := await("(unread replies)", "top", "-by", "waiting"); strings.Count(out, "(unread replies)") != 1 {
		t.Errorf("a client that reads has the note too:\n%s", out)
	}
	servertest.Await(t, "a late ping is answered", func() error {
		conn.Send(jutetest.Ping())
		var s clients.Session
		err := json.Unmarshal([]byte(m.HTTP("GET", "/sessions/"+id, "").Body), &s)
		if err != nil || s.LastOp != "ping" || s.UnreadMs-(time.Now().UnixMilli()-s.LastMs) < 5500 {
			return errors.Join(err, fmt.Errorf("the client is %+v", s.Client))
		}
		return nil
	})
	_ = conn.Close()
	await("ended after the client had stopped reading its replies:", "who", id)
}

func TestWhoAmongManyClients(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	m := servertest.Standalone(t, "maxClientCnxns=0", "forceSync=no")
	if _, err := m.Connect().Create(t.Context(), "/app", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	if _, err := m.Connect().Create(t.Context(), "/app/owner", []byte("host1"), client.Ephemeral); err != nil {
		t.Fatal(err)
	}
	if out, err := helpOutput(t, "who", "/owner", "-s", m.Address()+"/app"); err != nil || !strings.Contains(out, `has the id "host1"`) {
		t.Errorf("%v:\n%s", err, out)
	}
	for range 1010 { // more than a search returns
		conn, err := client.Dial(t.Context(), m.Address(), client.Options{Timeout: servertest.Timeout})
		if err != nil {
			t.Fatal(err)
		}
		_ = conn.Close()
	}
	if body := m.HTTP("GET", "/console/api/clients?group=incidents", "").Body; !strings.Contains(body, `"more":true`) {
		t.Errorf("the count seems complete: %s", body)
	}
}

func TestWhoAndTraceNameALimit(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	m := servertest.Standalone(t, "admin.operators=ip:127.0.0.1")
	run := func(args ...string) string {
		out, _ := helpOutput(t, append(args, "--admin", m.AdminAddress())...)
		return out
	}
	c := m.Connect()
	id, _ := c.Session()
	run("limit", "add", "--path", "/held", "--block")
	r := startTrace(t, "--admin", m.AdminAddress(), "--session", id.String())
	done := make(chan error, 1)
	go func() {
		_, err := c.Create(t.Context(), "/held", nil, client.Persistent)
		done <- err
	}()
	r.messages.Await(t, "held by a client limit")
	if out := run("who", id.String()); !strings.Contains(out, "waits for an operator's limit") {
		t.Errorf("who does not name the limit:\n%s", out)
	}
	run("limit", "remove", "--all")
	if err := errors.Join(servertest.Receive(t, "the reply", done), r.stop()); err != nil {
		t.Fatal(err)
	}
	servertest.Await(t, "top no longer names the limit", func() error {
		if out := run("top"); strings.Contains(out, "(limited)") {
			return errors.New(out)
		}
		return nil
	})
}

// A Kafka broker whose id is taken closes its session after one failed multi.
func TestWhoNamesTheWriteThatFailedBeforeAClose(t *testing.T) {
	t.Parallel()
	m := servertest.Standalone(t)
	ctx := t.Context()
	if _, err := m.Connect().Create(ctx, "/taken", nil, client.Ephemeral); err != nil {
		t.Fatal(err)
	}
	for want, write := range map[string]func(*client.Client){
		"setData (" + messages.ErrBadVersion.Error() + "): /taken": func(c *client.Client) { _, _ = c.Set(ctx, "/taken", nil, 7) },
		"(" + messages.ErrNodeExists.Error() + "): /taken": func(c *client.Client) {
			_, _ = c.Multi(ctx, client.CheckOp("/", -1), client.CreateOp("/taken", nil, client.CreateOptions{}), client.SetOp("/", nil, -1))
		},
	} {
		c := m.Connect()
		id, _ := c.Session()
		write(c)
		_, _, _ = c.Get(ctx, "/missing")
		_ = c.Close()
		servertest.Await(t, want, func() error {
			if out, _ := helpOutput(t, "who", id.String(), "--admin", m.AdminAddress()); !strings.Contains(out, want) {
				return errors.New(out)
			}
			return nil
		})
	}
}
