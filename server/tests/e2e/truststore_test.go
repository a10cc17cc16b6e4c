package e2e_test

import (
	"crypto/tls"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/servertest"
)

// The ways in which a port treats client certificates.
const (
	certPreventsStart = "the server does not start"
	certIgnored       = "no certificate is requested"
	certOptional      = "a certificate is optional"
	certRequired      = "a certificate is required"
)

// TestPortsTrustOnlyNamedCAs checks each TLS port in each mode of client authentication, with and without a truststore.
func TestPortsTrustOnlyNamedCAs(t *testing.T) {
	t.Parallel()
	ca := certtest.New(t, "named")
	foreign := certtest.New(t, "foreign")
	store := ca.Store(certtest.Named("server", "127.0.0.1", "localhost"))
	words := func(prefix string) map[string]string {
		key := prefix + "clientAuth="
		return map[string]string{certRequired: key + "need", certOptional: key + "want", certIgnored: key + "none"}
	}
	const metricsNeed, metricsWant = "metricsProvider.ssl.need.client.auth=", " metricsProvider.ssl.want.client.auth="
	for _, port := range []struct {
		name, keys, prefix string
		modes              map[string]string // the keys that select each mode
		byDefault          string
		member             bool // the server also connects to such ports, so it always needs the truststore
		address            func(m *servertest.Member, c *config.Config) string
	}{
		{"secure", "secureClientPort=0 secureClientPortAddress=127.0.0.1", "ssl.", words("ssl."), certRequired, false,
			func(m *servertest.Member, _ *config.Config) string { return m.Server().SecureClientAddress() }},
		{"unified", "client.portUnification=true", "ssl.", words("ssl."), certRequired, false,
			func(m *servertest.Member, _ *config.Config) string { return m.Address() }},
		{"admin", "admin.forceHttps=true", "ssl.quorum.", map[string]string{
			certRequired: "admin.needClientAuth=true", certOptional: "X509AuthenticationProvider.superUser=CN=root",
			certIgnored: "admin.needClientAuth=false",
		}, certIgnored, false, func(m *servertest.Member, _ *config.Config) string { return m.AdminAddress() }},
		{"metrics", "metricsProvider.className=prometheus metricsProvider.httpHost=127.0.0.1 metricsProvider.httpsPort=PORT",
			"metricsProvider.ssl.", map[string]string{
				certRequired: metricsNeed + "true", certOptional: metricsNeed + "false",
				certIgnored: metricsNeed + "false" + metricsWant + "false",
			}, certRequired, false,
			func(_ *servertest.Member, c *config.Config) string {
				return fmt.Sprint("127.0.0.1:", c.AdminTLS.MetricsPort)
			}},
		{"quorum", "sslQuorum=true standaloneEnabled=false", "ssl.quorum.", words("ssl.quorum."), certRequired, true,
			func(m *servertest.Member, c *config.Config) string {
				self, _ := c.Ensemble.Self()
				return fmt.Sprint(m.IP(), ":", self.Addresses[0].QuorumPort)
			}},
		{"election", "sslQuorum=true standaloneEnabled=false", "ssl.quorum.", words("ssl.quorum."), certRequired, true,
			func(m *servertest.Member, _ *config.Config) string { return m.ElectionAddress() }},
	} {
		for _, mode := range []string{"default", certRequired, certOptional, certIgnored} {
			for _, trust := range []string{ca.Trust(), ""} {
				t.Run(fmt.Sprintf("%s/%s/truststore=%t", port.name, mode, trust != ""), func(t *testing.T) {
					want := strings.Replace(mode, "default", port.byDefault, 1)
					keys := strings.Fields(strings.Replace(port.keys, "PORT", strconv.Itoa(servertest.FreePorts(t, 1)[0]), 1) + " " + port.modes[mode])
					keys = append(keys, port.prefix+"keyStore.location="+store)
					switch {
					case trust != "":
						keys = append(keys, port.prefix+"trustStore.location="+trust)
					case want == certRequired || port.member:
						want = certPreventsStart
					default:
						want = certIgnored
					}
					o := servertest.Options{Keys: servertest.Keys(keys...)}
					if port.member {
						o.Voters = 2
					}
					e := servertest.New(t, o)
					m := e.Members[0]
					if err := m.TryStart(); err != nil {
						if want != certPreventsStart || !strings.Contains(err.Error(), port.prefix+"trustStore.location") {
							t.Fatalf("want that %s, got %v", want, err)
						}
						return
					}
					if port.member {
						e.Members[1].Start()
						m = e.Leader()
					}
					address := port.address(m, configOf(t, m))
					requested, named := tryCertificate(t, address, ca.TLS(certtest.Named("amy", "127.0.0.1")))
					_, other := tryCertificate(t, address, foreign.TLS(certtest.Named("amy", "127.0.0.1")))
					_, without := tryCertificate(t, address, tls.Certificate{})
					got := certRequired
					if !requested {
						got = certIgnored
					} else if without == nil {
						got = certOptional
					}
					if got != want || named != nil || (requested && other == nil) {
						t.Errorf("want that %s, but %s; the named CA: %v; another CA: %v", want, got, named, other)
					}
				})
			}
		}
	}
}

// tryCertificate reports whether a port requests a certificate, and returns the result of a handshake with the given one. It uses TLS 1.2,
// in which the server rejects a certificate before the client's handshake ends.
func tryCertificate(t *testing.T, address string, cert tls.Certificate) (requested bool, err error) {
	_, err = dialSecure(t, address, &tls.Config{
		InsecureSkipVerify: true, MaxVersion: tls.VersionTLS12,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			requested = true
			return &cert, nil
		},
	})
	return requested, err
}
