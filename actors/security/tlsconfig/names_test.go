package tlsconfig_test

import (
	"crypto/tls"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
)

func TestVersions(t *testing.T) {
	const v2, v3 = tls.VersionTLS12, tls.VersionTLS13
	for _, c := range []struct {
		protocol       string
		enabled        string
		oldest, newest uint16
		wrong          string
	}{
		{"", "", v2, v3, ""}, {"TLS", "", v2, v3, ""}, {"TLSv1.3", "", v2, v3, ""}, {"TLSv1.2", "", v2, v2, ""},
		{"TLSv1.1", "", 0, 0, "allowed: TLSv1.2, TLSv1.3"},
		{"TLSv1.2", "TLSv1.3", v3, v3, ""}, {"", "TLSv1.3, TLSv1.2", v2, v3, ""}, {"", "TLSv1.1,TLSv1.2,SSLv3", v2, v2, ""},
		{"", "TLSv1.1,TLSv1", 0, 0, "insecure"}, {"", "TLSv1.3,TLS1.2", 0, 0, `"TLS1.2"`},
	} {
		var enabled []string
		if c.enabled != "" {
			enabled = strings.Split(c.enabled, ",")
		}
		oldest, newest, err := tlsconfig.Versions(c.protocol, enabled)
		if oldest != c.oldest || newest != c.newest || (err != nil) != (c.wrong != "") || err != nil && !strings.Contains(err.Error(), c.wrong) {
			t.Errorf("%q, %q: %x, %x, %v", c.protocol, c.enabled, oldest, newest, err)
		}
	}
}

func TestCipherSuites(t *testing.T) {
	for _, c := range []struct {
		names string
		want  []uint16
		wrong string
	}{
		{"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_AES_256_GCM_SHA384",
			[]uint16{tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, tls.TLS_AES_256_GCM_SHA384}, ""},
		// ZooKeeper's default list contains these suites, and many configurations name suites that only Java implements.
		{"TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256, TLS_DHE_RSA_WITH_AES_256_GCM_SHA384,SSL_RSA_WITH_3DES_EDE_CBC_SHA",
			[]uint16{tls.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256}, ""},
		{"TLS_DHE_RSA_WITH_AES_256_GCM_SHA384", nil, "none of these cipher suites is supported; allowed: "},
		{"TLS_RSA_WITH_RC4_128_SHA", nil, "none of these cipher suites is supported"},
		{"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA265", nil, `unknown cipher suite "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA265"; allowed: `},
	} {
		got, err := tlsconfig.CipherSuites(strings.Split(c.names, ","))
		if !slices.Equal(got, c.want) || (err != nil) != (c.wrong != "") || err != nil && !strings.Contains(err.Error(), c.wrong) {
			t.Errorf("%s: %x, %v", c.names, got, err)
		}
	}
}

// As in Java, a list without a TLS 1.3 suite disables TLS 1.3.
func TestCipherSuitesChooseVersions(t *testing.T) {
	old, current := tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, tls.TLS_AES_128_GCM_SHA256
	for _, c := range []struct {
		suites         []uint16
		oldest, newest uint16
	}{
		{nil, tls.VersionTLS12, tls.VersionTLS13}, {[]uint16{old}, tls.VersionTLS12, tls.VersionTLS12},
		{[]uint16{current}, tls.VersionTLS13, tls.VersionTLS13}, {[]uint16{old, current}, tls.VersionTLS12, tls.VersionTLS13},
	} {
		s, err := tlsconfig.New(tlsconfig.Options{CipherSuites: c.suites})
		if err != nil {
			t.Fatal(err)
		}
		if got := s.Client("host"); got.MinVersion != c.oldest || got.MaxVersion != c.newest {
			t.Errorf("%x: %x to %x", c.suites, got.MinVersion, got.MaxVersion)
		}
	}
	if _, err := tlsconfig.New(tlsconfig.Options{CipherSuites: []uint16{old}, MinVersion: tls.VersionTLS13}); err == nil {
		t.Error("no suite for the only version is taken")
	}
}

func TestClientAuth(t *testing.T) {
	for word, want := range map[string]tls.ClientAuthType{
		"": tls.RequireAndVerifyClientCert, "need": tls.RequireAndVerifyClientCert, "NEED": tls.RequireAndVerifyClientCert,
		"Want": tls.VerifyClientCertIfGiven, "none": tls.NoClientCert,
	} {
		if got, err := tlsconfig.ClientAuth(word); err != nil || got != want {
			t.Errorf("%q: %v, %v", word, got, err)
		}
	}
	if _, err := tlsconfig.ClientAuth("required"); err == nil {
		t.Error("an unknown word is taken")
	}
}
