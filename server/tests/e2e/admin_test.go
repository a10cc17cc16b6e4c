package e2e_test

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestFourLetterWordsOverTCP: a word is answered and the connection closed, whatever follows the word.
func TestFourLetterWordsOverTCP(t *testing.T) {
	t.Parallel()
	s := servertest.Standalone(t)
	for text, want := range map[string]string{
		"ruok": "imok", "ruok\n": "imok", "isro": "rw",
		"stmk\x00\x00\x00\x00\x00\x00\x00\x07": "7",
		"wchs":                                 "0 connections watching 0 paths\nTotal watches:0\n",
		"wchc":                                 "\n",
	} {
		if got := s.Word(text); got != want {
			t.Errorf("%q answered %q, want %q", text, got, want)
		}
	}
	for _, word := range strings.Fields("conf cons crst dirs dump envi gtmk hash isro mntr ruok srst srvr stat stmk wchc wchp wchs") {
		if got := s.Word(word + "\x00\x00\x00\x00\x00\x00\x00\x00"); got == "" {
			t.Errorf("%s answered nothing", word)
		}
	}
	if got := s.Word("abcd"); got != "" {
		t.Errorf("an unknown word answered %q", got)
	}
}

// TestAdminServer walks over everything that the admin port serves.
func TestAdminServer(t *testing.T) {
	t.Parallel()
	s := servertest.Standalone(t, "admin.commandURL=/ops/zk")
	for _, c := range []struct {
		method, path string
		status       int
		kind, part   string
	}{
		{"GET", "/ops/zk", 200, "text/html", `<a href="/ops/zk/server_stats">server_stats</a>`},
		{"GET", "/ops/zk/", 200, "text/html", "srvr"},
		{"GET", "/ops/zk/stat", 200, "application/json", `"command": "stats"`},
		{"HEAD", "/ops/zk/stat", 200, "application/json", ""},
		{"GET", "/ops/zk/nosuch", 200, "application/json", `"error": "Unknown command: nosuch"`},
		{"GET", "/ops/zk/%3Cb%3E", 200, "application/json", `Unknown command: \u003cb\u003e`},
		{"GET", "/ops/zk/stmk?traceMask=9", 200, "application/json", `"tracemask": 9`},
		{"GET", "/ops/zk/lead", 200, "application/json", `"error": "server is not initialized"`},
		{"POST", "/ops/zk/stat", 405, "text/plain", ""},
		{"GET", "/ops/zk/restore", 401, "application/json", `"command": "restore"`},
		{"POST", "/ops/zk/restore", 401, "application/json", `"error": "Auth info is missing for the command`},
		{"GET", "/ops/zk/snapshot?streaming=true", 401, "application/json", `"command": "snapshot"`},
		{"TRACE", "/ops/zk/stat", 403, "text/plain", ""},
		{"DELETE", "/ops/zk", 405, "text/plain", ""},
		{"GET", "/commands/stat", 404, "text/plain", ""},
		{"GET", "/healthz", 200, "text/plain", "ok\n"},
		{"POST", "/healthz", 405, "text/plain", ""},
		{"GET", "/metrics", 200, "text/plain", "\ntroupe_serving 1\n"},
		{"POST", "/metrics", 405, "text/plain", ""},
	} {
		r := s.HTTP(c.method, c.path, "")
		status, kind, body := r.Status, r.Header.Get("Content-Type"), r.Body
		if status != c.status || !strings.HasPrefix(kind, c.kind) || !strings.Contains(body, c.part) {
			t.Errorf("%s %s: %d %s %q, want %d %s with %q", c.method, c.path, status, kind, body, c.status, c.kind, c.part)
		}
	}
}

// TestMetricsPort: the metrics provider of zoo.cfg has a port of its own; the names follow Prometheus' rules.
func TestMetricsPort(t *testing.T) {
	t.Parallel()
	port := strconv.Itoa(servertest.FreePorts(t, 1)[0])
	s := servertest.Standalone(t, "metricsProvider.className=prometheus", "metricsProvider.httpHost=127.0.0.1",
		"metricsProvider.httpPort="+port, "admin.enableServer=false")
	if address := s.Server().AdminAddress(); address != "" {
		t.Errorf("the admin server is off and listens on %s", address)
	}
	s.Word("ruok")
	response, err := http.Get("http://127.0.0.1:" + port + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	body := string(text)
	for _, part := range []string{
		"# HELP troupe_znodes ", "# TYPE troupe_fsync_seconds summary", "troupe_watches_fired_count{event=\"created\"} 0",
		"troupe_build_info{", "troupe_disk_free_bytes ", "troupe_watches 0", "go_goroutines ",
		"\nunrecoverable_error_count 0\n", "\nunrecoverable_error_count_total 0\n", "\njvm_memory_used_bytes{",
		"\nznode_count 5\n", "\nfsynctime{quantile=\"0.5\"} ", "\nfsynctime_sum ", "\nreadlatency{quantile=\"0.9\"} ",
		"# TYPE connection_request_count counter", "\navg_latency ",
	} {
		if !strings.Contains(body, part) {
			t.Errorf("%q is missing", part)
		}
	}
	var ours strings.Builder // the collectors of the library have exceptions of their own
	for line := range strings.Lines(body) {
		if strings.Contains(line, "troupe_") {
			ours.WriteString(line)
		}
	}
	problems, err := promlint.New(strings.NewReader(ours.String())).Lint()
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range problems {
		t.Errorf("%s: %s", p.Metric, p.Text)
	}
}

// TestAdminPortInUse: the error names the key and the port, and nothing stays open.
func TestAdminPortInUse(t *testing.T) {
	t.Parallel()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	_, port, _ := net.SplitHostPort(taken.Addr().String())
	for key, settings := range map[string][]string{
		"admin.serverPort": {"admin.enableServer=true"},
		"metricsProvider.httpPort": {
			"metricsProvider.httpHost=127.0.0.1", "metricsProvider.className=prometheus",
		},
	} {
		s := servertest.New(t, servertest.Options{Keys: servertest.Keys(append(settings, key+"="+port)...)}).Members[0]
		err := s.TryStart()
		if err == nil || !strings.Contains(err.Error(), key) || !strings.Contains(err.Error(), port) {
			t.Errorf("error is %v, want one with %s and %s", err, key, port)
		}
		if _, err := net.Dial("tcp", s.Address()); err == nil {
			t.Error("the client port stayed open")
		} else if op := (*net.OpError)(nil); !errors.As(err, &op) {
			t.Error(err)
		}
	}
}

// TestLastSnapshotSurvivesARestart: backup scripts look for the newest snapshot, whichever process wrote it.
func TestLastSnapshotSurvivesARestart(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	s := servertest.Standalone(t, "snapCount=20")
	last := func() string { return s.HTTP("GET", "/commands/last_snapshot", "").Body }
	c := s.Connect()
	for i := range 60 {
		if _, err := c.Create(servertest.Context(t), "/n"+strconv.Itoa(i), nil, client.Persistent); err != nil {
			t.Fatal(err)
		}
	}
	servertest.Eventually(t, "a snapshot", func() bool { return !strings.Contains(last(), `"zxid": "0"`) })
	s.Stop()
	files, err := snapshot.List(s.FS, s.DataDir()+"/troupe/snapshots")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	s.Restart()
	if got, want := last(), fmt.Sprintf(`"zxid": "%x"`, files[0].Zxid); !strings.Contains(got, want) {
		t.Errorf("after a restart: %s, want %s", got, want)
	}
}
