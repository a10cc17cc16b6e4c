package admin

import (
	"bytes"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/stages"
)

// TestRolesOfRoutes checks that once a user is configured, every route on both ports requires the appropriate role, except for the
// probes.
func TestRolesOfRoutes(t *testing.T) {
	env := idleEnvironment(t)
	digest, err := auth.NewDigest("", "")
	if err != nil {
		t.Fatal(err)
	}
	conf, warnings, err := config.Load("", nil, map[string]string{
		"dataDir": t.TempDir(), "admin.serverPort": "0",
		"admin.viewers": "digest:" + digest.ID("vera:pw"), "admin.operators": "digest:" + digest.ID("otto:pw"),
		"metricsProvider.className": "prometheus", "metricsProvider.httpPort": "0", "metricsProvider.httpHost": "127.0.0.1",
	})
	if err != nil || len(warnings) > 0 {
		t.Fatal(err, warnings)
	}
	env.Config = conf
	a, err := Start(env, stages.NewFeed())
	if err != nil {
		t.Fatal(err)
	}
	defer a.Close()
	metrics := a.ports[1].listener.Addr().String()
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

// remoteListener is a listener with a non-loopback address.
type remoteListener struct{ net.Listener }

func (remoteListener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(10, 0, 0, 1), Port: 8080} }

// TestOpenPortsAreNamed checks the startup warning about ports that unauthenticated clients can reach over the network.
func TestOpenPortsAreNamed(t *testing.T) {
	var log bytes.Buffer
	env := idleEnvironment(t)
	a := &Server{env: env, log: zerolog.New(&log)}
	a.warnOpen(&httpPort{listener: remoteListener{}}, "admin.serverAddress", a.anonymousAccess())
	for _, part := range []string{"10.0.0.1:8080", "sessions", "admin.auth=true", "admin.serverAddress=127.0.0.1"} {
		if !strings.Contains(log.String(), part) {
			t.Errorf("no %s in %s", part, &log)
		}
	}
	log.Reset()
	env.Config.AdminAccess.Required = true
	a.warnOpen(&httpPort{listener: remoteListener{}}, "admin.serverAddress", "x")
	if strings.Contains(log.String(), "can x") || !strings.Contains(log.String(), "unencrypted") {
		t.Errorf("of a port that asks for passwords without TLS: %s", &log)
	}
	log.Reset()
	a.warnOpen(&httpPort{listener: remoteListener{}, secure: &portTLS{force: true}}, "admin.serverAddress", "x")
	if log.Len() > 0 {
		t.Errorf("a closed port is called open: %s", &log)
	}
}
