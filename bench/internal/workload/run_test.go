//go:build full && unix

package workload

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	bench "github.com/troupekeeper/troupe/bench/client"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestMain(m *testing.M) { servertest.Main(m) }

// serverConfig starts a server and returns the configuration for workloads on it.
func serverConfig(t *testing.T, keys ...string) load.Config {
	t.Helper()
	cfg := load.DefaultConfig()
	cfg.Servers, cfg.Keys.Root, cfg.ReplyTimeout = []string{servertest.Standalone(t, keys...).Address()}, "/bench/deep", servertest.Timeout
	return cfg
}

func connect(t *testing.T, cfg load.Config) *bench.Client {
	t.Helper()
	c, err := bench.Dial(cfg.Servers[0], time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func children(t *testing.T, c *bench.Client, path string) []string {
	t.Helper()
	_, reply, err := c.Call(wire.OpChildren, time.Minute, func(b []byte) []byte { return append(wire.AppendString(b, path), 0) })
	names, parseErr := wire.ParseNames(reply)
	if err != nil || parseErr != nil {
		t.Fatal(path, err, parseErr)
	}
	return names
}

func requireClean(t *testing.T, cfg load.Config) {
	t.Helper()
	if got := children(t, connect(t, cfg), "/"); !slices.Equal(got, []string{"zookeeper"}) {
		t.Errorf("nodes after the run: %v", got)
	}
}

func counts(report *Report) map[string]int64 {
	all := map[string]int64{}
	for _, r := range report.Results {
		for _, l := range r.Latency {
			all[l.Op] += l.Count
		}
	}
	return all
}

// startProxy forwards connections and passes each frame from the server, except the handshake, through change. A nil result drops it.
func startProxy(t *testing.T, cfg load.Config, change func(xid int32, body []byte) []byte) load.Config {
	t.Helper()
	reply := func(f servertest.Frame) []byte {
		if f.Handshake {
			return f.Body
		}
		return change(int32(be.Uint32(f.Body)), f.Body)
	}
	p := servertest.NewFrameProxy(t, cfg.Servers[0], func(*servertest.ProxyConn) servertest.Hooks { return servertest.Hooks{Reply: reply} })
	cfg.Servers = []string{p.Address()}
	return cfg
}

func loadScaled(t *testing.T, name string, scale float64) *Workload {
	t.Helper()
	w, err := Load(name)
	if err == nil {
		w, err = w.Scaled(scale)
	}
	if err != nil {
		t.Fatal(err)
	}
	return w
}

func TestBundledWorkloads(t *testing.T) {
	t.Parallel()
	cfg := serverConfig(t, noDiskWaits)
	cfg.Servers = append(cfg.Servers, cfg.Servers[0])
	want := map[string]map[string]int64{
		"registry-start": {"list": 40}, "registry-rollout": {"create": 1, "event": 10, "list": 10},
		"reconnect": {"reconnect": 10, "connect": 10, "set-watches": 10}, "large-state": {"set": 1, "event": 2, "get": 2},
		"multi": {"multi": 8}, "wide-list": {"create": 1, "list": 1}, "sessions-end": {"close": 10}, "cache-load": {"get": 600},
		"recursive-watch": {"set": 5, "event": 50}, "sessions-expire": {"sync": 10, "expire": 10},
	}
	for _, name := range Names() {
		wantError(t, name, loadScaled(t, name, 1).validateThresholds(), "")
		w := loadScaled(t, name, 0.02)
		var report *Report
		run := func() (err error) {
			report, err = Run(t.Context(), cfg, w)
			return err
		}
		if name == "sessions-expire" {
			servertest.RetrySlower(t, time.Second, func(timeout time.Duration) error {
				w.groups[0].timeout = timeout
				stalls := servertest.NewStallMeter(t, timeout/4)
				return stalls.Excuse(run())
			})
		} else if err := run(); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if w.Name != name {
			t.Errorf("%s is named %s", name, w.Name)
		}
		if got := counts(report); len(got) == 0 || want[name] != nil && !maps.Equal(got, want[name]) {
			t.Errorf("%s: got %v, want %v", name, got, want[name])
		}
	}
	requireClean(t, cfg)
}

const allOperations = `
tree:
  a: {children: [2, 3], size: {min: 0, max: 40}, acl: 3, name-length: 20}
  b:
clients: {mixed: {count: 6}, recursive: {count: 2}, persistent: {count: 2}}
phases:
  - name: all
    run:
      - clients: mixed
        repeat: 300
        window: 4
        connect: true
        ramp-up: 5ms
        mix:
          - {op: get, tree: a, watch: true, on-event: again, weight: 5}
          - {op: exists, tree: b, watch: true, on-event: [{op: get, tree: b}, sync]}
          - {op: list, tree: a, watch: true, on-event: again, pick: zipf, weight: 5}
          - {op: set, tree: a, weight: 5}
          - {op: set, tree: b}
          - {op: create, tree: a, mode: ephemeral-sequential, weight: 2}
          - {op: create, tree: b, mode: ephemeral}
          - {op: delete, tree: a, weight: 2}
          - {op: multi, ops: [{op: create, tree: b}, {op: set, tree: a, count: 2}, {op: delete, tree: b}]}
          - {op: get-acl, tree: a}
          - {op: set-acl, tree: a}
          - reconnect
          - close
      - clients: recursive
        repeat: 5
        lockstep: true
        steps: [{op: add-watch, tree: a, mode: recursive, on-event: {op: list, tree: a}}, reconnect]
      - clients: persistent
        repeat: 5
        rate: 1000
        steps: [{op: add-watch, tree: b, on-event: {op: get, tree: b}}, reconnect]
`

// Concurrent writers, watchers, reconnects and session ends must never look like a server's mistake.
func TestAllOperationsConcurrently(t *testing.T) {
	t.Parallel()
	cfg := serverConfig(t)
	report, err := Run(t.Context(), cfg, mustParse(t, allOperations))
	if got := counts(report); err != nil || len(got) != int(kindCount)-1 { // all but expire
		t.Errorf("got %v, %v", got, err)
	}
	requireClean(t, cfg)
}

func TestListsLargerThanTheReadBuffer(t *testing.T) {
	t.Parallel()
	text := strings.NewReplacer("children: 10", "children: 300, name-length: 2000", "{op: get}", "{op: list, count: 3}\n        window: 3")
	report, err := Run(t.Context(), serverConfig(t), mustParse(t, text.Replace(minimal)))
	if err != nil || counts(report)["list"] != 6 {
		t.Errorf("got %v, %v", counts(report), err)
	}
}

func TestServerMistakesFailTheRun(t *testing.T) {
	t.Parallel()
	direct := serverConfig(t, noDiskWaits)
	const data = wire.ReplyHeaderBytes + 4
	// Each attempt has its own Once, so that exactly one of its replies is wrong.
	large := func(change func(body []byte)) func(*sync.Once, int32, []byte) []byte {
		return func(once *sync.Once, _ int32, body []byte) []byte {
			if len(body) > 100_000 {
				once.Do(func() { change(body) })
			}
			return body
		}
	}
	dropEvents := func(_ *sync.Once, xid int32, body []byte) []byte {
		if xid == wire.XidWatch {
			return nil
		}
		return body
	}
	for i, c := range []struct {
		name, want string
		scale      float64
		change     func(*sync.Once, int32, []byte) []byte
	}{
		{"large-state", "does not match any write", 0.01, large(func(b []byte) { b[150_000]++ })},
		{"large-state", "has version 7", 0.01, large(func(b []byte) { b[len(b)-wire.StatBytes+statVersion+3] = 7 })},
		{"wide-list", "each of its 6000 initial children once", 0.2, large(func(b []byte) { copy(b[data+200:data+220], b[data+220:]) })},
		{"reconnect", "waiting for watch events: 5 missing", 0.01, dropEvents},
		{"recursive-watch", "waiting for watch events: 15 missing", 0.01, dropEvents},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			servertest.RetrySlower(t, 500*time.Millisecond, func(d time.Duration) error {
				var once sync.Once
				cfg := startProxy(t, direct, func(xid int32, body []byte) []byte { return c.change(&once, xid, body) })
				cfg.ReplyTimeout = d
				w := loadScaled(t, c.name, c.scale)
				w.continueOnError = i%2 == 0 // excuses none of these
				stalls := servertest.NewStallMeter(t, d/4)
				_, err := Run(t.Context(), cfg, w)
				if err == nil {
					t.Fatalf("the run succeeded, want %s", c.want)
				}
				if !strings.Contains(err.Error(), c.want) {
					return stalls.Excuse(fmt.Errorf("want %s, got %w", c.want, err))
				}
				return nil
			})
		})
	}
}

