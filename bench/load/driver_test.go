//go:build unix

package load_test

import (
	"context"
	"encoding/binary"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/baseline"
	"github.com/troupekeeper/troupe/bench/internal/benchtest"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestMain(m *testing.M) { servertest.Main(m) }

// configFor declares that the server is in the test's process, so that a run does not scan all processes and sockets of the machine.
func configFor(f *benchtest.Fake) load.Config {
	cfg := f.Config()
	cfg.ServerInside = true
	return cfg
}

// runAWhile runs until something was measured, however slow the machine is.
func runAWhile(t *testing.T, cfg load.Config, scenario load.Scenario) *load.Result {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	cfg.Warmup, cfg.Duration = 0, time.Hour
	cfg.Progress = func(p load.Progress) {
		if p.Scenario == scenario.Name && p.Phase == "measuring" && p.Answers > 0 { // not while keys are prepared
			cancel()
		}
	}
	r, err := load.Run(ctx, cfg, scenario)
	if err != nil {
		t.Fatal(err)
	}
	if err := r.Err(); err != nil || !r.Interrupted || r.Answers == 0 || r.PerSecond <= 0 {
		t.Errorf("%d answers, %v per second, %v %+v", r.Answers, r.PerSecond, err, r.Messages)
	}
	return r
}

// runUntilTimeout reads from a server that does not reply. The short timeout also applies to the handshake, so a stall can cause a retry.
func runUntilTimeout(t *testing.T, cfg load.Config) (r *load.Result) {
	t.Helper()
	servertest.RetrySlower(t, 300*time.Millisecond, func(d time.Duration) (err error) {
		cfg.ReplyTimeout, cfg.SessionTimeout = d, d+d/3
		stalls := servertest.NewStallMeter(t, d/4)
		r, err = load.Run(t.Context(), cfg, scenario.Read())
		return stalls.Excuse(err)
	})
	return r
}

func TestFillCreatesEveryKeyOnce(t *testing.T) {
	t.Parallel()
	f := benchtest.StartFake(t, nil)
	for _, threads := range []int{1, 2} {
		cfg := configFor(f)
		cfg.Threads = threads
		cfg.Keys.Root += "/" + strings.Repeat("x", threads)
		r := benchtest.Run(t, cfg, scenario.Fill())
		if err := r.Err(); err != nil {
			t.Error(err, r.Messages)
		}
		if r.Answers != 300 || len(r.Latency) != 1 || r.Latency[0].Op != "create" {
			t.Errorf("%d answers, latencies %+v", r.Answers, r.Latency)
		}
		if got := f.Paths(cfg.Keys.Root + "/0000/"); got != 300 {
			t.Errorf("%d threads: %d keys exist, want 300", threads, got)
		}
	}
}

func TestFillTwiceIsRefused(t *testing.T) {
	t.Parallel()
	f := benchtest.StartFake(t, nil)
	benchtest.Run(t, configFor(f), scenario.Fill())
	r := benchtest.Run(t, configFor(f), scenario.Fill())
	if r.Refused != 300 || r.Err() == nil {
		t.Errorf("%d refused, want 300; %v", r.Refused, r.Err())
	}
	if len(r.Messages) != 1 || !strings.Contains(r.Messages[0].Text, "NodeExists") || r.Messages[0].Count != 300 {
		t.Errorf("messages %+v", r.Messages)
	}
}

func TestSteadyScenariosAnswerCleanly(t *testing.T) {
	t.Parallel()
	mixed, err := scenario.Mixed(50)
	if err != nil {
		t.Fatal(err)
	}
	create := scenario.CreateDeleteOf(wire.Persistent)
	for _, scenario := range []load.Scenario{scenario.Read(), scenario.Write(), mixed, create, scenario.Churn()} {
		t.Run(scenario.Name, func(t *testing.T) {
			t.Parallel()
			f := benchtest.StartFake(t, nil)
			r := runAWhile(t, configFor(f), scenario)
			if r.Opening.Count != 2 {
				t.Errorf("%d sessions opened, want 2", r.Opening.Count)
			}
		})
	}
}

func TestIdleSessionsPing(t *testing.T) {
	t.Parallel()
	f := benchtest.StartFake(t, nil)
	cfg := configFor(f)
	cfg.Sessions = 1000 // the fake grants 30 s, so 100 pings a second are due
	r := runAWhile(t, cfg, scenario.Idle())
	if len(r.Latency) != 1 || r.Latency[0].Op != "ping" {
		t.Errorf("latencies %+v", r.Latency)
	}
}

// listeners send nothing themselves, until enough pings have come.
type listeners struct {
	load.Quiet
	server *benchtest.Fake
	sent   bool
}

func (l *listeners) Tick(_ time.Duration, sessions []*load.Session) {
	l.server.Mu.Lock()
	defer l.server.Mu.Unlock()
	if l.server.Pings > 5 && !l.sent {
		l.sent = true
		sessions[0].Create(1)
	}
}

func (l *listeners) Done() bool { return l.sent }

// A session that only listens would expire. What keeps it alive is no part of the load.
func TestSessionsThatListenStayAlive(t *testing.T) {
	t.Parallel()
	f := benchtest.StartFake(t, nil)
	cfg := configFor(f)
	cfg.SessionTimeout = 100 * time.Millisecond
	r := benchtest.Run(t, cfg, load.Scenario{Name: "listen", Load: func(load.Part) load.Load { return &listeners{server: f} }})
	if err := r.Err(); err != nil || r.Answers != 1 || len(r.Latency) != 1 || r.Latency[0].Op != "create" {
		t.Errorf("%v %v, latencies %+v", err, r.Messages, r.Latency)
	}
}

func TestEchoServerIsACeiling(t *testing.T) {
	t.Parallel()
	e, err := baseline.StartEcho()
	if err != nil {
		t.Fatal(err)
	}
	defer e.Stop()
	cfg := load.DefaultConfig()
	cfg.Servers, cfg.Sessions, cfg.Window, cfg.Threads = []string{e.Address()}, 3, 8, 2
	cfg.ServerInside = true
	if r := runAWhile(t, cfg, scenario.Echo()); r.Server == nil {
		t.Error("the echo server's own CPU is unknown")
	}
}

func TestLargeValues(t *testing.T) {
	t.Parallel()
	f := benchtest.StartFake(t, nil)
	cfg := configFor(f)
	cfg.Keys.Count, cfg.Keys.ValueBytes = 8, 3*(128<<10)+17 // more than three read calls
	runAWhile(t, cfg, scenario.Read())
}

// Each way to answer wrongly must fail the run and name what was wrong.
func TestWrongAnswersFailTheRun(t *testing.T) {
	t.Parallel()
	get := wire.OpGet.Code()
	cases := []struct {
		name  string
		spoil func(n int, op int32, b []byte) []byte
		want  string
		wrong bool // the server lied, rather than failed
	}{
		{"another xid", func(_ int, op int32, b []byte) []byte {
			if op == get {
				b[3]++
			}
			return b
		}, "xid", true},
		{"zxid back", func(n int, op int32, b []byte) []byte {
			if op == get && n%7 == 0 {
				copy(b[4:12], make([]byte, 8))
			}
			return b
		}, "zxid decreased", true},
		{"data damaged", func(_ int, op int32, b []byte) []byte {
			if op == get {
				b[wire.ReplyHeaderBytes+4+19] ^= 1
			}
			return b
		}, "does not match any write", true},
		{"data cut", func(_ int, op int32, b []byte) []byte {
			if op == get {
				return b[:len(b)-1]
			}
			return b
		}, "bytes", true},
		{"stat of another", func(_ int, op int32, b []byte) []byte {
			if op == get {
				binary.BigEndian.PutUint32(b[len(b)-wire.StatBytes+wire.StatDataLengthOffset:], 99)
			}
			return b
		}, "stat reports 99", true},
		{"watch event", func(_ int, op int32, b []byte) []byte {
			if op == get {
				binary.BigEndian.PutUint32(b, 0xFFFFFFFF)
			}
			return b
		}, "watch event", true},
		{"refused", func(_ int, op int32, b []byte) []byte {
			if op == get {
				binary.BigEndian.PutUint32(b[12:], uint32(0xFFFFFFFF-102+1)) // -102
				return b[:wire.ReplyHeaderBytes]
			}
			return b
		}, "NoAuth (-102)", false},
		{"hangs up", func(_ int, op int32, b []byte) []byte {
			if op == get {
				return nil
			}
			return b
		}, "lost: read from", false},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			f := benchtest.StartFake(t, c.spoil)
			cfg := configFor(f)
			cfg.Requests = 100
			r := benchtest.Run(t, cfg, scenario.Read())
			if r.Err() == nil || (r.Wrong > 0) != c.wrong {
				t.Errorf("%v: %d wrong, %d refused, %d lost", r.Err(), r.Wrong, r.Refused, r.Lost)
			}
			var all strings.Builder
			for _, m := range r.Messages {
				all.WriteString(m.Text + "\n")
			}
			if !strings.Contains(all.String(), c.want) {
				t.Errorf("messages do not mention %q:\n%s", c.want, all.String())
			}
		})
	}
}

