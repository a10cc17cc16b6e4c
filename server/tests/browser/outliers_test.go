//go:build browser

package browser

import (
	"strings"
	"testing"
)

func TestWarningAboutALargeValue(t *testing.T) {
	s, c := writer(t)
	s.create(c, "/large", strings.Repeat("x", 800_000))
	for _, page := range []string{"/console/nodes?path=/large", "/"} {
		s.visit(page)
		s.see("The value of /large has 781 KiB (800000 bytes)")
	}
	s.click("Open the node")
	s.await(`new URLSearchParams(location.search).get("path") === "/large"`)
}
