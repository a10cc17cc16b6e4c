//go:build full

package leave

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestOnlyAnUnfinishedJobBlocksTheRollback(t *testing.T) {
	for _, c := range []struct {
		get, delete int // the statuses of the responses
		condition   string
		blocks      bool
	}{
		{http.StatusNotFound, http.StatusNotFound, "", false},
		{http.StatusForbidden, http.StatusForbidden, "", false},
		{http.StatusOK, http.StatusOK, "", false},
		{http.StatusOK, http.StatusForbidden, "Failed", false},
		{http.StatusOK, http.StatusForbidden, "Complete", false},
		{http.StatusOK, http.StatusForbidden, "", true},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.WriteHeader(map[string]int{http.MethodGet: c.get, http.MethodDelete: c.delete}[r.Method])
			fmt.Fprintf(w, `{"status":{"conditions":[{"type":%q,"status":"True"}]}}`, c.condition)
		}))
		t.Cleanup(server.Close)
		api := &kubernetes{client: server.Client(), jobs: server.URL + "/"}
		if err := api.cancelJob(t.Context(), "zk-scale-down"); errors.Is(err, errJobActive) != c.blocks {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
