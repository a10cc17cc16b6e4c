//go:build full && unix

package cli

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/bench/internal/bottleneck"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

// TestLatency writes to a follower and queries both it and the leader for the latency breakdown.
func TestLatency(t *testing.T) {
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3})
	own := e.Follower()
	admin := e.Leader().AdminAddress() + "," + own.AdminAddress()
	out, err := execute("latency", "-s", own.Address(), "--admin", admin, "-n", "100", "--keys", "100", "-q", "--json", "-")
	if err != nil {
		t.Fatal(err, out)
	}
	var r bottleneck.LatencyReport
	if err := json.Unmarshal([]byte(out), &r); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if len(r.Slowest) == 0 || len(r.Servers) != 2 || !r.Servers[0].Leader || r.Servers[1].Leader {
		t.Fatalf("want slow writes, and the leader before the follower: %s", out)
	}
	for _, w := range append(r.Slowest, r.Median) {
		if len(w.Servers) != 2 || w.Servers[0].Own || !w.Servers[1].Own {
			t.Fatalf("%+v: want the leader's stages and then those of the client's own server", w)
		}
		sum := w.RestUS
		for _, us := range w.Servers[1].PartsUS {
			sum += us
		}
		if sum < w.LatencyUS {
			t.Errorf("%+v: the parts and the rest are %d us, less than the latency", w, sum)
		}
	}
	for _, s := range r.Servers {
		if s.Writes < 100 || s.First.PerSecond <= 0 {
			t.Errorf("%+v: want 100 writes at least, and which loop would be full first", s)
		}
	}
}

func TestLatencyRejects(t *testing.T) {
	t.Chdir(t.TempDir()) // the command checks that it can write latency.html
	for arguments, want := range map[string]string{
		"--admin 127.0.0.1":                       "expected host:port",
		"--admin 127.0.0.1:8080,":                 "the list contains an empty address",
		"--admin 127.0.0.1:1 --html latency.html": "use --json for the full results",
		"-c 0": "sessions 0: must be 1",
	} {
		_, err := execute(append([]string{"latency"}, strings.Fields(arguments)...)...)
		var usage cmdline.UsageError
		if !errors.As(err, &usage) || !strings.Contains(err.Error(), want) {
			t.Errorf("latency %s: %v, want %q", arguments, err, want)
		}
	}
}
