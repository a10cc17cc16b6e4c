package connect

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

type transportFunc func(*http.Request) *http.Response

func (f transportFunc) RoundTrip(r *http.Request) (*http.Response, error) { return f(r), nil }

func TestFallbackPortReceivesNoPassword(t *testing.T) {
	for _, probeStatus := range []int{http.StatusOK, http.StatusUnauthorized} {
		requests := 0
		respond := func(status int) *http.Response {
			w := httptest.NewRecorder()
			w.WriteHeader(status)
			_, _ = io.WriteString(w, `{"clients": ["zk:2181"]}`)
			return w.Result()
		}
		transport := &authTransport{
			o:           HTTPOptions{Credentials: func() []client.Auth { return []client.Auth{{Scheme: "digest", Auth: []byte("ann:secret")}} }},
			clientPorts: transportFunc(func(*http.Request) *http.Response { return respond(http.StatusForbidden) }),
			adminPorts: transportFunc(func(r *http.Request) *http.Response {
				if requests++; r.Header.Get("Authorization") != "" {
					t.Errorf("%s received the password", r.URL)
				}
				if r.URL.Path == "/members" {
					return respond(probeStatus)
				}
				return respond(http.StatusUnauthorized)
			}),
		}
		p, err := adminport.Find(t.Context(), adminport.Options{Servers: "zk:2181", HTTP: &http.Client{Transport: transport}})
		if err != nil {
			t.Fatal(err)
		}
		if err := p.Get(t.Context(), "/backup", nil, nil); err == nil || requests == 0 {
			t.Errorf("got %v after %d requests to the admin port, want a refusal by both ports", err, requests)
		}
	}
}
