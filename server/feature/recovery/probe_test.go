package recovery

import (
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/troupekeeper/troupe/server/members"
)

// replying returns the address of a port that sends a reply after five bytes. If config is nil, it does not use TLS.
func replying(t *testing.T, config *tls.Config, reply string) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			if config != nil {
				conn = tls.Server(conn, config)
			}
			if _, err := io.ReadFull(conn, make([]byte, 5)); err == nil {
				_, _ = io.WriteString(conn, reply)
			}
			_ = conn.Close()
		}
	}()
	return l.Addr().String()
}

func TestPortThatAnswersIsNotLost(t *testing.T) {
	admin := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, `{"self":2}`) }))
	t.Cleanup(admin.Close)
	_, adminPort, _ := net.SplitHostPort(admin.Listener.Addr().String())
	locked := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/readyz" {
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	t.Cleanup(locked.Close)
	_, lockedPort, _ := net.SplitHostPort(locked.Listener.Addr().String())
	open := &tls.Config{Certificates: admin.TLS.Certificates}
	mutual := &tls.Config{Certificates: admin.TLS.Certificates, ClientAuth: tls.RequireAnyClientCert}
	const leads = "Zxid: 0x500000009\nMode: leader\n"
	for name, c := range map[string]struct {
		at    Address
		admin AdminPorts
		want  string // "" if the member is lost
	}{
		"plaintext":                      {at: Address{Client: replying(t, nil, leads)}, want: leader},
		"TLS":                            {at: Address{Client: replying(t, open, leads)}, want: leader},
		"client certificates":            {at: Address{Client: replying(t, mutual, leads)}, want: Running},
		"an unknown reply":               {at: Address{Client: replying(t, nil, "busy")}, want: Running},
		"an election port that refuses":  {at: Address{Election: replying(t, mutual, "")}, want: Running},
		"a proxy without a server":       {at: Address{Client: replying(t, nil, "")}},
		"a reassigned address":           {at: Address{Client: replying(t, nil, "busy"), Former: true}},
		"a guessed port on this machine": {at: Address{Client: replying(t, nil, "busy"), Guessed: true}},
		"an admin port that requires a login": {
			at: Address{Election: replying(t, nil, "")}, admin: AdminPorts{HTTP: &http.Client{}, Scheme: "http", Port: lockedPort}, want: "ready",
		},
		"an admin port with an unknown CA": {
			at: Address{Election: replying(t, nil, "")}, admin: AdminPorts{HTTP: &http.Client{}, Scheme: "https", Port: adminPort}, want: "ready",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.at.ID = 2
			states := Survey(t.Context(), members.New(members.Options{}), c.admin, []Address{c.at})
			if r, _ := Decide(append(of(3, 7), states...), 3); states[0].State != c.want || r.Possible != (c.want == "") {
				t.Errorf("found %+v and decided %+v", states, r)
			}
		})
	}
}
