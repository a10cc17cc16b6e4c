package restore

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/backup"
	"github.com/troupekeeper/troupe/server/members"
)

// TestExpensiveRoutesRefuseWhenBusy also checks that history reads and restores of subtrees do not delay each other.
func TestExpensiveRoutesRefuseWhenBusy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := &feature.Env{Config: config.Default(), Members: members.New(members.Options{}), View: func() *actors.View { return nil }}
		s := New(env, backup.New(env, nil), nil, nil)
		for _, readsBusy := range []bool{true, false} {
			s.backups.HistorySlots = feature.NewSlots("reads", 0)
			s.putBacks = feature.NewSlots("writes", 1)
			if !readsBusy {
				s.backups.HistorySlots, s.putBacks = s.putBacks, s.backups.HistorySlots
			}
			for _, route := range s.Start().Routes {
				if strings.HasSuffix(route.Pattern, " /restore") {
					continue
				}
				w := httptest.NewRecorder()
				route.Handler(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/?path=/a&zxid=0x1&at_zxid=0x1", nil))
				busy := w.Code == http.StatusServiceUnavailable && strings.Contains(w.Body.String(), "is busy")
				if want := strings.Contains(route.Pattern, "/history") == readsBusy; busy != want {
					t.Errorf("%s: %d %s; want busy to be %v", route.Pattern, w.Code, w.Body, want)
				}
			}
		}
	})
}
