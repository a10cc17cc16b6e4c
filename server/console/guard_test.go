package console_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server"
)

// ask sends a request with the given Sec-Fetch-Site header, as a browser would, and returns the status and the response header.
func ask(t *testing.T, e *server.Embedded, method, path, site string) (int, http.Header) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, "http://"+e.Server(1).AdminAddress()+path, http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Sec-Fetch-Site", site)
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	return answer.StatusCode, answer.Header
}

// TestForeignPages checks that another origin may link to the console, but can neither call its API nor embed it in a frame.
func TestForeignPages(t *testing.T) {
	e, err := server.Embed(t.Context(), server.EmbedOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer e.Stop()
	for path, wants := range map[string][2]int{
		"/":                          {200, 200},
		"/console/nodes?path=/a":     {200, 200},
		"/console/web/app.js":        {200, 200},
		"/console/web/tsconfig.json": {404, 404},
		"/console/api/me":            {200, 403},
	} {
		for i, site := range []string{"same-origin", "cross-site"} {
			status, header := ask(t, e, http.MethodGet, path, site)
			if status != wants[i] {
				t.Errorf("%s for a page that is %s: %d, want %d", path, site, status, wants[i])
			}
			if policy := header.Get("Content-Security-Policy"); status == 200 && !strings.Contains(path, "/api/") &&
				(!strings.Contains(policy, "frame-ancestors 'none'") || !strings.Contains(policy, "script-src 'self';")) {
				t.Errorf("%s has the policy %q", path, policy)
			}
		}
	}
}
