package tlsconfig_test

import (
	"crypto/x509"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
)

const (
	stores   = "keystore/testdata/"
	password = "for-tests-only"
)

func write(t testing.TB, dir, name, text string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// The password file takes precedence over the password, and its trailing newline is ignored.
func TestPasswordFiles(t *testing.T) {
	dir := t.TempDir()
	for text, opens := range map[string]bool{
		password: true, password + "\n": true, password + "\r\n": true, "\ufeff" + password: true,
		password + "\n\n": true, password + " ": false, "": false,
	} {
		store := tlsconfig.Store{Path: stores + "java.jks", PasswordPath: write(t, dir, "password", text), Password: "wrong"}
		if !opens {
			store.Password = password
		}
		if _, err := tlsconfig.New(tlsconfig.Options{Key: store}); (err == nil) != opens {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestKeyOfKubernetesSecret(t *testing.T) {
	ca, dir := certtest.New(t, "ca"), t.TempDir()
	cert, key := ca.Issue(certtest.Named("server", "localhost"))
	options := tlsconfig.Options{Key: tlsconfig.Store{Path: write(t, dir, "tls.crt", certtest.PEM("CERTIFICATE", cert.Raw))}}
	if _, err := tlsconfig.New(options); err == nil || !strings.Contains(err.Error(), "tls.key") {
		t.Errorf("without tls.key: %v", err)
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	write(t, dir, "tls.key", certtest.PEM("PRIVATE KEY", der))
	if _, err := tlsconfig.New(options); err != nil {
		t.Error(err)
	}
}

func TestStoreNamesWhatIsWrong(t *testing.T) {
	dir := t.TempDir()
	empty := write(t, dir, "empty.pem", "")
	for _, c := range []struct {
		key, trust tlsconfig.Store
		words      []string
	}{
		{key: tlsconfig.Store{Path: stores + "java.p12"}, words: []string{"java.p12", "no password is set"}},
		{key: tlsconfig.Store{Path: stores + "java.p12", Password: "hush"}, words: []string{"java.p12", "wrong or missing password"}},
		{key: tlsconfig.Store{Path: stores + "java.p12", PasswordPath: "/no/such"}, words: []string{"java.p12", "/no/such"}},
		{key: tlsconfig.Store{Path: stores + "java-trust.p12", Password: password}, words: []string{"no private key"}},
		{key: tlsconfig.Store{Path: stores + "ca.pem"}, words: []string{"ca.pem", "no private key"}},
		{key: tlsconfig.Store{Path: stores + "ca.pem", Type: "JKS"}, words: []string{"not a JKS file", "set the type"}},
		{key: tlsconfig.Store{Path: stores + "java.p12", Type: "PEM"}, words: []string{"set the type to PKCS12"}},
		{key: tlsconfig.Store{Path: stores + "java.p12", Type: "DKS"}, words: []string{`"DKS"`, "PEM, PKCS12 or JKS"}},
		{key: tlsconfig.Store{Path: "server.bcfks"}, words: []string{"keytool -importkeystore -srckeystore server.bcfks", "server.p12"}},
		{key: tlsconfig.Store{Path: "server.store", Type: "BCFKS"}, words: []string{"keytool -importkeystore"}},
		{trust: tlsconfig.Store{Path: stores + "openssl.p12", Password: password}, words: []string{"openssl.p12", "keytool -importcert"}},
		{trust: tlsconfig.Store{Path: empty}, words: []string{empty, "no certificate"}},
		{trust: tlsconfig.Store{Path: "/no/such"}, words: []string{"/no/such", "no such file"}},
	} {
		_, err := tlsconfig.New(tlsconfig.Options{Key: c.key, Trust: c.trust})
		is := tlsconfig.ErrKey
		if c.trust.Path != "" {
			is = tlsconfig.ErrTrust
		}
		if !errors.Is(err, is) || strings.Contains(err.Error(), "hush") {
			t.Errorf("%+v: %v", c, err)
			continue
		}
		for _, w := range c.words {
			if !strings.Contains(err.Error(), w) {
				t.Errorf("%v, want %q", err, w)
			}
		}
	}
}

// Java accepts a PKCS12 file declared as JKS and vice versa. keytool has produced such files since Java 9.
func TestStoreTypesOfJavaAreOne(t *testing.T) {
	for name, kind := range map[string]string{"java.p12": "JKS", "java.jks": "PKCS12"} {
		if _, err := tlsconfig.New(tlsconfig.Options{Key: tlsconfig.Store{Path: stores + name, Type: kind, Password: password}}); err != nil {
			t.Error(err)
		}
	}
}