func TestUnansweredRequestsAreLost(t *testing.T) {
	t.Parallel()
	// The server reads everything and says nothing after the handshake.
	l := benchtest.EachClient(t, func(c net.Conn) {
		for first := true; ; first = false {
			if _, err := wire.ReadFrame(c); err != nil {
				return
			}
			if first {
				_, _ = c.Write(wire.Greeting())
			}
		}
	})
	cfg := benchtest.Config(l.Addr().String())
	cfg.Duration, cfg.SkipPrepare = 10*time.Millisecond, true
	r := runUntilTimeout(t, cfg)
	if r.Lost != int64(cfg.Sessions*cfg.Window) || r.Err() == nil {
		t.Errorf("%d lost, want %d; %+v", r.Lost, cfg.Sessions*cfg.Window, r.Messages)
	}
}

func TestRunReportsAnUnreachableServer(t *testing.T) {
	t.Parallel()
	cfg := load.DefaultConfig()
	cfg.Servers, cfg.SkipPrepare = []string{benchtest.Nobody(t)}, true
	if _, err := load.Run(context.Background(), cfg, scenario.Read()); err == nil || !strings.Contains(err.Error(), cfg.Servers[0]) {
		t.Errorf("got %v, want an error that names %s", err, cfg.Servers[0])
	}
}

