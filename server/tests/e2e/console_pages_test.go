package e2e_test

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/servertest"
)

// TestFilesAreAskedForOnce checks that files with the current content hash are cached, and that others are revalidated.
func TestFilesAreAskedForOnce(t *testing.T) {
	t.Parallel()
	m := servertest.Standalone(t)
	page := m.HTTP(http.MethodGet, "/", "").Body
	script := regexp.MustCompile(`src="(console/web/(@\w+)/app\.js)"`).FindStringSubmatch(page)
	if script == nil {
		t.Fatalf("no script in\n%s", page)
	}
	script[1] = "/" + script[1]
	for path, want := range map[string]string{
		"/": "no-cache", script[1]: "private, max-age=31536000, immutable", strings.Replace(script[1], script[2], "@0", 1): "no-cache",
		strings.Replace(script[1], "app.js", "none.js", 1): "",
	} {
		if header := m.HTTP(http.MethodGet, path, "", "Sec-Fetch-Site", "same-origin").Header; header.Get("Cache-Control") != want {
			t.Errorf("%s: Cache-Control is %q, want %q", path, header.Get("Cache-Control"), want)
		}
	}
}
