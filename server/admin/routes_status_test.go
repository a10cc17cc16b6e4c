package admin_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/admin"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestRolesOfRoutes checks that once a user is configured, every route on both ports requires the appropriate role, except for the
// probes. The server has no quorum.
func TestRolesOfRoutes(t *testing.T) {
	ports := servertest.FreePorts(t, 4)
	digest, err := auth.NewDigest("", "")
	if err != nil {
		t.Fatal(err)
	}
	conf, _, err := config.Load("", nil, map[string]string{
		"dataDir": "data", "admin.serverPort": "0", "clientPortAddress": "127.0.0.1", "clientPort": "0", "stages": "feed", "myid": "1",
		"server.1": fmt.Sprintf("127.0.0.1:%d:%d", ports[0], ports[1]), "server.2": fmt.Sprintf("127.0.0.1:%d:%d", ports[2], ports[3]),
		"initLimit": "5", "syncLimit": "2", "DigestAuthenticationProvider.superDigest": admin.SuperDigest,
		"admin.viewers": "digest:" + digest.ID("vera:pw"), "admin.operators": "digest:" + digest.ID("otto:pw"),
		"metricsProvider.className": "prometheus", "metricsProvider.httpPort": "0", "metricsProvider.httpHost": "127.0.0.1",
	})
	if err != nil {
		t.Fatal(err)
	}
	conf.Session.ReadOnlyMode = false
	s, err := server.New(server.Options{Config: conf, FS: disk.NewMemFS()})
	if err == nil {
		err = s.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer s.Stop()
	a := adminOf(s)
	metrics := a.MetricsAddress()
	for _, c := range []struct {
		method, url                     string
		nobody, viewer, operator, super int
	}{
		{"GET", a.Address() + "/healthz", 503, 503, 503, 503},
		{"GET", a.Address() + "/livez", 200, 200, 200, 200},
		{"GET", a.Address() + "/readyz", 503, 503, 503, 503},
		{"GET", a.Address() + "/safe-to-stop", 503, 503, 503, 503},
		{"GET", a.Address() + "/safe-to-stop?id=2", 400, 400, 400, 400},
		{"GET", a.Address() + "/restart", 401, 200, 200, 200},
		{"POST", a.Address() + "/restart", 401, 403, 409, 409},
		{"POST", a.Address() + "/move-leader", 401, 403, 409, 409},
		{"GET", a.Address() + "/commands/ruok", 200, 200, 200, 200},
		{"GET", a.Address() + "/commands", 401, 200, 200, 200},
		{"GET", a.Address() + "/commands/", 401, 200, 200, 200},
		{"GET", a.Address() + "/commands/srvr", 401, 200, 200, 200},
		{"GET", a.Address() + "/commands/nosuch", 401, 200, 200, 200},
		{"GET", a.Address() + "/metrics", 401, 200, 200, 200},
		{"GET", a.Address() + "/status", 401, 200, 200, 200},
		{"GET", a.Address() + "/status?member=self", 401, 200, 200, 200},
		{"GET", a.Address() + "/status?member=x", 401, 400, 400, 400},
		{"GET", metrics + "/metrics", 401, 200, 200, 200},
		{"GET", a.Address() + "/", 401, 200, 200, 200},
		{"GET", a.Address() + "/commands/stat_reset", 401, 403, 200, 200},
		{"GET", a.Address() + "/commands/stmk?traceMask=1", 401, 403, 200, 200},
		{"POST", a.Address() + "/commands/move_leader", 401, 403, 200, 200},
		{"GET", a.Address() + "/commands/snapshot", 401, 403, 403, 503}, // there is no leader
		{"GET", a.Address() + "/backup", 401, 403, 403, 503},
		{"POST", a.Address() + "/commands/restore", 401, 403, 403, 415},
		{"POST", a.Address() + "/restore", 401, 403, 403, 503},
		{"POST", a.Address() + "/restore?dry-run=true", 401, 403, 403, 400}, // a misspelled parameter must not start a restore
		{"GET", a.Address() + "/feed?after=x", 401, 403, 403, 400},
	} {
		for user, want := range map[string]int{"": c.nobody, "vera:pw": c.viewer, "otto:pw": c.operator, "super:secret": c.super} {
			r, err := http.NewRequest(c.method, "http://"+c.url, nil)
			if err != nil {
				t.Fatal(err)
			}
			if name, password, ok := strings.Cut(user, ":"); ok {
				r.SetBasicAuth(name, password)
			}
			answer, err := http.DefaultClient.Do(r)
			if err != nil {
				t.Fatal(err)
			}
			text, _ := io.ReadAll(answer.Body)
			_ = answer.Body.Close()
			if answer.StatusCode != want {
				t.Errorf("%s %s as %q: %d, want %d: %s", c.method, c.url, user, answer.StatusCode, want, text)
			}
		}
	}
}
