package e2e_test

import (
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
)

// TestDashboard10465Fills checks that each panel of ZooKeeper's Grafana dashboard has data on an ensemble under load, and that the
// deliberately omitted metrics are absent.
func TestDashboard10465Fills(t *testing.T) {
	list, err := os.ReadFile("testdata/dashboard-10465")
	if err != nil {
		t.Fatal(err)
	}
	e := embed(t, server.EmbedOptions{Servers: 3})
	for i, address := range e.Addresses() {
		work(t, address, "/app"+strconv.Itoa(i))
	}
	var missing []string
	defer func() {
		if t.Failed() {
			t.Log(missing)
		}
	}()
	eventually(t, "every panel has data", func() bool {
		values := map[string]float64{} // the maximum over all members
		for i := range e.Addresses() {
			scrape(t, e.Server(i+1).AdminAddress(), values)
		}
		missing = nil
		for line := range strings.Lines(string(list)) {
			mark, name, _ := strings.Cut(strings.TrimSpace(line), " ")
			value, there := values[name]
			if wrong := there == (mark == "-") || mark == "+" && value <= 0; wrong && mark != "#" {
				missing = append(missing, mark+" "+name)
			}
		}
		return len(missing) == 0
	})
}

// work sends one member every kind of request that the dashboard counts.
func work(t *testing.T, address, root string) {
	t.Helper()
	c, ctx := connectTo(t, address), serveContext(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	_, err := c.Create(ctx, root, []byte("x"), client.Persistent)
	must(err)
	for i := range 20 {
		path := root + "/n" + strconv.Itoa(i)
		_, _ = c.ExistsW(ctx, path) // the node does not exist yet
		_, _, err = c.ChildrenW(ctx, root)
		must(err)
		_, err = c.Create(ctx, path, []byte("data"), client.Ephemeral)
		must(err)
		for range 2 {
			_, _, err = c.GetW(ctx, path)
			must(err)
			_, err = c.Set(ctx, path, []byte("more"), -1)
			must(err)
		}
		_, _, err = c.GetW(ctx, path)
		must(err)
		if i%2 == 0 {
			must(c.Delete(ctx, path, -1))
		}
	}
}

// scrape reads a member's Prometheus metrics and keeps the maximum value of each name.
func scrape(t *testing.T, address string, into map[string]float64) {
	t.Helper()
	answer, err := http.Get("http://" + address + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		if name, _, _ = strings.Cut(name, "{"); name == "#" {
			continue
		}
		if at := strings.LastIndexByte(value, ' '); at >= 0 { // a label contains a space
			value = value[at+1:]
		}
		v, err := strconv.ParseFloat(value, 64)
		if err != nil {
			t.Fatalf("%s: %q: %v", address, line, err)
		}
		if old, there := into[name]; !there || v > old {
			into[name] = v
		}
	}
}
