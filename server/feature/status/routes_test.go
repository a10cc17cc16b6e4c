package status

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

func TestBundleIsRefusedWhenBusy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &Collector{bundles: feature.NewSlots("bundles", 0)}
		c := new(feature.Env).NewCall(httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil))
		err := s.bundleRoute(c, adminport.None{})
		if feature.StatusOf(err) != http.StatusServiceUnavailable || !strings.Contains(err.Error(), "is busy") {
			t.Errorf("got %v", err)
		}
	})
}
