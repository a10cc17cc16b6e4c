package e2e_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// storedHost is the only member of an ensemble from a release's troupe init.
type storedHost struct {
	storedData
	member *servertest.Member
}

func (s storedData) checkInit() {
	t := s.t
	revoked := regexp.MustCompile(`(?m)^client +revoked .*\(revoked\)`)
	if list := s.troupe("cert", "list", "--dir", "init"); s.since("0.3") && !revoked.MatchString(list) {
		t.Errorf("the revocation is not listed:\n%s", list)
	}
	s.replaceExpiredCAs()
	s.troupe("cert", "client", "later", "--dir", "init")

	h := s.startHost()
	s.expectNodes(h.login("admin", strings.TrimSpace(s.read("init/admin/password"))), "init/nodes.jsonl")
	h.checkUsers()
	h.checkLimits()
	for name, want := range map[string]bool{"valid": true, "later": true, "revoked": !s.since("0.3")} {
		if got := h.accepts(s.certificate("init/admin/clients/" + name + "/client.pem")); got != want {
			t.Errorf("the server accepts the certificate %q: %v, want %v", name, got, want)
		}
	}
	if s.since("0.4") {
		h.checkSubtree()
	}
	if s.since("0.5") {
		h.checkSealAndShares()
	}
	h.member.Stop()

	s.troupe("init", "127.0.0.2", "--add", "--out", "init")
	mustContain(t, s.read("init/127.0.0.2/zoo.cfg"), "\nsnapCount=100\n", "\njoin.address=127.0.0.2:2888:3888\n")
	if s.read("init/127.0.0.2/join-token") != s.read("init/127.0.0.1/join-token") {
		t.Error("a new host has another join token")
	}
}

// checkRevocationRecord removes the CRL from the member's truststore. Only the data directory then shows that there was one.
func (s storedData) checkRevocationRecord() {
	s.replaceExpiredCAs()
	const truststore = "init/127.0.0.1/client-ca.pem"
	crl := regexp.MustCompile(`(?s)-----BEGIN X509 CRL-----.*?-----END X509 CRL-----`)
	writeFile(s.t, s.path(truststore), crl.ReplaceAllString(s.read(truststore), ""))
	serial := s.certificate("init/admin/clients/revoked/client.pem").Leaf.SerialNumber
	s.startHost().member.AwaitLog(fmt.Sprintf("no longer revokes the certificate with the serial number %X", serial))
}

// replaceExpiredCAs takes an operator's steps once the certificates have expired, together with their CAs. The old CAs stay trusted.
func (s storedData) replaceExpiredCAs() {
	s.t.Helper()
	if time.Until(s.certificate("init/127.0.0.1/member.pem").Leaf.NotAfter) < 24*time.Hour {
		s.troupe("cert", "rotate-ca", "trust", "--dir", "init")
		s.troupe("cert", "rotate-ca", "issue", "--dir", "init")
	}
}

func (s storedData) certificate(name string) tls.Certificate {
	s.t.Helper()
	return must[tls.Certificate](s.t)(tls.LoadX509KeyPair(s.path(name), s.path(name)))
}

// startHost moves the member to free ports, and starts it.
func (s storedData) startHost() storedHost {
	s.t.Helper()
	ports := servertest.FreePorts(s.t, 3)
	change := func(m *servertest.Member, o *server.Options) {
		o.Config = s.config("init/127.0.0.1",
			"secureClientPort="+strings.TrimPrefix(m.Address(), "127.0.0.1:"),
			"admin.serverPort="+strings.TrimPrefix(m.AdminAddress(), "127.0.0.1:"),
			fmt.Sprintf("join.address=127.0.0.1:%d:%d", ports[0], ports[1]),
			fmt.Sprint("join=127.0.0.1:", ports[1]),
			fmt.Sprint("metricsProvider.httpsPort=", ports[2]))
	}
	return storedHost{s, servertest.Start(s.t, servertest.Options{OnDisk: true, Change: change}).Members[0]}
}

func (h storedHost) tls() *tls.Config {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(h.read("init/admin/member-ca.pem")))
	return &tls.Config{RootCAs: roots}
}

func (h storedHost) options(user, password string) func(*client.Options) {
	settings := h.tls()
	return func(o *client.Options) {
		o.Servers = []string{h.member.Address()}
		o.TLS = func(string) *tls.Config { return settings }
		o.SASL = digestmd5.NewClient(digestmd5.Clients, user, password)
	}
}

func (h storedHost) login(user, password string) *client.Client {
	h.t.Helper()
	return h.member.Connect(h.options(user, password))
}

func (h storedHost) user(name string) *client.Client {
	h.t.Helper()
	return h.login(name, "password-of-"+name)
}