func TestConfigErrorsNameTheRange(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*load.Config){
		"one server":    func(c *load.Config) { c.Servers = nil },
		"sessions":      func(c *load.Config) { c.Sessions = load.SessionsMax + 1 },
		"window":        func(c *load.Config) { c.Window = 0 },
		"threads":       func(c *load.Config) { c.Threads = 0 },
		"warm-up":       func(c *load.Config) { c.Warmup = -1 },
		"session time":  func(c *load.Config) { c.SessionTimeout = 0 },
		"reply timeout": func(c *load.Config) { c.ReplyTimeout = 0 },
		"keys":          func(c *load.Config) { c.Keys.Count = 0 },
	} {
		cfg := load.DefaultConfig()
		change(&cfg)
		if err := cfg.Validate(); err == nil || !strings.Contains(err.Error(), "must") || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: %v", name, err)
		}
	}
	cfg := load.DefaultConfig()
	cfg.Keys.Count = 10
	_, err := load.Run(context.Background(), cfg, scenario.CreateDeleteOf(wire.Persistent))
	if err == nil || !strings.Contains(err.Error(), "must be at least 2 x sessions x window (16)") {
		t.Errorf("too few keys for create: %v", err)
	}
	if _, err := scenario.Mixed(101); err == nil {
		t.Error("101 percent of reads were accepted")
	}
}
