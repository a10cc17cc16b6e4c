package server

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestMainArguments(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("TROUPE_CHECK_START", "1") // Main validates the arguments and starts no server
	for line, want := range map[string]int{
		"": 0, "-set tickTime=100": 0, "version": 0, "zkServer.sh start-foreground": 0,
		"serve --client-port 0 --data-dir data --pprof 127.0.0.1:0": 0,
		"serve --client-port x": 2, "serve --unknown": 2, "serve a.cfg b.cfg": 2, "serve --set stages=unknown": 2, "cli ls /": 2,
	} {
		if got := Main(strings.Fields(line)); got != want {
			t.Errorf("%q: exit code %d, want %d", line, got, want)
		}
	}
}

func TestOtherSubcommandsNameCmdMain(t *testing.T) {
	for arg, want := range map[string]bool{"status": true, "missing.cfg": false, "": false} {
		if err := withCommandHint(errors.New("cause"), arg); strings.Contains(err.Error(), "cmd.Main") != want {
			t.Errorf("%q: %v", arg, err)
		}
	}
}

func TestProfiles(t *testing.T) {
	for path, want := range map[string]string{"": "heap", "goroutine?debug=1": "goroutine profile", "unknown": "not found"} {
		w := httptest.NewRecorder()
		profiles().ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/debug/pprof/"+path, nil))
		if !strings.Contains(w.Body.String(), want) {
			t.Errorf("%s: the response lacks %q: %s", path, want, w.Body)
		}
	}
}

func TestMainRefusesEmptyValues(t *testing.T) {
	for _, args := range [][]string{{"serve", "--help-config", "--data-dir="}, {"serve", "--help-config", ""}, {"--help-config", ""}} {
		if got := Main(args); got != exitWrong {
			t.Errorf("%q: exit code %d, want %d", args, got, exitWrong)
		}
	}
}
