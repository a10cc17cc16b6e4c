package config_test

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/config"
)

// Stores created by Java work unchanged. Errors name the key of the unusable file and the remedy.
func TestQuorumTLSReadsItsFiles(t *testing.T) {
	const stores, password = "../../actors/security/tlsconfig/keystore/testdata/", "for-tests-only"
	good := config.QuorumTLS{
		Enabled: true, KeyStore: stores + "java.p12", KeyStorePassword: password,
		TrustStore: stores + "java-trust.jks", TrustStorePassword: password,
	}
	for want, change := range map[string]func(*config.QuorumTLS){
		"": func(*config.QuorumTLS) {},
		"ssl.quorum.keyStore.location: keystore: ":               func(t *config.QuorumTLS) { t.KeyStore = "/no/such" },
		"(see keyStore.password and keyStore.passwordPath)":      func(t *config.QuorumTLS) { t.KeyStorePassword = "" },
		"(see trustStore.password and trustStore.passwordPath)":  func(t *config.QuorumTLS) { t.TrustStorePassword = "hush" },
		"ssl.quorum.trustStore.location is not set":              func(t *config.QuorumTLS) { t.TrustStore = "" },
		"ssl.quorum.crl.location: CRL file: ":                    func(t *config.QuorumTLS) { t.CRLFile = "/no/such" },
		"keytool -importkeystore -srckeystore server.bcfks":      func(t *config.QuorumTLS) { t.KeyStore = "server.bcfks" },
		"ssl.quorum.ciphersuites: unknown cipher suite \"NONE\"": func(t *config.QuorumTLS) { t.CipherSuites = []string{"NONE"} },
	} {
		c := good
		change(&c)
		_, err := c.Network(nil)
		if (err == nil) != (want == "") || err != nil && (!strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hush")) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