func TestInterruptionRemovesOnlyTheRunsNodes(t *testing.T) {
	t.Parallel()
	cfg := serverConfig(t)
	other := connect(t, cfg)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var subtree string
	cfg.Progress = func(p load.Progress) {
		if p.Phase == "p" && subtree == "" {
			subtree = cfg.Keys.Root + "/" + children(t, other, cfg.Keys.Root)[0] + "/a"
			if err := other.Mkdir(subtree+"/foreign", time.Minute); err != nil {
				t.Error(err)
			}
			cancel()
		}
	}
	text := strings.NewReplacer("name: p", "name: p\n    duration: 1h", "{op: get}", "create").Replace(minimal)
	report, err := Run(ctx, cfg, mustParse(t, text))
	if !errors.Is(err, context.Canceled) || len(report.Results) != 1 || !report.Results[0].Interrupted || len(report.Warnings) != 1 {
		t.Fatalf("got %+v, %v", report, err)
	}
	if got := children(t, other, subtree); !slices.Equal(got, []string{"foreign"}) {
		t.Errorf("remaining nodes: %v", got)
	}
}

func TestAConnectionLimitIsNamed(t *testing.T) {
	t.Parallel()
	_, err := Run(t.Context(), serverConfig(t, "maxClientCnxns=10"), loadScaled(t, "registry-start", 0.01))
	if err == nil || !strings.Contains(err.Error(), "maxClientCnxns=0") || strings.Contains(err.Error(), "reopened") {
		t.Errorf("got %v", err)
	}
}

