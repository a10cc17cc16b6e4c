package e2e_test

import (
	"crypto/tls"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestWhoMayTakeSnapshots checks that the server's own user needs all permissions on / for a snapshot, and that others get an error
// status.
func TestWhoMayTakeSnapshots(t *testing.T) {
	t.Parallel()
	s := servertest.Standalone(t, "admin.restore.enabled=false",
		"admin.rateLimiterIntervalInMS=0",
		"DigestAuthenticationProvider.superDigest=super:lK75jTNcA+U9vtVEw5vB51mj/w4=")
	ask := func(want int, method, command, credentials, part string) {
		t.Helper()
		if r := s.HTTP(method, "/commands/"+command, "", "Authorization", credentials); r.Status != want || !strings.Contains(r.Body, part) {
			t.Errorf("%s %s as %s: %d %s, want %d with %q", method, command, credentials, r.Status, r.Body, want, part)
		}
	}
	ask(200, "GET", "snapshot?streaming=true", "digest root:any", "TRPEBKP")
	c, ctx := s.Connect(), servertest.Context(t)
	if err := c.AddAuth(ctx, "digest", []byte("root:pw")); err != nil {
		t.Fatal(err)
	}
	if _, err := c.SetACL(ctx, "/", []messages.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: "auth"}}}, -1); err != nil {
		t.Fatal(err)
	}
	ask(200, "GET", "snapshot?streaming=false", "digest root:pw", `"error": null`)
	ask(200, "GET", "snap", "digest super:secret", "TRPEBKP")
	ask(503, "POST", "restore", "digest root:pw", "admin.restore.enabled")
	ask(403, "GET", "snapshot", "digest root:any", "Not authorized")
	ask(403, "POST", "rest", "digest guest:pw", "Not authorized")
	ask(401, "GET", "snapshot", "kerberos root", "Not authenticated")
	ask(200, "GET", "srvr", "digest guest:pw", "version")
}

// TestCertificatesAtTheAdminPort checks that a certificate authenticates an operator even if the client port has no TLS, and that it
// must be issued by a configured CA.
func TestCertificatesAtTheAdminPort(t *testing.T) {
	t.Parallel()
	authority, others := certtest.New(t, "authority"), certtest.New(t, "authority")
	keys := []string{"admin.forceHttps=true",
		"admin.rateLimiterIntervalInMS=0",
		"admin.operators=x509:CN=amy", "X509AuthenticationProvider.superUser=CN=root",
		"ssl.quorum.keyStore.location=" + authority.Store(certtest.Named("server", "127.0.0.1"))}
	if err := startError(t, keys...); err == nil || !strings.Contains(err.Error(), "ssl.quorum.trustStore.location") {
		t.Fatalf("names in certificates count without an authority: %v", err)
	}
	s := servertest.Standalone(t, append(keys, "ssl.quorum.trustStore.location="+authority.Trust())...)
	for _, c := range []struct {
		who             string
		by              *certtest.Authority
		reset, snapshot int // expected HTTP status; 0 if the handshake fails
	}{
		{"amy", authority, 200, 403}, {"root", authority, 200, 200}, {"eve", authority, 403, 403}, {"", authority, 401, 401},
		{"amy", others, 0, 0},
	} {
		settings := &tls.Config{RootCAs: authority.Pool()}
		if c.who != "" {
			own := c.by.TLS(certtest.Named(c.who))
			settings.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &own, nil }
		}
		asker := http.Client{Transport: &http.Transport{TLSClientConfig: settings, DisableKeepAlives: true}}
		for command, want := range map[string]int{"stat_reset": c.reset, "snapshot": c.snapshot} {
			for _, header := range []string{"", "x509"} { // ZooKeeper requires the header to use the certificate
				r, err := http.NewRequest(http.MethodGet, "https://"+s.AdminAddress()+"/commands/"+command, nil)
				if err != nil {
					t.Fatal(err)
				}
				r.Header.Set("Authorization", header)
				status := 0
				if answer, err := asker.Do(r); err == nil {
					status = answer.StatusCode
					_ = answer.Body.Close()
				}
				if status != want {
					t.Errorf("%s, as %q with %q: %d, want %d", command, c.who, header, status, want)
				}
			}
		}
	}
}

// TestSASLUsersAtTheAdminPort checks that if clients must authenticate, the users of the JAAS file can use the console and operate the
// server, and that even the local owner gets no data without a login.
func TestSASLUsersAtTheAdminPort(t *testing.T) {
	t.Parallel()
	jaas := filepath.Join(t.TempDir(), "jaas.conf")
	users := `Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_admin="admin-secret" user_amy="amy-secret"; };`
	if err := os.WriteFile(jaas, []byte(users), 0o600); err != nil {
		t.Fatal(err)
	}
	s := servertest.Standalone(t, "java.security.auth.login.config="+jaas,
		"sessionRequireClientSASLAuth=true", "superUser=admin")
	for _, c := range []struct {
		path, credentials, proxy string
		status                   int
		text                     string
	}{
		{"/status", "", "", 200, "members"},
		{"/backup", "", "", 401, "admin.admins"},
		{"/backup", "digest guest:pw", "", 403, "sasl"},
		{"/backup", "digest admin:admin-secret", "192.0.2.7", 200, "TRPEBKP"},
		{"/backup", "digest amy:amy-secret", "192.0.2.7", 403, "admin.admins"},
		{"/console/api/node?path=/", "", "", 403, "log in"},
		{"/console/api/me", "digest amy:wrong", "", 401, "password is wrong"},
		{"/console/api/me", "digest amy:amy-secret", "", 200, "sasl:amy"},
		{"/console/api/children?path=/", "digest amy:amy-secret", "", 200, "zookeeper"},
	} {
		headers := []string{"Authorization", c.credentials}
		if c.proxy != "" {
			headers = append(headers, "X-Forwarded-For", c.proxy)
		}
		if r := s.HTTP("GET", c.path, "", headers...); r.Status != c.status || !strings.Contains(r.Body, c.text) {
			t.Errorf("%+v: %d %.300q", c, r.Status, r.Body)
		}
	}
}
