//go:build full && unix

package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestOverTLS runs scenarios against a TLS port, including values that span many TLS records and connections that open and close
// repeatedly.
func TestOverTLS(t *testing.T) {
	t.Parallel()
	ca := certtest.New(t, "authority")
	trust := ca.Trust()
	logins := filepath.Join(t.TempDir(), "jaas.conf")
	const both = "Server {%[1]s user_ann=geheim;};\nClient {%[1]s username=ann password=geheim;};\n"
	text := fmt.Sprintf(both, " org.apache.zookeeper.server.auth.DigestLoginModule required")
	if err := os.WriteFile(logins, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	s := servertest.Standalone(t, "secureClientPort=0", "secureClientPortAddress=127.0.0.1",
		"authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider", "java.security.auth.login.config="+logins,
		"ssl.keyStore.location="+ca.Store(certtest.Named("server", "127.0.0.1")), "ssl.trustStore.location="+trust).Server()
	key := ca.Store(certtest.Named("ann"))
	secure := []string{"-s", s.SecureClientAddress(), "--keys=100", "-q", "--tls-trust-store", trust, "--tls-key-store", key}
	for _, line := range []string{
		"mixed -n 2000 -w 16", "big -n 50 -w 4 --size 100000", "churn -n 50", "read -n 50 --jaas " + logins, "clean",
	} {
		if out, err := execute(append(strings.Fields(line), secure...)...); err != nil {
			t.Errorf("%s: %v\n%s", line, err, out)
		}
	}
	for _, line := range []string{"run reconnect --scale 0.01 --jaas " + logins, "run wide-list --scale 0.1"} {
		if out, err := execute(append(strings.Fields(line), slices.Delete(slices.Clone(secure), 2, 3)...)...); err != nil { // without --keys
			t.Errorf("%s: %v\n%s", line, err, out)
		}
	}
	if _, err := execute("read", "-s", s.SecureClientAddress(), "-q"); err == nil || !strings.Contains(err.Error(), "TLS") {
		t.Errorf("in plaintext: %v", err)
	}
}
