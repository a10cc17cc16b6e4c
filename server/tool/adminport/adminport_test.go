package adminport_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/adminport"
	"github.com/troupekeeper/troupe/server/tool/connect"
)

func port(t *testing.T, h http.HandlerFunc) *adminport.Port {
	t.Helper()
	s := httptest.NewServer(h)
	t.Cleanup(s.Close)
	ann := func() []client.Auth {
		return []client.Auth{{Scheme: messages.SchemeDigest, Auth: []byte("ann:secret")}}
	}
	p, err := adminport.Find(t.Context(), adminport.Options{Admin: strings.TrimPrefix(s.URL, "http://"), HTTP: connect.NewHTTP(nil, ann)})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// TestBodyIsSentAfterAuthentication sends a request body to a server that first demands credentials.
func TestBodyIsSentAfterAuthentication(t *testing.T) {
	p := port(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "digest ann:secret" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		_, _ = io.Copy(w, r.Body)
	})
	data := strings.Repeat("x", 1<<20)
	resp, err := p.Do(t.Context(), http.MethodPost, "/restore", nil, io.MultiReader(strings.NewReader(data)))
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if got, err := io.ReadAll(resp.Body); err != nil || string(got) != data {
		t.Errorf("%d of %d bytes arrived: %v", len(got), len(data), err)
	}
}

func TestErrorsSayWhatTheServerSays(t *testing.T) {
	p := port(t, func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/text":
			http.Error(w, "the disk is full", http.StatusInsufficientStorage)
		case "/json":
			w.WriteHeader(http.StatusConflict)
			_, _ = io.WriteString(w, `{"error":"a restore is under way"}`)
		default:
			http.NotFound(w, r)
		}
	})
	for path, want := range map[string]string{
		"/text": "the disk is full", "/json": "a restore is under way", "/new": "not running this release",
	} {
		err := p.Get(t.Context(), path, nil, nil)
		var e *adminport.Error
		if !errors.As(err, &e) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", path, err, want)
		}
	}
}

func TestAddressesThatCannotBeMeant(t *testing.T) {
	for _, o := range []adminport.Options{
		{Admin: "127.0.0.1"}, {Admin: ":8080"}, {Admin: "zk1:99999"}, {Admin: "https://zk1:x"}, {Servers: "zk1:x"}, {Servers: "zk1:2181,zk2:0"},
	} {
		if o.Check() == nil {
			t.Errorf("%+v is accepted", o)
		}
	}
	for _, o := range []adminport.Options{{Admin: "https://zk1:8080/commands"}, {Servers: "zk1,[::1]:2181"}} {
		if err := o.Check(); err != nil {
			t.Errorf("%+v: %v", o, err)
		}
	}
}

// timedOut is a transport on which every request times out.
type timedOut struct{}

func (timedOut) RoundTrip(*http.Request) (*http.Response, error) {
	return nil, context.DeadlineExceeded
}

func TestAdminPortInPlaceOfClientPort(t *testing.T) {
	address := port(t, http.NotFound).String()
	o := adminport.Options{Servers: address, HTTP: &http.Client{Transport: timedOut{}}}
	if err := o.Check(); err == nil || !strings.Contains(err.Error(), "without http://") {
		t.Errorf("a URL: %v", err)
	}
	o.Servers = strings.TrimPrefix(address, "http://")
	if _, err := adminport.Find(t.Context(), o); !errors.Is(err, client.ErrHTTP) {
		t.Errorf("an HTTP port: %v", err)
	}
}

func TestClientPortInPlaceOfAdminPort(t *testing.T) {
	p := port(t, func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }) // a client port closes the connection too
	if err := p.Get(t.Context(), "/status", nil, nil); err == nil || !strings.Contains(err.Error(), "pass it with --server") {
		t.Errorf("got %v", err)
	}
}
