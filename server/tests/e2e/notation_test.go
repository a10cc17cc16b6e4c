package e2e_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/servertest"
)

func TestParametersAcceptUnitsAndPrintedTimes(t *testing.T) {
	t.Parallel()
	m := servertest.Standalone(t, "admin.admins=ip:127.0.0.0/8")
	for path, invalid := range map[string]bool{
		"/actors?last_ms=7d": false, "/actors?last_ms=-1": true, "/safe-to-stop?wait=1ms": false, "/safe-to-stop?wait=7d": true,
		"/history?path=/&since_ms=2026-01-31+03:12:00+UTC": false, "/history?path=/&since_ms=2026-01-31+03:12:00": true,
	} {
		if r := m.HTTP("GET", path, ""); (r.Status == http.StatusBadRequest) != invalid {
			t.Errorf("%s: %d %s", path, r.Status, r.Body)
		}
	}
	for _, route := range []string{"/restore?", "/restore/subtree?path=/app&"} {
		for at, invalid := range map[string]bool{"2026-01-31T03:12:00%2B01:00": false, "2026-01-31T03:12:00": true} {
			if r := m.HTTP("POST", route+"dry_run=true&at_ms="+at, ""); strings.Contains(r.Body, "invalid at_ms") != invalid {
				t.Errorf("%s at %s: %d %s", route, at, r.Status, r.Body)
			}
		}
	}
}
