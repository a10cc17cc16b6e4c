//go:build unix

package benchtest

import (
	"context"
	"net"
	"strconv"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/server/tool/freeport"
)

// Run runs a scenario and fails the test if the run cannot be completed.
func Run(t *testing.T, cfg load.Config, scenario load.Scenario) *load.Result {
	t.Helper()
	r, err := load.Run(context.Background(), cfg, scenario)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// Config returns the configuration for a short run against the given server.
func Config(address string) load.Config {
	cfg := load.DefaultConfig()
	cfg.Servers = []string{address}
	cfg.Sessions, cfg.Window, cfg.Warmup, cfg.Duration = 2, 4, 0, 0
	cfg.Keys = keyspace.Keyspace{Root: "/bench/fake", Count: 300, ValueBytes: 20}
	cfg.ReplyTimeout = time.Minute
	return cfg
}

// Nobody returns an address on which no server listens. Its port is reserved, so that no concurrent test gets it.
func Nobody(t *testing.T) string {
	t.Helper()
	ports, release, err := freeport.Reserve(1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	return "127.0.0.1:" + strconv.Itoa(ports[0])
}

// EachClient listens until the test ends. It passes each connection to the handler and closes it afterwards.
func EachClient(t *testing.T, handle func(c net.Conn)) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				handle(c)
			}()
		}
	}()
	return l
}
