//go:build full

package status

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/server/servertest"
)

const (
	loginHint   = "only to users with a role"
	noAdminPort = "admin.enableServer=false"
)

func TestClientPortWithSASL(t *testing.T) {
	jaas := filepath.Join(t.TempDir(), "jaas.conf")
	users := `Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_ann="secret"; };`
	if err := os.WriteFile(jaas, []byte(users), 0o600); err != nil {
		t.Fatal(err)
	}
	e := servertest.Start(t, servertest.Options{Voters: 3, Keys: servertest.Keys(
		noAdminPort, "java.security.auth.login.config="+jaas, "superUser=ann", "admin.auth=true",
	)})
	first := e.Members[0].Address()
	if out := awaitStatus(t, 0, "--server", e.ConnectString()); !strings.Contains(out, loginHint) || strings.Contains(out, "disk free") {
		t.Errorf("without a login: %s", out)
	}
	if out := awaitStatus(t, 0, "--server", first, "--json"); strings.Contains(out, "znodes") || strings.Contains(out, "facts") {
		t.Errorf("JSON without a login: %s", out)
	}
	t.Setenv("TROUPE_SASL_PASSWORD", "wrong")
	if out := awaitStatus(t, 2, "--server", first, "--sasl-user", "ann"); !strings.Contains(out, "check the user name and password") {
		t.Errorf("with a wrong password: %s", out)
	}
	t.Setenv("TROUPE_SASL_PASSWORD", "secret")
	e.Members[1].Stop()
	e.Members[2].Stop()
	if out := awaitStatus(t, 2, "--server", first, "--sasl-user", "ann"); !strings.Contains(out, "disk free") {
		t.Errorf("as the superuser, without a quorum: %s", out)
	}
}

func TestClientPortWithTLS(t *testing.T) {
	t.Parallel()
	ca := certtest.New(t, "ca")
	m := servertest.Standalone(t, noAdminPort,
		"secureClientPort=0", "secureClientPortAddress=127.0.0.1", "client.portUnification=true", "ssl.clientAuth=want",
		"ssl.keyStore.location="+ca.Store(certtest.Named("server", "127.0.0.1")), "ssl.trustStore.location="+ca.Trust(),
		"admin.auth=true", "X509AuthenticationProvider.superUser=CN=ann")
	ann := ca.Store(certtest.Named("ann"))
	for _, address := range []string{m.Address(), m.Server().SecureClientAddress()} {
		args := []string{"--server", address, "--tls-trust-store", ca.Trust()}
		if out := awaitStatus(t, 0, append(args, "--tls-key-store", ann)...); !strings.Contains(out, "disk free") {
			t.Errorf("with a certificate at %s: %s", address, out)
		}
		if out := awaitStatus(t, 0, args...); !strings.Contains(out, loginHint) || strings.Contains(out, ".pem") {
			t.Errorf("without a certificate at %s: %s", address, out)
		}
	}
}

func TestClientPortCanBeDisabled(t *testing.T) {
	t.Parallel()
	m := servertest.Standalone(t, noAdminPort, "admin.onClientPort=false")
	if out := awaitStatus(t, 2, "--server", m.Address()); !strings.Contains(out, "admin.onClientPort=false") {
		t.Error(out)
	}
}