func TestRampSchedule(t *testing.T) {
	for _, rates := range [][2]float64{{0, 200}, {200, 0}, {100, 100}, {50, 150}} {
		a := &activity{activitySpec: &activitySpec{rateFrom: rates[0], rateTo: rates[1]}, duration: 10 * time.Second}
		for ; a.nextDue() < a.duration; a.issued++ {
			if got := a.dueBy(a.nextDue().Seconds()); math.Abs(got-float64(a.issued)) > 0.01 {
				t.Fatalf("%v: operation %d is due when %v operations are", rates, a.issued, got)
			}
		}
		if a.issued != 1000 {
			t.Errorf("%v: %d operations, want 1000", rates, a.issued)
		}
	}
}

func TestAllocationsOfCheckingAList(t *testing.T) {
	r := newRunner(load.DefaultConfig(), loadScaled(t, "registry-start", 1))
	providers := r.trees[0]
	record := be.AppendUint32(nil, uint32(len(providers.leaves)))
	for _, n := range providers.leaves {
		record = wire.AppendString(record, n.path[len(providers.top)+1:])
	}
	var l listing
	allocations := testing.AllocsPerRun(3, func() {
		l = listing{}
		r.readNames(&l, providers.parents[0], record)
	})
	if allocations > 0 || l.initial != 1000 || l.err != nil {
		t.Errorf("%v allocations for %+v", allocations, l)
	}
}
