package adminport

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
)

// A proxy may serve another ensemble at its root, so no request leaves the prefix, whatever the server responds.
func TestPathOfANamedPort(t *testing.T) {
	mux := http.NewServeMux()
	mux.HandleFunc("/users", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("/zk/users", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("/nginx/", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Server", "nginx")
		w.WriteHeader(http.StatusNotFound)
	})
	server := httptest.NewServer(mux)
	defer server.Close()
	for path, want := range map[string]error{
		"": nil, "/": nil, "/commands": nil, "/zk": nil, "/zk/": nil, "/zk/commands/": nil,
		"/typo": ErrWrongPrefix, "/nginx": ErrWrongPrefix, "/metrics": ErrWrongPrefix, "/console": ErrWrongPrefix,
	} {
		p, err := Find(t.Context(), Options{Admin: server.URL + path, HTTP: server.Client()})
		if err == nil {
			err = p.Get(t.Context(), "/users", nil, nil)
		}
		if !errors.Is(err, want) {
			t.Errorf("%q: got %v, want %v", path, err, want)
		}
	}
	if err := (Options{Admin: server.URL + "/?zk"}).Check(); err == nil {
		t.Error("an address with a query is accepted")
	}
}

func TestDefaultPortOfHTTPS(t *testing.T) {
	for text, want := range map[string]string{"https://zk/a": "https://zk:443/a", "https://[::1]": "https://[::1]:443", "zk": ""} {
		if got, _ := baseURL(text); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}
