//go:build full

package status

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestNamedServersMustBeOneEnsemble(t *testing.T) {
	t.Parallel()
	e, other := startHealthy(t, 3), startHealthy(t, 1)
	admin := e.Members[0].AdminAddress()
	leaderAgain := strings.Replace(e.Leader().Address(), "127.0.0.1", "localhost", 1)
	if r := cmdtest.Run(t, New(), "--admin", admin, "--server", e.ConnectString()+","+leaderAgain); r.Code != 0 {
		t.Errorf("one ensemble: %v", r)
	}
	r := cmdtest.Run(t, New(), "--admin", admin, "--server", e.ConnectString()+","+other.ConnectString())
	if r.Code != 1 || !strings.HasPrefix(r.Stdout, "degraded: the named servers are not one ensemble") ||
		!strings.Contains(r.Stdout, other.ConnectString()) {
		t.Errorf("two ensembles: %v", r)
	}
}

func TestEnsembleIDIsShown(t *testing.T) {
	t.Parallel()
	admin := startHealthy(t, 1).Members[0].AdminAddress()
	var report status.Report
	r := cmdtest.Run(t, New(), "--admin", admin, "--json")
	if err := json.Unmarshal([]byte(r.Stdout), &report); err != nil || len(report.EnsembleID) != 16 {
		t.Fatalf("%v: %s", err, r.Stdout)
	}
	if r := cmdtest.Run(t, New(), "--admin", admin); !strings.Contains(r.Stdout, "\nensemble id: "+report.EnsembleID+"\n") {
		t.Error(r.Stdout)
	}
}

func TestServerThatWaitsForBootstrap(t *testing.T) {
	t.Parallel()
	const text = "waiting for bootstrap: 1 of 3 servers have met"
	waits := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		errcode.NotJoined.SetHeader(w)
		http.Error(w, text, http.StatusServiceUnavailable)
	}))
	defer waits.Close()
	for _, more := range [][]string{nil, {"--json"}, {"1"}} {
		r := cmdtest.Run(t, New(), append([]string{"--admin", waits.URL}, more...)...)
		if r.Code != 2 || !strings.Contains(r.Stdout, text) || !strings.Contains(r.Stdout, "down") {
			t.Errorf("with %v: %v", more, r)
		}
	}
}

func TestUnreachableAddressIsNamed(t *testing.T) {
	t.Parallel()
	e := startHealthy(t, 3)
	closed := servertest.New(t, servertest.Options{}).Members[0].Address()
	for _, more := range [][]string{nil, {"--admin", e.Members[0].AdminAddress()}} {
		out := awaitStatus(t, 0, append(more, "--server", e.ConnectString()+","+closed)...)
		if !strings.Contains(out, "note: this command cannot connect to "+closed) || strings.Count(out, "cannot connect") != 1 {
			t.Errorf("with %v: %s", more, out)
		}
	}
	leader := e.Leader().Address()
	e.Follower().Stop()
	for _, servers := range []string{leader, e.ConnectString()} {
		if out := awaitStatus(t, 1, "--server", servers); strings.Contains(out, "this command cannot connect") {
			t.Errorf("a stopped member is reported twice: %s", out)
		}
	}
}
