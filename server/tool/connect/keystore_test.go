package connect

import (
	"crypto/tls"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
)

func TestClientKeyStoreOfJavaProperties(t *testing.T) {
	ca := certtest.New(t, "ca")
	common := " -Dzookeeper.ssl.keyStore.location=" + ca.Store(certtest.Named("common"))
	client := "zookeeper.ssl.client.keyStore.location=" + ca.Store(certtest.Named("client"))
	for name, c := range map[string]struct{ flags, args, want string }{
		"only the common one":       {flags: common, want: "common"},
		"an empty location":         {flags: common + " -Dzookeeper.ssl.client.keyStore.location=", want: "common"},
		"only the client's":         {flags: " -D" + client, want: "client"},
		"the type is not inherited": {flags: common + " -Dzookeeper.ssl.keyStore.type=JKS -D" + client, want: "client"},
		"in different sources":      {flags: " -D" + client, args: "--client-configuration " + write(t, "file", common[3:]), want: "client"},
		"a flag takes precedence":   {flags: " -D" + client, args: "--tls-key-store " + ca.Store(certtest.Named("flag")), want: "flag"},
	} {
		g := given{args: c.args, variables: map[string]string{"CLIENT_JVMFLAGS": "-Dzookeeper.client.secure=true" + c.flags}}
		_, connection, err := g.connect(t)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		cert, err := connection.TLS("zk1").GetClientCertificate(&tls.CertificateRequestInfo{
			Version: tls.VersionTLS13, SignatureSchemes: []tls.SignatureScheme{tls.ECDSAWithP256AndSHA256},
		})
		if err != nil || cert.Leaf == nil || cert.Leaf.Subject.CommonName != c.want {
			t.Errorf("%s: the certificate is not that of %s: %v", name, c.want, err)
		}
	}
}
