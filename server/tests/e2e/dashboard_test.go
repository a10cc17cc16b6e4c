package e2e_test

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestDashboard10465Fills checks that each panel of ZooKeeper's Grafana dashboard has data on an ensemble under load, and that the
// deliberately omitted metrics are absent.
func TestDashboard10465Fills(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	list, err := os.ReadFile("testdata/dashboard-10465")
	if err != nil {
		t.Fatal(err)
	}
	e := servertest.Start(t, servertest.Options{Voters: 3})
	for i, address := range e.Addresses() {
		work(t, address, "/app"+strconv.Itoa(i))
	}
	servertest.Await(t, "every panel has data", func() error {
		values := map[string]float64{} // the maximum over all members
		for _, m := range e.Members {
			scrape(t, m, values)
		}
		var missing []string
		for line := range strings.Lines(string(list)) {
			mark, name, _ := strings.Cut(strings.TrimSpace(line), " ")
			value, there := values[name]
			if wrong := there == (mark == "-") || mark == "+" && value <= 0; wrong && mark != "#" {
				missing = append(missing, mark+" "+name)
			}
		}
		if len(missing) > 0 {
			return fmt.Errorf("wrong metrics: %v", missing)
		}
		return nil
	})
}

// work sends one member every kind of request that the dashboard counts.
func work(t *testing.T, address, root string) {
	t.Helper()
	c, ctx := servertest.Connect(t, address), servertest.Context(t)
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
func scrape(t *testing.T, m *servertest.Member, into map[string]float64) {
	t.Helper()
	for line := range strings.Lines(m.HTTP("GET", "/metrics", "").Body) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		if name, _, _ = strings.Cut(name, "{"); name == "#" {
			continue
		}
		if at := strings.LastIndexByte(value, ' '); at >= 0 { // a label contains a space
			value = value[at+1:]
		}
		v, err := strconv.ParseFloat(value, 64)
		if err != nil {
			t.Fatalf("%s: %q: %v", m, line, err)
		}
		if old, there := into[name]; !there || v > old {
			into[name] = v
		}
	}
}
