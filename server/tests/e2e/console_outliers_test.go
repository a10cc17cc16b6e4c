package e2e_test

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/feature/status"
)

// TestWarningsAboutLargeNodes checks that the warnings reach every route, name only readable nodes, and end with their cause.
func TestWarningsAboutLargeNodes(t *testing.T) {
	t.Parallel()
	p, c := openWithRoles(t)
	createWithACL(t, c, "/closed", "", creatorOnly)
	createWithACL(t, c, "/closed/private", strings.Repeat("x", 900_000))
	createWithACL(t, c, "/list", "")
	children := []string{"/list/a", "/list/b", "/list/c"}
	for i := range children {
		children[i] += strings.Repeat("n", 400_000)
		createWithACL(t, c, children[i], "")
	}
	const value = "the value of /closed/private has 879 KiB (900000 bytes), close to"
	const list = "children of /list takes 1.1 MiB (1200103 bytes), so"
	for _, route := range []string{"/status", "/console/api/overview"} {
		if text := p.textAs("ann", route); !strings.Contains(text, value) || !strings.Contains(text, list) {
			t.Errorf("%s lacks a warning: %s", route, text)
		}
	}
	for _, route := range []string{"/status", "/status?member=self", "/console/api/overview", "/console/api/node?path=/closed", "/metrics"} {
		if text := p.textAs("olga", route); strings.Contains(text, "closed/private") {
			t.Errorf("%s names a hidden node: %s", route, text)
		}
	}
	for route, want := range map[string]string{
		"/status": "the value of a node that an ACL hides", "/console/api/node?path=/list": list,
		"/metrics": "troupe_large_value_max_bytes 900000\n",
	} {
		if text := p.textAs("olga", route); !strings.Contains(text, want) {
			t.Errorf("%s lacks %q: %s", route, want, text)
		}
	}
	for _, path := range append(children[:2], "/closed/private") {
		if err := c.Delete(t.Context(), path, -1); err != nil {
			t.Fatal(err)
		}
	}
	if text := p.textAs("ann", "/status"); strings.Contains(text, status.LargeValue) || strings.Contains(text, status.LongChildList) {
		t.Errorf("a warning remains: %s", text)
	}
}
