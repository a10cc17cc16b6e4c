package status

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/server"
)

const loginHint = "only to users with a role"

func embedWith(t *testing.T, servers int, keys map[string]string) *server.Embedded {
	t.Helper()
	keys["admin.enableServer"] = "false"
	e, err := server.Embed(t.Context(), server.EmbedOptions{Servers: servers, Keys: keys})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Stop)
	return e
}

// awaitStatus repeats the command until it exits with the given code, and returns its output.
func awaitStatus(t *testing.T, want int, args ...string) string {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); ; {
		code, out, errOut := runStatus(t, args...)
		if code == want {
			return out + errOut
		}
		if time.Now().After(deadline) {
			t.Fatalf("%v: exit code %d, %s%s", args, code, out, errOut)
		}
	}
}

func TestClientPortWithSASL(t *testing.T) {
	jaas := filepath.Join(t.TempDir(), "jaas.conf")
	users := `Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_ann="secret"; };`
	if err := os.WriteFile(jaas, []byte(users), 0o600); err != nil {
		t.Fatal(err)
	}
	e := embedWith(t, 3, map[string]string{"java.security.auth.login.config": jaas, "superUser": "ann", "admin.auth": "true"})
	if out := awaitStatus(t, 0, "--server", e.ConnectString()); !strings.Contains(out, loginHint) || strings.Contains(out, "disk free") {
		t.Errorf("without a login: %s", out)
	}
	if out := awaitStatus(t, 0, "--server", e.Address(1), "--json"); strings.Contains(out, "znodes") || strings.Contains(out, "facts") {
		t.Errorf("JSON without a login: %s", out)
	}
	t.Setenv("TROUPE_SASL_PASSWORD", "wrong")
	if out := awaitStatus(t, 2, "--server", e.Address(1), "--sasl-user", "ann"); !strings.Contains(out, "check the user name and password") {
		t.Errorf("with a wrong password: %s", out)
	}
	t.Setenv("TROUPE_SASL_PASSWORD", "secret")
	e.StopServer(2)
	e.StopServer(3)
	if out := awaitStatus(t, 2, "--server", e.Address(1), "--sasl-user", "ann"); !strings.Contains(out, "disk free") {
		t.Errorf("as the superuser, without a quorum: %s", out)
	}
}

func TestClientPortWithTLS(t *testing.T) {
	ca := certtest.New(t, "ca")
	e := embedWith(t, 1, map[string]string{
		"secureClientPort": "0", "secureClientPortAddress": "127.0.0.1", "client.portUnification": "true", "ssl.clientAuth": "want",
		"ssl.keyStore.location": ca.Store(certtest.Named("server", "127.0.0.1")), "ssl.trustStore.location": ca.Trust(),
		"admin.auth": "true", "X509AuthenticationProvider.superUser": "CN=ann",
	})
	const degraded = 1 // test certificates expire within an hour
	ann := ca.Store(certtest.Named("ann"))
	for _, address := range []string{e.Address(1), e.Server(1).SecureClientAddress()} {
		args := []string{"--server", address, "--tls-trust-store", ca.Trust()}
		if out := awaitStatus(t, degraded, append(args, "--tls-key-store", ann)...); !strings.Contains(out, "disk free") {
			t.Errorf("with a certificate at %s: %s", address, out)
		}
		if out := awaitStatus(t, degraded, args...); !strings.Contains(out, loginHint) || strings.Contains(out, ".pem") {
			t.Errorf("without a certificate at %s: %s", address, out)
		}
	}
}

func TestClientPortCanBeDisabled(t *testing.T) {
	e := embedWith(t, 1, map[string]string{"admin.onClientPort": "false"})
	if out := awaitStatus(t, 2, "--server", e.Address(1)); !strings.Contains(out, "admin.onClientPort=false") {
		t.Error(out)
	}
}
