package config

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
)

// TestStoresOfOneDirection checks each key of the stores that replace the common ones in one direction.
func TestStoresOfOneDirection(t *testing.T) {
	const password = "for-tests-only"
	stores, err := filepath.Abs("../../actors/security/tlsconfig/keystore/testdata")
	if err != nil {
		t.Fatal(err)
	}
	ca := certtest.New(t, "common")
	base := "dataDir=/data\nclientPort=2181\nsecureClientPort=2281\nsslQuorum=true\n"
	for _, prefix := range []string{clientSSL, quorumSSL} {
		base += prefix + "keyStore.location=" + ca.Store(certtest.Named("zk1")) + "\n" + prefix + "trustStore.location=" + ca.Trust() + "\n"
		for _, store := range []string{"keyStore", "trustStore"} { // a separate store must not inherit these
			base += prefix + store + ".type=PEM\n" + prefix + store + ".password=" + password + "\n"
		}
	}
	clients := func(c *Config) (*tlsconfig.Source, error) { return c.ClientTLSSource(nil) }
	members := func(c *Config) (*tlsconfig.Source, error) { return c.QuorumTLS.Source(nil, nil) }
	admin := func(c *Config) (*tlsconfig.Source, error) { return c.AdminTLSSource(nil) }
	for _, s := range []struct {
		store, file string
		source      func(*Config) (*tlsconfig.Source, error)
		used        bool
	}{
		{"ssl.server.trustStore", "java-trust.jks", clients, true},
		{"ssl.client.keyStore", "java.p12", clients, false},
		{"ssl.quorum.server.trustStore", "java-trust.jks", members, true},
		{"ssl.quorum.client.keyStore", "java.p12", members, true},
		{"ssl.quorum.server.trustStore", "java-trust.jks", admin, false},
		{"ssl.quorum.client.keyStore", "java.p12", admin, false},
	} {
		file := filepath.Join(stores, s.file)
		for keys, valid := range map[string]bool{
			"password=" + password: true,
			"password=wrong passwordPath=" + ca.Write("password", password): true,
			"password=" + password + " type=PKCS12":                         true,
			"password=" + password + " type=PEM":                            false,
			"password=wrong":                                                false,
		} {
			text := base
			for key := range strings.FieldsSeq(keys + " location=" + file) {
				text += s.store + "." + key + "\n"
			}
			c, warnings, err := loadText(text, nil, nil, nil)
			if err != nil || slices.ContainsFunc(warnings, func(w Warning) bool { return strings.Contains(w.String(), s.store) }) {
				t.Fatalf("%s, %s: %v, %v", s.store, keys, err, warnings)
			}
			if slices.ContainsFunc(c.Settings(), func(s Setting) bool { return s.Value == password || s.Value == "wrong" }) {
				t.Errorf("%s, %s: the settings show a password", s.store, keys)
			}
			source, err := s.source(c)
			switch {
			case s.used && !valid:
				if err == nil || !strings.Contains(err.Error(), s.store+".location") {
					t.Errorf("%s, %s: the error does not name the key: %v", s.store, keys, err)
				}
			case err != nil:
				t.Errorf("%s, %s: %v", s.store, keys, err)
			case slices.ContainsFunc(source.Expires(), func(e tlsconfig.Expiry) bool { return e.File == file }) != s.used:
				t.Errorf("%s, %s: the files in use are %v", s.store, keys, source.Expires())
			}
		}
	}
}

func TestOptionalClientCertificatesWarnWithoutATruststore(t *testing.T) {
	const base = "dataDir=/data\nsecureClientPort=2281\nssl.keyStore.location=/key.pem\nssl.clientAuth=want\n"
	for line, warns := range map[string]bool{
		"": true, "ssl.trustStore.location=/ca.pem": false, "ssl.server.trustStore.location=/ca.pem": false,
	} {
		_, warnings, err := loadText(base+line, nil, nil, nil)
		if err != nil || strings.Contains(fmt.Sprint(warnings), "ssl.trustStore.location") != warns {
			t.Errorf("%q: %v, %v", line, warnings, err)
		}
	}
}

func TestRequiredClientCertificatesNeedATruststore(t *testing.T) {
	const base = "dataDir=/data\nsecureClientPort=2281\nssl.keyStore.location=/key.pem\n"
	for line, refused := range map[string]bool{
		"": true, "ssl.clientAuth=need": true, "ssl.context.supplier.class=org.example.Supplier": true,
		"ssl.trustStore.location=/ca.pem": false, "ssl.server.trustStore.location=/ca.pem": false,
		"ssl.clientAuth=want": false, "ssl.clientAuth=none": false,
	} {
		_, _, err := loadText(base+line, nil, nil, nil)
		if (err != nil) != refused || (refused && !strings.Contains(fmt.Sprint(err), "ssl.trustStore.location")) {
			t.Errorf("%q: %v", line, err)
		}
	}
}
