package admin

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/troupekeeper/troupe/server/feature"
)

func TestExpensiveCommandsRefuseWhenBusy(t *testing.T) {
	env := idleEnvironment(t)
	env.Snapshot = func(c *feature.Call, _ bool) error {
		return c.Acquire(feature.NewSlots("backups", 0), feature.MaxTransferLag)
	}
	synctest.Test(t, func(t *testing.T) {
		commands := newHTTPCommands(env)
		commands.watchLists = feature.NewSlots("lists", 0)
		for _, name := range []string{"watches", "wchp", "snapshot"} {
			w := httptest.NewRecorder()
			r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil)
			r.SetPathValue("name", name)
			commands.command(w, r)
			if w.Code != http.StatusServiceUnavailable || !strings.Contains(w.Body.String(), "is busy") {
				t.Errorf("%s: %d %s", name, w.Code, w.Body)
			}
		}
	})
}
