package connect

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
)

func TestErrorsNameTheProxy(t *testing.T) {
	for _, c := range []struct {
		scheme    string
		status    int
		forwarded bool // the response is the server's
	}{
		{"http", 403, false}, {"http", 407, false}, {"http", 502, false}, {"http", 503, false}, {"https", 403, false},
		{"http", 200, true}, {"http", 401, true}, {"http", 403, true}, {"http", 503, true},
	} {
		proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if c.forwarded {
				http.Error(w, "from the server", c.status)
			} else {
				w.WriteHeader(c.status)
			}
		}))
		t.Cleanup(proxy.Close)
		address, h := proxy.Listener.Addr().String(), HTTPOptions{}.Client()
		transport := h.Transport.(*authTransport).adminPorts.(*http.Transport)
		transport.Proxy = http.ProxyURL(&url.URL{Scheme: "http", Host: address, User: url.User("secret")})
		resp, err := h.Get(c.scheme + "://" + address)
		if err == nil {
			_ = resp.Body.Close()
		} else if text := err.Error(); !strings.Contains(text, "proxy "+address) || strings.Contains(text, "secret") {
			t.Errorf("%+v: got %v", c, err)
		}
		if (err == nil) != c.forwarded {
			t.Errorf("%+v: got the error %v", c, err)
		}
	}
}
