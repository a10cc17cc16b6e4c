package adminport

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// Operators paste whole URLs into --admin, so a path is the prefix of a proxy unless it is a route, or the server itself rejects it.
func TestPathOfANamedPort(t *testing.T) {
	mux := http.NewServeMux()
	mux.HandleFunc("/cmd/ruok", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, `{"command":"ruok"}`) })
	mux.HandleFunc("/typo/", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Server", "nginx")
		w.WriteHeader(http.StatusNotFound)
	})
	mux.HandleFunc("/zk/healthz", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("/staging/", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) })
	for _, header := range []string{"Server", "Via"} { // the proxy passes unknown paths to a default ensemble
		mux.HandleFunc("/"+header+"/", func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set(header, "proxy")
			http.NotFound(w, r)
		})
	}
	server := httptest.NewServer(mux)
	defer server.Close()
	for path, prefix := range map[string]string{
		"": "", "/": "", "/commands/ruok": "", "/status": "", "/healthz?verbose": "", "/readyz#a": "", "/cmd": "", "/staging": "/staging",
		"/zk": "/zk", "/zk/": "/zk", "/zk/commands/ruok": "/zk", "/zk/console/nodes?path=/": "/zk", "/typo": "/typo",
		"/unknown": "", "/debug/pprof/": "", "/Server": "/Server", "/Via": "/Via",
	} {
		p, err := Find(t.Context(), Options{Admin: server.URL + path, HTTP: server.Client()})
		if err != nil || p.base != server.URL+prefix {
			t.Errorf("%q: %+v, %v; want the prefix %q", path, p, err, prefix)
		}
	}
	p, _ := Find(t.Context(), Options{Admin: server.URL + "/typo", HTTP: server.Client()})
	if err := p.Get(t.Context(), "/users", nil, nil); err == nil || !strings.Contains(err.Error(), "check the address and its prefix") {
		t.Errorf("a proxy's status 404: %v", err)
	}
}

func TestDefaultPortOfHTTPS(t *testing.T) {
	for text, want := range map[string]string{"https://zk/prefix": "https://zk:443", "https://[::1]": "https://[::1]:443", "zk": ""} {
		if got, _ := baseURL(text); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}