// accepts reports whether the client port responds to a connection with a certificate.
func (h storedHost) accepts(certificate tls.Certificate) bool {
	settings := h.tls()
	settings.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &certificate, nil }
	conn, err := tls.Dial("tcp", h.member.Address(), settings)
	if err != nil {
		return false
	}
	defer conn.Close()
	mustSucceed(h.t, conn.SetDeadline(time.Now().Add(servertest.Timeout)))
	_, _ = io.WriteString(conn, "srvr") // after an error, the response is empty
	response, _ := io.ReadAll(conn)
	return strings.Contains(string(response), "Mode: leader")
}

// admin runs a command with the release's file admin/env, and decodes its JSON.
func (h storedHost) admin(result any, args ...string) {
	h.t.Helper()
	args = append([]string{"-c", `. ./init/admin/env && exec "$@"`, "sh", servertest.Binary(h.t)}, args...)
	out := h.run("sh", append(args, "--json", "--server", h.member.Address(), "--admin", "https://"+h.member.AdminAddress())...)
	mustSucceed(h.t, json.Unmarshal([]byte(out), result))
}

func (h storedHost) checkUsers() {
	var list struct{ Users []struct{ Name, Role string } }
	h.admin(&list, "user", "list")
	roles := map[string]string{}
	for _, u := range list.Users {
		roles[u.Name] = u.Role
	}
	want := map[string]string{"admin": "admin", "ann": "viewer"}
	if h.since("0.4") {
		want["red"] = "none"
	}
	if h.since("0.5") {
		maps.Copy(want, map[string]string{"sealed": "none", "reader": "none", "writer": "none"})
	}
	if !maps.Equal(roles, want) {
		h.t.Errorf("the users are %v, want %v", roles, want)
	}
	ctx := servertest.Context(h.t)
	if ids, err := h.user("ann").WhoAmI(ctx); err != nil || !strings.Contains(fmt.Sprint(ids), "ann") {
		h.t.Errorf("ann has the identities %v, %v", ids, err)
	}
	wrong := client.Options{Timeout: servertest.Timeout}
	h.options("ann", "wrong")(&wrong)
	c, err := client.Connect(ctx, wrong)
	if err == nil {
		c.Abandon()
	}
	if !errors.Is(err, messages.ErrAuthFailed) {
		h.t.Errorf("a login with a wrong password returns %v", err)
	}
}

func (h storedHost) checkLimits() {
	type limit struct {
		Path, User string
		Rate       float64
		Block      bool
	}
	var list struct{ Limits []limit }
	h.admin(&list, "limit", "list")
	if want := []limit{{Path: "/limited", Rate: 100}, {User: "batch", Block: true}}; !slices.Equal(list.Limits, want) {
		h.t.Errorf("the limits are %+v, want %+v", list.Limits, want)
	}
}

func (h storedHost) checkSubtree() {
	ctx := servertest.Context(h.t)
	red := h.user("red")
	must[string](h.t)(red.Create(ctx, "/red/second", nil, client.Persistent))
	if _, _, err := h.user("ann").Get(ctx, "/red/second"); !errors.Is(err, messages.ErrNoAuth) {
		h.t.Errorf("another user's read of a new node in the subtree returns %v", err)
	}
	if _, err := red.Create(ctx, "/red/third", nil, client.Persistent); !errors.Is(err, messages.ErrQuotaExceeded) {
		h.t.Errorf("a create above the quota returns %v", err)
	}
}

// checkSealAndShares uses the node that checkSubtree has created, whose ACL therefore comes from the stored shares.
func (h storedHost) checkSealAndShares() {
	ctx := servertest.Context(h.t)
	must[messages.Stat](h.t)(h.user("writer").Set(ctx, "/red/second", []byte("shared"), -1))
	reader := h.user("reader")
	if data, _, err := reader.Get(ctx, "/red/second"); err != nil || string(data) != "shared" {
		h.t.Errorf("the reader gets %q, %v", data, err)
	}
	if _, err := reader.Set(ctx, "/red/second", nil, -1); !errors.Is(err, messages.ErrNoAuth) {
		h.t.Errorf("the reader's write returns %v", err)
	}
	sealed := h.user("sealed")
	public := client.CreateOptions{ACL: messages.WorldACL(messages.PermRead)}
	must[string](h.t)(sealed.CreateWith(ctx, "/sealed/node", nil, public))
	acl, _, err := sealed.ACL(ctx, "/sealed/node")
	if err != nil || slices.ContainsFunc(acl, func(a messages.ACL) bool { return a.ID.Scheme == "world" }) {
		h.t.Errorf("a node in the sealed subtree has the ACL %v, %v", acl, err)
	}
}
