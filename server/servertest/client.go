package servertest

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/client"
)

// Connect opens a session with the servers of a connection string, and retries until one of them serves. The session lasts for Timeout
// without contact, and only a server ends it. When the test ends, the client is abandoned without closing its session.
func Connect(t testing.TB, servers string, change ...func(*client.Options)) *client.Client {
	t.Helper()
	o := client.Options{Servers: strings.Split(servers, ","), Timeout: Timeout, Wait: true, KeepSession: true}
	for _, f := range change {
		f(&o)
	}
	c, err := client.Connect(Context(t), o)
	if err != nil {
		t.Fatalf("connect to %s: %v", servers, err)
	}
	t.Cleanup(c.Abandon)
	return c
}

// ConfigureClient sets the options that a client needs to reach the members: the network and, with Production, TLS and the login of the
// first admin. It may be called on any goroutine.
func (e *Ensemble) ConfigureClient(o *client.Options) {
	e.network.routeClient(o)
	if e.admin != nil {
		o.TLS, o.SASL = func(string) *tls.Config { return e.TLS() }, e.SASL()
	}
}

// DialClient is like Dial, but also performs the TLS handshake if the profile requires it. It is for tests that read or write the bytes
// of the client protocol, and leaves the login to them.
func (e *Ensemble) DialClient(ctx context.Context, address string) (net.Conn, error) {
	conn, err := e.Dial(ctx, address)
	if err != nil || e.admin == nil {
		return conn, err
	}
	return client.Secure(ctx, conn, address, e.TLS())
}

// Word sends a four-letter word to the member and returns the response.
func (m *Member) Word(word string) string {
	m.e.t.Helper()
	response, err := m.TryWord(Context(m.e.t), word)
	m.e.must(err)
	return response
}

// TryWord is like Word, but returns the error. It may be called on any goroutine.
func (m *Member) TryWord(ctx context.Context, word string) (string, error) {
	conn, err := m.e.DialClient(ctx, m.Address())
	if err != nil {
		return "", err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if _, err := io.WriteString(conn, word); err != nil {
		return "", err
	}
	response, err := io.ReadAll(conn)
	return string(response), err
}

// Response is a complete HTTP response.
type Response struct {
	Status int
	Header http.Header
	Body   string
}

// HTTP sends a request to the member's admin server. The headers are pairs of a name and a value. With Production, it uses HTTPS
// and the password of the first admin, unless the headers replace Authorization.
func (m *Member) HTTP(method, path, body string, headers ...string) Response {
	m.e.t.Helper()
	request, err := http.NewRequestWithContext(Context(m.e.t), method, "http://"+m.AdminAddress()+path, strings.NewReader(body))
	m.e.must(err)
	if a := m.e.admin; a != nil {
		request.URL.Scheme = "https"
		request.SetBasicAuth(a.user, a.password)
	}
	for i := 0; i < len(headers); i += 2 {
		request.Header.Set(headers[i], headers[i+1])
	}
	// A pooled connection could lead to an earlier run of the member.
	transport := &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
		return m.e.Dial(ctx, address)
	}}
	transport.TLSClientConfig = m.e.TLS()
	response, err := (&http.Client{Transport: transport}).Do(request)
	m.e.must(err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	m.e.must(err)
	return Response{response.StatusCode, response.Header, string(text)}
}

// Metrics returns the member's Prometheus metrics that are integers, by their names without the prefix troupe_.
func (m *Member) Metrics() map[string]int64 {
	m.e.t.Helper()
	metrics := map[string]int64{}
	page := m.HTTP(http.MethodGet, "/metrics", "", "Accept-Encoding", "identity") // compression is slow under the race detector
	for line := range strings.Lines(page.Body) {
		name, value, _ := strings.Cut(strings.TrimSpace(strings.TrimPrefix(line, "troupe_")), " ")
		if n, err := strconv.ParseInt(value, 10, 64); err == nil {
			metrics[name] = n
		}
	}
	return metrics
}
