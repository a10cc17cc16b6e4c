//go:build full && unix

package compare

import (
	"bufio"
	"context"
	"flag"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/bench/subject"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestMain(m *testing.M) { servertest.Main(m) }

// TestFakeMember is no test but a server of an ensemble, started by the test
// below as a process of its own that can be killed. It passes connections on to
// that test's fake server; the running member with the lowest number leads.
func TestFakeMember(t *testing.T) {
	if flag.NArg() != 2 {
		t.Skip("a server for other tests to start")
	}
	text, err := os.ReadFile(flag.Arg(0))
	if err != nil {
		t.Fatal(err)
	}
	id, err := os.ReadFile(filepath.Join(filepath.Dir(flag.Arg(0)), "data", "myid"))
	if err != nil {
		t.Fatal(err)
	}
	// Elections happen by listening at the election port, as a sign of life.
	var client string
	var before []string
	for _, m := range regexp.MustCompile(`server\.(\d)=127\.0\.0\.1:\d+:(\d+);(\S+)`).FindAllStringSubmatch(string(text), -1) {
		election := "127.0.0.1:" + m[2]
		if m[1] != strings.TrimSpace(string(id)) {
			before = append(before, election)
			continue
		}
		client = m[3]
		l, err := net.Listen("tcp", election)
		if err != nil {
			t.Fatal(err)
		}
		go serveClosed(l)
		break
	}
	l, err := net.Listen("tcp", client)
	if err != nil {
		t.Fatal(err)
	}
	for {
		c, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		go serveMember(c, before, flag.Arg(1))
	}
}

func serveClosed(l net.Listener) {
	for {
		if c, err := l.Accept(); err == nil {
			c.Close()
		}
	}
}

func serveMember(c net.Conn, before []string, store string) {
	defer c.Close()
	in := bufio.NewReader(c)
	if word, err := in.Peek(4); err != nil {
		return
	} else if string(word) == "srvr" {
		mode := "leader"
		for _, election := range before {
			if other, err := net.Dial("tcp", election); err == nil {
				other.Close()
				mode = "follower"
			}
		}
		_, _ = io.WriteString(c, "Latency min/avg/max: 0/0/0\nMode: "+mode+"\nNode count: 5\n")
		return
	}
	s, err := net.Dial("tcp", store)
	if err != nil {
		return
	}
	defer s.Close()
	go func() {
		_, _ = io.Copy(s, in)
		s.Close()
	}()
	_, _ = io.Copy(c, s)
}

// fakeSubject is an ensemble whose members keep everything in f.
func fakeSubject(f *benchtest.Fake) subject.Subject {
	return subject.Subject{Name: "Fake", Version: "1", Command: func(home string, members []subject.Member, at int) ([]string, error) {
		config, err := subject.WriteConfig(home, members, at)
		return []string{os.Args[0], "-test.run=^TestFakeMember$", "-test.timeout=10m", config, f.Address()}, err
	}}
}

// A whole comparison: servers start, are measured, lose a request, are killed
// and started again, and end up in the table.
func TestCompareAnEnsemble(t *testing.T) {
	t.Parallel()
	f := benchtest.StartFake(t, nil)
	lost := false
	f.Spoil = func(_ int, op int32, b []byte) []byte {
		if op == wire.OpGet.Code() && !lost {
			lost = true
			return nil
		}
		return b
	}
	cfg := DefaultConfig()
	cfg.Subjects, cfg.Ensemble = []subject.Subject{fakeSubject(f)}, 3
	cfg.Rounds, cfg.Kills, cfg.Watchers, cfg.FillKeys, cfg.IdleSessions = 1, 1, 20, 400, 0
	cfg.Warmup, cfg.MeasureWarmup, cfg.Measure = 0, 0, 100*time.Millisecond
	cfg.Keys.Count, cfg.Freezes = 500, 1
	cfg.Dir, cfg.LogDir = t.TempDir(), t.TempDir()
	c, err := Run(context.Background(), cfg)
	if err != nil {
		t.Fatal(err, c.Notes)
	}
	for _, m := range ensembleMeasures(cfg.Watchers) {
		if v := c.values(m.name, "Fake", sampleValue); v[1] <= 0 {
			t.Errorf("%s: %v", m.name, v)
		}
	}
	for _, row := range c.Tables()[0].Rows { // all that loads give has a limit
		loaded := c.values(row.Measure, "Fake", sampleMedian)
		if len(loaded) > 0 && row.Limit.Rounds == 0 {
			t.Errorf("no limit of %s", row.Measure)
		}
	}
	for _, m := range []string{
		measureFill, measureSetInSyncs, measureOutageAny, measureOutageAll, measureOutageLongest,
		measureFrozenAny, measureFrozenAll, measureFrozenLongest,
	} {
		if v := c.values(m, "Fake", sampleValue); v[1] <= 0 {
			t.Errorf("%s: %v", m, v)
		}
	}
	for name, k := range map[string][]Kill{"kills": c.Kills, "freezes": c.Freezes} {
		if len(k) != 1 || k[0].Member != 1 || k[0].Surviving != (ClientGroup{Clients: 8}) ||
			k[0].Killed.Disconnected != 4 || k[0].Killed.FailedRequests < 4 || k[0].Writes == 0 {
			t.Errorf("%s %+v, want one that disconnects only the 4 clients of member 1", name, k)
		}
	}
	if len(c.Notes) != 1 || !strings.Contains(c.Notes[0], "get w32 c8 was retried") {
		t.Errorf("notes %q", c.Notes)
	}
	var b strings.Builder
	if err := c.WriteText(&b); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"ensembles of 3", "fdatasync of 1 KiB", "note: round 1, Fake", "median latency", KillsTitle, FreezesTitle,
		"frozen leader: disconnected", "tickTime=2000, initLimit=10, syncLimit=5", "wait up to 20s",
	} {
		if !strings.Contains(b.String(), want) {
			t.Errorf("no %q in\n%s", want, b.String())
		}
	}
}

