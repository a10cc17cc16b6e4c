//go:build full

package backup

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/troupekeeper/troupe/server/tool/adminport"
)

func TestOutcomeComesOnlyFromTheRestoredEnsemble(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"ensemble": "a", "restored": false}`) // the test checks what the client receives
	}))
	defer server.Close()
	given := adminport.Options{Admin: server.URL, HTTP: server.Client()}
	for ensemble, accepted := range map[string]bool{"a": true, "b": false} {
		targets := outcomeTargets(given, []string{"zk2:2181"}, ensemble)
		targets[1].Options = given // the member's address leads to that server
		if _, err := queryOutcome(targets[1], "0x2ffff0002"); (err == nil) != accepted {
			t.Errorf("a restore of ensemble %s: %v", ensemble, err)
		}
	}
	if targets := outcomeTargets(given, []string{"zk2:2181"}, ""); len(targets) != 1 {
		t.Errorf("without an ensemble id, the targets are %v", targets)
	}
}
