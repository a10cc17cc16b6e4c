package server_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/cluster/call"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/members"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tool/adminport"
	"github.com/troupekeeper/troupe/server/tool/connect"
)

// bell is a feature with all five parts.
type bell struct{ running, rings atomic.Int64 }

func (b *bell) start(env *feature.Env) feature.Parts {
	b.running.Add(1)
	return feature.Parts{
		Stop: func() { b.running.Add(-1) },
		Routes: []feature.Route{env.Handle(ringBell, feature.Rule{Need: access.Operator}, func(*feature.Call, adminport.None) (int64, error) {
			return b.rings.Add(1), nil
		})},
		Metrics: []prometheus.Collector{prometheus.NewCounterFunc(
			prometheus.CounterOpts{Namespace: feature.Namespace, Name: "bell_rings_total"}, func() float64 { return float64(b.rings.Load()) })},
		Findings: func() []feature.Finding {
			if b.rings.Load() == 0 {
				return nil
			}
			return []feature.Finding{{Code: "bell_rang", Degraded: true, Text: "the bell has rung", Next: "troupe help bells"}}
		},
	}
}

var ringBell = adminport.Endpoint[adminport.None, int64]{Pattern: "POST /bell"}

// featureHook is the argument of Options.BeforeFeature.
type featureHook = func(*feature.Env, *feature.Set, *feature.Parts)

// startFirst returns a hook that starts a feature before those of the server.
func startFirst(start func(*feature.Env) feature.Parts) featureHook {
	var once sync.Once
	return func(env *feature.Env, set *feature.Set, _ *feature.Parts) { once.Do(func() { set.Add(start(env)) }) }
}

// startWithFeatures starts three members with edited lists of features, the viewer vera and the operator otto.
func startWithFeatures(t *testing.T, hook func(n int) featureHook) *servertest.Ensemble {
	t.Helper()
	digest, err := auth.NewDigest("", "")
	if err != nil {
		t.Fatal(err)
	}
	return servertest.Start(t, servertest.Options{
		Voters: 3, Keys: servertest.Keys("admin.viewers=digest:"+digest.ID("vera:pw"), "admin.operators=digest:"+digest.ID("otto:pw")),
		Change: func(m *servertest.Member, o *server.Options) {
			o.BeforeFeature(hook(m.ID))
		},
	})
}

// requestAs sends a request to an admin port or client port. The status code is 0 if there is no response.
func requestAs(ctx context.Context, user, method, url string, header http.Header) (code int, body string) {
	c := connect.NewHTTP(nil, func() []client.Auth { return []client.Auth{{Scheme: "digest", Auth: []byte(user + ":pw")}} })
	defer c.CloseIdleConnections()
	q, err := http.NewRequestWithContext(ctx, method, url, nil)
	if err != nil {
		return 0, err.Error()
	}
	if header != nil {
		q.Header = header
	}
	r, err := c.Do(q)
	if err != nil {
		return 0, err.Error()
	}
	defer r.Body.Close()
	text, err := io.ReadAll(r.Body)
	if err != nil {
		return 0, err.Error()
	}
	return r.StatusCode, string(text)
}

