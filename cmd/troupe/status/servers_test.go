package status

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/status"
)

func TestNamedServersMustBeOneEnsemble(t *testing.T) {
	e, other := embed(t, 3), embed(t, 1)
	admin := e.Server(1).AdminAddress()
	leaderAgain := strings.Replace(e.Address(e.Leader()), "127.0.0.1", "localhost", 1)
	if code, out, _ := runStatus(t, "--admin", admin, "--server", e.ConnectString()+","+leaderAgain); code != 0 {
		t.Errorf("one ensemble: exit code %d, %s", code, out)
	}
	code, out, _ := runStatus(t, "--admin", admin, "--server", e.ConnectString()+","+other.Address(1))
	if code != 1 || !strings.HasPrefix(out, "degraded: the named servers are not one ensemble") || !strings.Contains(out, other.Address(1)) {
		t.Errorf("two ensembles: exit code %d, %s", code, out)
	}
}

func TestEnsembleIDIsShown(t *testing.T) {
	admin := embed(t, 1).Server(1).AdminAddress()
	var r status.Report
	_, out, _ := runStatus(t, "--admin", admin, "--json")
	if err := json.Unmarshal([]byte(out), &r); err != nil || len(r.EnsembleID) != 16 {
		t.Fatalf("%v: %s", err, out)
	}
	if _, out, _ := runStatus(t, "--admin", admin); !strings.Contains(out, "\nensemble id: "+r.EnsembleID+"\n") {
		t.Error(out)
	}
}

func TestServerThatWaitsForBootstrap(t *testing.T) {
	const text = "waiting for bootstrap: 1 of 3 servers have met"
	waits := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, text, http.StatusServiceUnavailable)
	}))
	defer waits.Close()
	for _, more := range [][]string{nil, {"--json"}, {"1"}} {
		code, out, _ := runStatus(t, append([]string{"--admin", waits.URL}, more...)...)
		if code != 2 || !strings.Contains(out, text) || !strings.Contains(out, "down") {
			t.Errorf("with %v: exit code %d, %s", more, code, out)
		}
	}
}
