package e2e_test

import (
	"crypto/sha1"
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/server/servertest"
)

// proxyHeaders are PROXY protocol headers of the versions 1 and 2.
var proxyHeaders = []string{
	"PROXY TCP4 192.0.2.1 192.0.2.2 40000 2181\r\n",
	"\r\n\r\n\x00\r\nQUIT\n\x21\x11\x00\x0c\xc0\x00\x02\x01\xc0\x00\x02\x02\x9c\x40\x08\x85",
}

// sendProxyHeader returns when the server has closed the connection.
func sendProxyHeader(t *testing.T, address, header string) {
	t.Helper()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := io.WriteString(conn, header); err != nil {
		t.Fatal(err)
	}
	_, _ = io.Copy(io.Discard, conn)
}

// TestProxyHeaderIsLogged sends both versions to every kind of port. Each port gets its own ensemble, because the log has a rate limit.
func TestProxyHeaderIsLogged(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	quorum := func(m *servertest.Member) string {
		_, address, _ := strings.Cut(m.ServerLine(), "=")
		return strings.Join(strings.Split(address, ":")[:2], ":")
	}
	secure := func(m *servertest.Member) string { return m.Server().SecureClientAddress() }
	client := (*servertest.Member).Address
	admin := (*servertest.Member).AdminAddress
	election := (*servertest.Member).ElectionAddress
	metricsPorts := servertest.FreePorts(t, 2)
	metrics := func(m *servertest.Member) string { return fmt.Sprint("127.0.0.1:", metricsPorts[m.ID-1]) }
	for name, c := range map[string]struct {
		address func(*servertest.Member) string
		keys    string // PORT is the member's metrics port
	}{
		"client":           {client, ""},
		"client TLS":       {secure, "secureClientPort=0 secureClientPortAddress=127.0.0.1"},
		"client unified":   {client, "client.portUnification=true"},
		"admin":            {admin, ""},
		"admin TLS":        {admin, "admin.forceHttps=true"},
		"admin unified":    {admin, "admin.portUnification=true"},
		"metrics":          {metrics, "metricsProvider.className=prometheus metricsProvider.httpPort=PORT"},
		"metrics TLS":      {metrics, "metricsProvider.className=prometheus metricsProvider.httpPort=PORT metricsProvider.httpsPort=PORT"},
		"quorum":           {quorum, ""},
		"quorum TLS":       {quorum, "sslQuorum=true"},
		"quorum unified":   {quorum, "portUnification=true"},
		"election":         {election, ""},
		"election TLS":     {election, "sslQuorum=true"},
		"election unified": {election, "portUnification=true"},
	} {
		t.Run(name, func(t *testing.T) {
			e := servertest.New(t, servertest.Options{Voters: 2, Keys: servertest.Keys("metricsProvider.httpHost=127.0.0.1")})
			by := newIssuer(t, "authority")
			for _, m := range e.Members {
				for _, family := range []string{"ssl", "ssl.quorum", "metricsProvider.ssl"} {
					m.Set(family+".keyStore.location="+keyFile(m), family+".trustStore.location="+trustFile(m))
				}
				by.renew(m)
				_, port, _ := net.SplitHostPort(metrics(m))
				m.Set(strings.Fields(strings.ReplaceAll(c.keys, "PORT", port))...)
			}
			m := e.StartAll().Leader()
			count := func() int { return strings.Count(m.Log(), "received a PROXY protocol header") }
			for i, header := range proxyHeaders {
				sendProxyHeader(t, c.address(m), header)
				servertest.Eventually(t, fmt.Sprint("a log line for version ", i+1), func() bool { return count() > i })
			}
			const flood = 100
			for range flood {
				sendProxyHeader(t, c.address(m), proxyHeaders[0])
			}
			if count() > flood/2 {
				t.Errorf("%d headers caused %d log lines", flood, count())
			}
		})
	}
}

// TestResponsesAreNotBuffered checks the header that makes nginx pass on a stream. Every route has it, so that no new stream can lack it.
func TestResponsesAreNotBuffered(t *testing.T) {
	t.Parallel()
	m := servertest.Standalone(t)
	for _, path := range []string{"/trace?for=1ms", "/console/api/find", "/console/api/node/below", "/backup", "/members"} {
		if r := m.HTTP(http.MethodGet, path, ""); r.Header.Get("X-Accel-Buffering") != "no" {
			t.Errorf("%s: status %d with the headers %v", path, r.Status, r.Header)
		}
	}
}

// Commands learn from OPTIONS whether an upload needs a login, so it must have the upload's rule and no effect.
func TestOptionsHasTheRuleOfAnUpload(t *testing.T) {
	t.Parallel()
	digest := sha1.Sum([]byte("root:secret"))
	keys := map[string]string{"DigestAuthenticationProvider.superDigest": "root:" + base64.StdEncoding.EncodeToString(digest[:])}
	m := servertest.Start(t, servertest.Options{Keys: keys}).Members[0]
	for _, path := range []string{"/restore?dry_run=true", "/restore/subtree?path=/app", "/limits"} {
		anonymous := m.HTTP(http.MethodOptions, path, "", "X-Forwarded-For", "192.0.2.1")
		admin := m.HTTP(http.MethodOptions, path, "", "X-Forwarded-For", "192.0.2.1", "Authorization", "digest root:secret")
		if anonymous.Status != http.StatusUnauthorized || admin.Status != http.StatusNoContent {
			t.Errorf("%s: status %d without a login, and %d with one", path, anonymous.Status, admin.Status)
		}
	}
}
