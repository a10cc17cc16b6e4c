package admin

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
)

// TestIdleConnectionsAreEvicted checks that idle connections cannot lock out other clients and that the oldest ones are closed.
func TestIdleConnectionsAreEvicted(t *testing.T) {
	const most = 3
	w := newIdleConns(most)
	entered, leave := make(chan struct{}), make(chan struct{})
	s := httptest.NewUnstartedServer(w.markActive(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/slow" {
			entered <- struct{}{}
			<-leave
		}
	})))
	s.Config.ConnState, s.Config.ConnContext = w.changed, rememberConn
	s.Start()
	defer s.Close()
	slow := make(chan error)
	go func() {
		answer, err := http.Get(s.URL + "/slow")
		if err == nil {
			_ = answer.Body.Close()
		}
		slow <- err
	}()
	<-entered
	var silent []net.Conn
	for range 3 * most {
		c, err := net.Dial("tcp", s.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if _, err := io.WriteString(c, "G"); err != nil { // an incomplete request
			t.Fatal(err)
		}
		silent = append(silent, c)
	}
	for _, c := range silent[:2*most] {
		if n, err := c.Read(make([]byte, 1)); n > 0 || err == nil {
			t.Fatalf("a connection that should have given way reads %d bytes, %v", n, err)
		}
	}
	answer, err := http.Get(s.URL)
	if err != nil {
		t.Fatalf("silent connections keep others out: %v", err)
	}
	_ = answer.Body.Close()
	close(leave)
	if err := <-slow; err != nil {
		t.Errorf("a request under way gave way: %v", err)
	}
}
