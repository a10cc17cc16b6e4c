package command

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/servertest"
)

func writeSecret(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// jaasOfBoth is a JAAS configuration with a Server section and a matching Client section.
const jaasOfBoth = `
Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_ann="geheim"; };
Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="ann" password="geheim"; };
`

// TestSecureCLI checks that every way to configure TLS connects the shell to a real server, and that errors name a remedy.
func TestSecureCLI(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	ca := certtest.New(t, "authority")
	trust, key := ca.Trust(), ca.Store(certtest.Named("ann"))
	logins := writeSecret(t, "jaas.conf", jaasOfBoth)
	m := servertest.Standalone(t, "authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
		"java.security.auth.login.config="+logins, "secureClientPort=0", "secureClientPortAddress=127.0.0.1",
		"ssl.keyStore.location="+ca.Store(certtest.Named("server", "127.0.0.1")), "ssl.trustStore.location="+trust)
	plaintext, secure := m.Address(), m.Server().SecureClientAddress()
	server := "--server=" + secure
	zookeeper := "zookeeper.client.secure=true\nzookeeper.ssl.trustStore.location=" + trust + "\nzookeeper.ssl.keyStore.location=" + key
	jvm := "JVMFLAGS=-D" + strings.Join(strings.Fields(zookeeper), " -D")
	profiles := filepath.Join(filepath.Dir(writeSecret(t, "x", "")), "troupe", "profiles")
	if err := os.MkdirAll(filepath.Dir(profiles), 0o700); err != nil {
		t.Fatal(err)
	}
	text := fmt.Sprintf("[test]\nserver=%s\ntls-trust-store=%s\ntls-key-store=%s\nauth=digest:bob:geheim\n", secure, trust, key)
	if err := os.WriteFile(profiles, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	config := "XDG_CONFIG_HOME=" + filepath.Dir(filepath.Dir(profiles))
	stores := []string{"TROUPE_TLS_TRUST_STORE=" + trust, "TROUPE_TLS_KEY_STORE=" + key}
	for name, c := range map[string]struct {
		variables []string
		args      []string
		want      string
	}{
		"flags":            {nil, []string{server, "--tls-trust-store", trust, "--tls-key-store", key, "whoami"}, "ip: 127.0.0.1"},
		"variables":        {stores, []string{server, "whoami"}, "ip: 127.0.0.1"},
		"profile":          {[]string{config}, []string{"--context", "test", "whoami"}, "digest: bob"},
		"profiles":         {[]string{config}, []string{"--list-profiles"}, "test\n"},
		"as zkCli":         {nil, []string{"-client-configuration", writeSecret(t, "client.cfg", zookeeper), server, "whoami"}, "ip: 127.0.0.1"},
		"by its JVM":       {[]string{jvm}, []string{server, "whoami"}, "ip: 127.0.0.1"},
		"a user":           {[]string{"TROUPE_SASL_PASSWORD=geheim"}, []string{"--server", plaintext, "--sasl-user=ann", "whoami"}, "sasl: ann"},
		"over TLS":         {append(stores, "TROUPE_JAAS="+logins), []string{server, "whoami"}, "sasl: ann"},
		"wrong password":   {[]string{"TROUPE_SASL_PASSWORD=falsch"}, []string{"--server", plaintext, "--sasl-user=ann", "whoami"}, `"ann"`},
		"plaintext":        {nil, []string{server, "whoami"}, "this port requires TLS; connect with --tls"},
		"no authority":     {nil, []string{server, "--tls", "whoami"}, "issuing CA with --tls-trust-store"},
		"no certificate":   {nil, []string{server, "--tls-trust-store", trust, "whoami"}, "use --tls-key-store to pass"},
		"TLS to plaintext": {nil, []string{"--server", plaintext, "--tls", "whoami"}, "secureClientPort"},
	} {
		got := cmdtest.Self(t, append([]string{"cli"}, c.args...)...).Env(c.variables...).Run().Output
		if !strings.Contains(got, c.want) || strings.Contains(got, "geheim") {
			t.Errorf("%s: printed %q, want %q", name, got, c.want)
		}
	}
}

// TestCompletionOfCLI checks the completion of flags, profiles and commands.
func TestCompletionOfCLI(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "troupe"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "troupe", "profiles"), []byte("[prod]\nserver=zk1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]string{
		"cli --tls-tr": "--tls-trust-store\t", "cli --context ": "prod\n", "bench read --context ": "prod\n",
		"cli --tls g": "get\t", "cli --server 127.0.0.1:0 get /": ":4\n",
		"cli @p": "@prod\n", "cli --server 127.0.0.1:0 get -": "-s\t", "cli @prod help del": "delete\n", "cli --context=": "prod\n",
	} {
		out := cmdtest.Self(t, strings.Split("__complete "+line, " ")...).Env("XDG_CONFIG_HOME=" + dir).Run().Stdout
		if !strings.HasPrefix(out, want) {
			t.Errorf("%s: proposed %q, want %q", line, out, want)
		}
	}
}
