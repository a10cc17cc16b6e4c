//go:build full

package servertest

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/client"
)

// TestProduction checks that the profile has the properties for which tests select it. It uses separate hosts if they are available.
func TestProduction(t *testing.T) {
	t.Parallel()
	e := New(t, Options{Profile: Production, Faults: true})
	m := e.Members[0]
	if e.SeparateHosts() == nil {
		m.LimitDisk(1 << 30)
	}
	e.StartAll()
	ctx := Context(t)

	_, err := e.Connect().Create(ctx, "/app", []byte("value"), client.Persistent)
	e.must(err)
	out, err := e.Run("cli", "get", "/app")
	if err != nil || strings.TrimSpace(out) != "value" {
		t.Errorf("troupe cli printed %q, %v", out, err)
	}
	for lacks, remove := range map[string]func(*client.Options){
		"TLS":     func(o *client.Options) { o.TLS = nil },
		"a login": func(o *client.Options) { o.SASL = nil },
	} {
		o := client.Options{Servers: e.Addresses()}
		e.ConfigureClient(&o)
		remove(&o)
		c, err := client.Connect(ctx, o)
		if err == nil {
			_, _, err = c.Get(ctx, "/app")
			c.Abandon()
		}
		if err == nil {
			t.Errorf("a client without %s has read a node", lacks)
		}
	}

	const wantLoops = 3 // on eight CPUs
	for range wantLoops {
		e.Connect() // a loop is reported once it has a connection
	}
	type actor struct {
		Actor, Loop string
		Loops       int
	}
	var report struct{ Actors []actor }
	e.must(json.Unmarshal([]byte(m.HTTP(http.MethodGet, "/commands/actors", "").Body), &report))
	if want := (actor{"connection", "connections", wantLoops}); !slices.Contains(report.Actors, want) {
		t.Errorf("the actors are %v, want one to be %v", report.Actors, want)
	}
}
