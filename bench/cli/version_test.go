//go:build full && unix

package cli

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestParseVersion(t *testing.T) {
	for response, want := range map[string]string{
		"Zookeeper version: 3.9.4-troupe-1.2.3-8733bd2, built on 2026-01-02 03:04 UTC\nMode: leader\n": "Troupe 1.2.3-8733bd2",
		"Zookeeper version: 3.8.4-9316c2a, built on 2024-02-12 22:16 UTC\n":                            "ZooKeeper 3.8.4-9316c2a",
		"Zookeeper version: 3.8.0-${mvngit.commit.id}, built on 2024-12-29 17:54 UTC\n":                "ZooKeeper 3.8.0",
		"ClickHouse Keeper version: v24.3.1-stable\n":                                                  "ClickHouse Keeper v24.3.1-stable",
		"srvr is not executed because it is not in the whitelist.\n":                                   "",
		"HTTP/1.1 400 Bad Request\r\n":                                                                 "",
	} {
		if got := parseVersion(response); got != want {
			t.Errorf("%q: got %q, want %q", response, got, want)
		}
	}
}

func TestEveryReportNamesTheServer(t *testing.T) {
	t.Parallel()
	address := servertest.Standalone(t).Address()
	for _, line := range []string{"mixed -n 20", "failover -d 50ms"} {
		servertest.RetrySlower(t, versionTimeout, func(time.Duration) error { // the query for the version has a fixed timeout
			stalls := servertest.NewStallMeter(t, versionTimeout/2)
			return stalls.Excuse(checkServerInReports(t, line, address))
		})
	}
}

func checkServerInReports(t *testing.T, line, address string) error {
	t.Helper()
	json, html := filepath.Join(t.TempDir(), "a.json"), filepath.Join(t.TempDir(), "a.html")
	out, err := execute(append(strings.Fields(line), "-s", address, "--keys", "10", "--json", json, "--html", html)...)
	if err != nil {
		t.Fatal(err, out)
	}
	if !strings.Contains(out, "sending load to "+address+"\n") || !strings.Contains(out, " at "+address+"\n") {
		return fmt.Errorf("%s: the address is missing before the run or in the report:\n%s", line, out)
	}
	reports := []string{out}
	for _, file := range []string{json, html} {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		reports = append(reports, string(text))
	}
	for _, report := range reports {
		if !strings.Contains(report, "Troupe "+server.Version) {
			return fmt.Errorf("%s: no version in\n%.1000s", line, report)
		}
	}
	return nil
}

func TestUnknownVersionIsLeftOut(t *testing.T) {
	f := &flags{}
	f.cfg.Servers = []string{benchtest.EachClient(t, func(net.Conn) {}).Addr().String()}
	if got := f.identifyServers(t.Context()); got != "" {
		t.Errorf("got %q from a server that closes the connection", got)
	}
	out, err := execute("read", "-s", benchtest.StartFake(t, nil).Address(), "--keys", "10", "-n", "20", "-q")
	if err != nil || strings.Contains(out, "server:") || strings.Contains(out, "srvr") || !strings.Contains(out, " 0 errors\n") {
		t.Errorf("got %v and\n%s", err, out)
	}
}
