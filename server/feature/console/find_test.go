package console

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/feature"
)

func TestSearchRefusesALongPattern(t *testing.T) {
	w := httptest.NewRecorder()
	r := httptest.NewRequest(http.MethodGet, "/console/api/find?name=*"+strings.Repeat("a", maxPatternBytes), http.NoBody)
	(&Service{env: &feature.Env{}}).find(w, r, nil)
	if body := w.Body.String(); w.Code != http.StatusBadRequest || !strings.Contains(body, "the pattern has 129 bytes") {
		t.Errorf("status %d: %s", w.Code, body)
	}
}
