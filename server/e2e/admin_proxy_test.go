package e2e_test

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"

	"github.com/troupekeeper/troupe/server/connect/adminport"
	"github.com/troupekeeper/troupe/server/servertest"
)

// Some proxies mark only the request, and pass unknown paths to their default ensemble.
func TestUnknownPathIsDroppedOnlyWithoutAProxy(t *testing.T) {
	t.Parallel()
	direct := &url.URL{Scheme: "http", Host: servertest.Standalone(t).AdminAddress()}
	proxy := httptest.NewServer(httputil.NewSingleHostReverseProxy(direct))
	defer proxy.Close()
	for base, want := range map[string]string{direct.String(): direct.String(), proxy.URL: proxy.URL + "/typo"} {
		p, err := adminport.Find(t.Context(), adminport.Options{Admin: base + "/typo", HTTP: http.DefaultClient})
		if err != nil || p.String() != want {
			t.Errorf("got %v, %v; want %s", p, err, want)
		}
	}
}