// factsForNonMember returns the response of m to a status call from a server that is not a member.
func factsForNonMember(t *testing.T, m *servertest.Member) string {
	t.Helper()
	runtime := m.Server().Env().Runtime
	calls, root := members.New(members.Options{Self: 77}), runtime.System.Root
	o := call.Options{Self: link.Identity{ID: 77, Incarnation: 1}, Network: link.NewTCP(link.DefaultTCPOptions())}
	pid := root.Spawn(call.NewActor(runtime, o))
	defer func() { _ = root.StopFuture(pid).Wait() }()
	calls.Connect(root, pid)
	r, err := calls.CallAt(t.Context(), (&joiner{Member: m, t: t}).joinAddress(), "status", nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	facts, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return string(facts)
}

func TestBackupScheduleHasMetrics(t *testing.T) {
	t.Parallel()
	body := servertest.Standalone(t, "backup.dir=/backups").HTTP(http.MethodGet, "/metrics", "").Body
	for _, name := range []string{"troupe_backup_failures_total", "troupe_backup_last_success_timestamp_seconds"} {
		if !strings.Contains(body, "\n"+name+" ") {
			t.Errorf("the metrics lack %s", name)
		}
	}
}

func TestFeatureHasAllFiveParts(t *testing.T) {
	t.Parallel()
	var b bell
	e := startWithFeatures(t, func(n int) featureHook {
		if n != 2 {
			return nil
		}
		return startFirst(b.start)
	})
	if n := b.running.Load(); n != 1 {
		t.Fatalf("%d instances of the feature are running, want 1", n)
	}
	ctx := servertest.Context(t)
	adminPort := "http://" + e.Members[1].AdminAddress()
	for _, port := range []string{adminPort, adminport.Scheme + "://" + e.Members[1].Address()} {
		for _, c := range []struct {
			user, query, site string
			want              int
		}{
			{"vera", "", "none", http.StatusForbidden},
			{"otto", "", "cross-site", http.StatusForbidden},
			{"otto", "?loud", "none", http.StatusBadRequest},
			{"otto", "", "none", http.StatusOK},
		} {
			code, body := requestAs(ctx, c.user, http.MethodPost, port+"/bell"+c.query, http.Header{"Sec-Fetch-Site": {c.site}})
			if code != c.want {
				t.Errorf("%s, %+v: %d %s", port, c, code, body)
			}
		}
	}
	if _, body := requestAs(ctx, "vera", http.MethodGet, adminPort+"/metrics", nil); !strings.Contains(body, "\ntroupe_bell_rings_total 2\n") {
		t.Errorf("the metric is missing or wrong:\n%s", body)
	}
	want := status.Finding{
		Code: "bell_rang", Severity: status.Degraded, Member: 2, Next: "troupe help bells",
		Text: "server 2 (" + e.Members[1].Address() + "): the bell has rung",
	}
	for _, m := range e.Members[:2] {
		var report status.Report
		for !slices.Contains(report.Findings, want) { // a report omits a member that responds late
			code, body := requestAs(ctx, "vera", http.MethodGet, "http://"+m.AdminAddress()+"/status", nil)
			if code != http.StatusOK || json.Unmarshal([]byte(body), &report) != nil {
				t.Fatalf("%v: %d %s; its last findings were %+v", m, code, body, report.Findings)
			}
		}
		if report.Verdict == status.OK {
			t.Errorf("%v reports ok despite the finding", m)
		}
	}
	if facts := factsForNonMember(t, e.Members[1]); !strings.Contains(facts, want.Code) || strings.Contains(facts, "has rung") {
		t.Errorf("a server that is not a member must receive the code without the text: %s", facts)
	}
	e.StopAll()
	if n := b.running.Load(); n != 0 {
		t.Errorf("%d instances of the feature are running after Stop", n)
	}
}

// A more specific pattern replaces a route of the admin server without an error, and with it that route's access rule.
func TestFeatureRoutesReplaceNoOtherRoute(t *testing.T) {
	t.Parallel()
	const planted = "GET /commands/ruok"
	withheld := []feature.Route{{Pattern: planted}}
	withholdRoutes := func(_ *feature.Env, _ *feature.Set, p *feature.Parts) {
		withheld = append(withheld, p.Routes...)
		p.Routes = nil
	}
	e := servertest.Start(t, servertest.Options{Change: func(_ *servertest.Member, o *server.Options) { o.BeforeFeature(withholdRoutes) }})
	var replaced []string
	for _, r := range withheld {
		method, path, found := strings.Cut(r.Pattern, " ")
		if !found {
			method, path = http.MethodGet, r.Pattern
		}
		if e.Members[0].HTTP(method, path, "").Status != http.StatusNotFound {
			replaced = append(replaced, r.Pattern)
		}
	}
	if !slices.Equal(replaced, []string{planted}) {
		t.Errorf("the admin server already serves %q, want only %q", replaced, planted)
	}
}

func TestPanicInTheFindingsOfAFeature(t *testing.T) {
	t.Parallel()
	panics := func(*feature.Env) feature.Parts {
		return feature.Parts{Findings: func() []feature.Finding { panic("/secret") }}
	}
	e := servertest.Start(t, servertest.Options{Change: func(_ *servertest.Member, o *server.Options) {
		o.BeforeFeature(startFirst(panics))
	}})
	servertest.Await(t, "the status names the feature", func() error {
		body := e.Members[0].HTTP(http.MethodGet, "/status", "").Body
		if !strings.Contains(body, "feature_failed") || !strings.Contains(body, t.Name()) || strings.Contains(body, "/secret") {
			return errors.New(body)
		}
		return nil
	})
}

// featureTrace records the start and stop of the markers that it inserts before each feature.
type featureTrace struct {
	started, stopped []int
	atStop           func() // may be nil
}

func (f *featureTrace) insert(_ *feature.Env, set *feature.Set, _ *feature.Parts) {
	i := len(f.started)
	f.started = append(f.started, i)
	set.Add(feature.Parts{Stop: func() {
		f.stopped = append(f.stopped, i)
		if f.atStop != nil {
			f.atStop()
		}
	}})
}

func (f *featureTrace) check(t *testing.T) {
	t.Helper()
	reversed := slices.Clone(f.stopped)
	slices.Reverse(reversed)
	if len(f.started) == 0 || !slices.Equal(f.started, reversed) {
		t.Errorf("started %v and stopped %v, want the reverse order", f.started, f.stopped)
	}
}

// TestOrderOfFeatures checks that a leader transfers leadership, then closes its admin port, and closes its client port last.
func TestOrderOfFeatures(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	traces := map[int]*featureTrace{}
	e := startWithFeatures(t, func(n int) featureHook {
		trace := &featureTrace{}
		traces[n] = trace
		addBell := startFirst(new(bell).start)
		return func(env *feature.Env, set *feature.Set, p *feature.Parts) {
			addBell(env, set, p)
			trace.insert(env, set, p)
		}
	})
	m := e.Leader()
	s := m.Server()
	var states []string
	traces[m.ID].atStop = func() {
		// The transfer has a short timeout, which a loaded machine can reach.
		transferFailed := strings.Contains(m.Log(), "failed to transfer leadership before shutdown")
		leads := s.Env().Board.Status().State == messages.Leading && !transferFailed
		code, _ := requestAs(t.Context(), "otto", http.MethodPost, "http://"+s.AdminAddress()+"/bell", nil)
		conn, err := net.Dial("tcp", m.Address())
		if err == nil {
			defer conn.Close()
		}
		states = append(states, fmt.Sprintf("leader=%t admin=%t clients=%t", leads, code == http.StatusOK, err == nil))
	}
	m.Stop()
	s.Stop()
	traces[m.ID].check(t)
	want := []string{"leader=true admin=true clients=true", "leader=false admin=true clients=true", "leader=false admin=false clients=true"}
	if got := slices.Compact(states); !slices.Equal(got, want) {
		t.Errorf("the states were %q, want %q", got, want)
	}
}

func TestFailedStartOfFeature(t *testing.T) {
	t.Parallel()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	fsys := disk.NewMemFS() // each start needs the lock that the previous one held
	create := func(change func(*config.Config), hook featureHook) *server.Server {
		conf, _, err := config.Load("", nil, map[string]string{
			"dataDir": "data", "clientPortAddress": "127.0.0.1", "clientPort": "0", "admin.serverPort": "0", "backup.dir": "/backups",
		})
		if err != nil {
			t.Fatal(err)
		}
		change(conf)
		o := server.Options{Config: conf, FS: fsys}
		o.BeforeFeature(hook)
		s, err := server.New(o)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(s.Stop)
		return s
	}
	unchanged := func(*config.Config) {}
	create(unchanged, nil).Stop()
	for key, change := range map[string]func(*config.Config){
		"backup.every":     func(c *config.Config) { c.Backup.Every = "never" },
		"admin.serverPort": func(c *config.Config) { c.Admin.Port = taken.Addr().(*net.TCPAddr).Port },
	} {
		var trace featureTrace
		s := create(change, trace.insert)
		if err := s.Start(); err == nil || !strings.Contains(err.Error(), key) {
			t.Fatalf("Start returned %v, want an error about %s", err, key)
		}
		s.Stop()
		trace.check(t)
	}
	if err := create(unchanged, nil).Start(); err != nil {
		t.Errorf("start after the failures: %v", err)
	}
}