func TestRunThatMeasuresNothingIsRepeated(t *testing.T) {
	t.Parallel()
	cfg := benchtest.StartFake(t, nil).Config()
	if err := scenario.Prepare(t.Context(), cfg); err != nil {
		t.Fatal(err)
	}
	c := &comparer{cfg: Config{Measure: time.Millisecond}}
	for empty, want := range map[int]int{0: 1, 2: 3, 100: maxRuns} {
		runs := 0
		m := loadMeasure{scenario: scenario.Read(), window: 1, sessions: 1, value: func(*load.Result) float64 {
			runs++
			return float64(max(0, runs-empty))
		}}
		if _, err := c.tryMeasure(t.Context(), m, cfg); err != nil || runs != want {
			t.Errorf("with %d empty runs: %d runs, want %d; %v", empty, runs, want, err)
		}
	}
}

// Servers that end instead of serving are not waited for.
func TestEnsembleThatDoesNotStart(t *testing.T) {
	t.Parallel()
	cfg := DefaultConfig()
	broken := func(string, []subject.Member, int) ([]string, error) { return []string{"false"}, nil }
	cfg.Subjects = []subject.Subject{{Name: "False", Command: broken}}
	cfg.Ensemble, cfg.FillKeys, cfg.KillsOnly = 3, 0, true
	cfg.Dir, cfg.LogDir = t.TempDir(), t.TempDir()
	if _, err := Run(context.Background(), cfg); err == nil || !strings.Contains(err.Error(), "server 1 of 3") {
		t.Errorf("got %v", err)
	}
}

func TestConfigErrorsNameTheRange(t *testing.T) {
	for want, change := range map[string]func(*Config){
		"ensemble size 2: must be 3 to 9":      func(c *Config) { c.Ensemble = 2 },
		"ensemble size 10: must be 3 to 9":     func(c *Config) { c.Ensemble = 10 },
		"nothing to measure: 0 rounds":         func(c *Config) { c.Ensemble, c.Rounds = 3, 0 },
		"watchers -1: must be 0 to":            func(c *Config) { c.Watchers = -1 },
		"kills 101: must be 0 to 100":          func(c *Config) { c.Kills = 101 },
		"freezes -1: must be 0 to 100":         func(c *Config) { c.Freezes = -1 },
		"duration 1ms: must be at least 100ms": func(c *Config) { c.Measure = time.Millisecond },
		"require an ensemble":                  func(c *Config) { c.KillsOnly = true },
		"choose one of the two":                func(c *Config) { c.KillsOnly, c.WorkloadsOnly = true, true },
		"round trip -1ms: must be 1ms to":      func(c *Config) { c.RoundTrip = -time.Millisecond },
		"round trip 1s: must be 1ms to 400ms":  func(c *Config) { c.RoundTrip = time.Second },
		"requires an ensemble of 3 or more":    func(c *Config) { c.RoundTrip = time.Millisecond },
		"at least one server":                  func(c *Config) { c.Subjects = nil },
		"idle sessions -1: must be 0 to 10000": func(c *Config) { c.IdleSessions = -1 },
	} {
		cfg := DefaultConfig()
		cfg.Subjects = []subject.Subject{{}}
		change(&cfg)
		if err := cfg.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
