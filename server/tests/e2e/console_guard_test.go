package e2e_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/servertest"
)

// TestForeignPages checks that another origin may link to the console, but can neither call its API nor embed it in a frame.
func TestForeignPages(t *testing.T) {
	t.Parallel()
	m := servertest.Standalone(t)
	for path, wants := range map[string][2]int{
		"/":                          {200, 200},
		"/console/nodes?path=/a":     {200, 200},
		"/console/web/app.js":        {200, 200},
		"/console/web/tsconfig.json": {404, 404},
		"/console/api/me":            {200, 403},
	} {
		for i, site := range []string{"same-origin", "cross-site"} {
			r := m.HTTP(http.MethodGet, path, "", "Sec-Fetch-Site", site)
			if r.Status != wants[i] {
				t.Errorf("%s for a page that is %s: %d, want %d", path, site, r.Status, wants[i])
			}
			if policy := r.Header.Get("Content-Security-Policy"); r.Status == 200 && !strings.Contains(path, "/api/") &&
				(!strings.Contains(policy, "frame-ancestors 'none'") || !strings.Contains(policy, "script-src 'self';")) {
				t.Errorf("%s has the policy %q", path, policy)
			}
		}
	}
}
