package admin

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// TestOnlyARoleProtectsAnOperatorConnection checks that slow requests from callers without a role cannot occupy all operator connections.
func TestOnlyARoleProtectsAnOperatorConnection(t *testing.T) {
	env := idleEnvironment(t)
	env.Config.Admin.Enabled, env.Config.AdminAccess.Viewers = false, []string{"digest:vera:hash"}
	a, err := start(env)
	if err != nil {
		t.Fatal(err)
	}
	defer a.Close()
	entered := make(chan (<-chan struct{}))
	a.served = a.handler([]feature.Route{{Pattern: "/", Need: access.Viewer, Summary: true,
		Handler: func(_ http.ResponseWriter, r *http.Request) {
			entered <- r.Context().Done()
			<-r.Context().Done()
		}}})
	serve := a.ServeClientPort()
	request := func(ids ...messages.Identity) (canceled <-chan struct{}) {
		client, server := net.Pipe()
		t.Cleanup(func() { _ = client.Close() })
		if !serve(server, ids) {
			t.Fatal("the connection was refused")
		}
		if _, err := io.WriteString(client, "GET / HTTP/1.1\r\nHost: zk\r\n\r\n"); err != nil {
			t.Fatal(err)
		}
		return <-entered
	}
	viewer, stranger := request(messages.Identity{Scheme: "digest", ID: "vera:hash"}), request()
	for range maxIdleOperators {
		request()
	}
	select {
	case <-stranger:
	case <-viewer:
		t.Error("the viewer's request was evicted")
	case <-time.After(time.Minute):
		t.Error("the oldest request without a role was not evicted")
	}
}

func TestMissingBodyEndsTheConnection(t *testing.T) {
	s := httptest.NewServer(feature.LimitBodyTime(time.Millisecond, http.NotFoundHandler()))
	defer s.Close()
	c, err := net.Dial("tcp", s.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	if err := c.SetDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(c, "POST / HTTP/1.1\r\nHost: zk\r\nContent-Length: 10\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadAll(c); err != nil {
		t.Errorf("the server did not close the connection: %v", err)
	}
}
