package console_test

import (
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server"
)

// TestFilesAreAskedForOnce checks that files with the current content hash are cached, and that others are revalidated.
func TestFilesAreAskedForOnce(t *testing.T) {
	e, err := server.Embed(t.Context(), server.EmbedOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer e.Stop()
	answer, err := http.Get("http://" + e.Server(1).AdminAddress() + "/")
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	page, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	script := regexp.MustCompile(`src="(/console/web/(@\w+)/app\.js)"`).FindStringSubmatch(string(page))
	if script == nil {
		t.Fatalf("no script in\n%s", page)
	}
	for path, want := range map[string]string{
		"/": "no-cache", script[1]: "private, max-age=31536000, immutable", strings.Replace(script[1], script[2], "@0", 1): "no-cache",
		strings.Replace(script[1], "app.js", "none.js", 1): "",
	} {
		if _, header := ask(t, e, http.MethodGet, path, "same-origin"); header.Get("Cache-Control") != want {
			t.Errorf("%s: Cache-Control is %q, want %q", path, header.Get("Cache-Control"), want)
		}
	}
}
