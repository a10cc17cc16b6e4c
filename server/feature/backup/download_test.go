package backup

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/troupekeeper/troupe/server/feature"
)

func TestDownloadIsRefusedWhenBusy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &Service{downloads: feature.NewSlots("downloads", 0)}
		c := new(feature.Env).NewCall(httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil))
		err := s.download(c, downloadRequest{})
		if feature.StatusOf(err) != http.StatusServiceUnavailable || !strings.Contains(err.Error(), "is busy") {
			t.Errorf("got %v", err)
		}
	})
}
