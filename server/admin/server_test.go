package admin

import (
	"bytes"
	"io"
	"maps"
	"net"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/members"
)

// superHash is the digest of super:secret.
const superHash = "lK75jTNcA+U9vtVEw5vB51mj/w4="

// idleEnvironment returns the environment of a server that is not serving yet. It uses any free admin port.
func idleEnvironment(t *testing.T) *words.Environment {
	t.Helper()
	loops, stop := engine.NewLoops(1)
	rt := engine.NewRuntime(engine.World{Clock: engine.RealClock(), Dispatchers: loops, Log: zerolog.Nop()})
	t.Cleanup(func() { rt.System.Shutdown(); stop() })
	cfg := config.Default()
	cfg.Admin.Port = 0
	cfg.Admin.FourLetterWhitelist = []string{"*"}
	digest, err := auth.NewDigest("super:"+superHash, "")
	if err != nil {
		t.Fatal(err)
	}
	reg, err := auth.NewRegistry(auth.IP{}, digest)
	if err != nil {
		t.Fatal(err)
	}
	store, err := persistence.OpenStore(persistence.StoreOptions{FS: disk.NewMemFS(), DataDir: "/data", NewDatabaseID: 1})
	if err != nil {
		t.Fatal(err)
	}
	return &words.Environment{
		ClientAddress: func() string { return "127.0.0.1:1" },
		Config:        cfg, Runtime: rt, Auth: reg, View: func() *actors.View { return nil },
		Sizes:    func() (int64, int64) { return 1000, 2000 },
		DiskFree: func() (int64, error) { return 3000, nil },
		LastSnap: func() (messages.Zxid, time.Time, bool) { return 0, time.Time{}, false },
		Uptime:   func() time.Duration { return time.Minute },
		Members:  members.New(members.Options{}),
		Store:    store,

		SecureAddress:    func() string { return "" },
		TLSHandshakes:    func() int64 { return 0 },
		ExpectedVoters:   func() int { return 0 },
		SecondLeaders:    func() int { return 0 },
		StageDifferences: func() (all, leaderLacks int64) { return 0, 0 },
	}
}

// start opens an admin server without features.
func start(env *words.Environment) (*Server, error) {
	a := New(env, &feature.Set{})
	if err := a.Open(); err != nil {
		a.Close()
		return nil, err
	}
	return a, nil
}

// TestHealthBeforeServing checks that the ports open before recovery completes and report that the server is not serving.
func TestHealthBeforeServing(t *testing.T) {
	a, err := start(idleEnvironment(t))
	if err != nil {
		t.Fatal(err)
	}
	defer a.Close()
	for path, want := range map[string]struct {
		status        int
		with, without string
	}{
		"/healthz":       {http.StatusServiceUnavailable, "not serving", "ok"},
		"/commands/ruok": {http.StatusOK, "This ZooKeeper instance is not currently serving requests", `"error": null`},
		"/commands/isro": {http.StatusOK, "This ZooKeeper instance is not currently serving requests", `"read_only"`},
		"/commands/envi": {http.StatusOK, `"error": null`, "not currently"},
		"/commands/srvr": {http.StatusOK, "This ZooKeeper instance is not currently serving requests", "version"},
		"/metrics":       {http.StatusOK, "\ntroupe_serving 0\n", "\ntroupe_znodes "},
	} {
		answer, err := http.Get("http://" + a.Address() + path)
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(answer.Body)
		_ = answer.Body.Close()
		if err != nil || answer.StatusCode != want.status || !strings.Contains(string(text), want.with) ||
			strings.Contains(string(text), want.without) {
			t.Errorf("%s: %d %s, %v", path, answer.StatusCode, text, err)
		}
	}
}

// TestMemberDoesWithoutPorts checks that a member whose HTTP ports are taken logs a warning and keeps running. Several members on one
// machine compete for the default ports.
func TestMemberDoesWithoutPorts(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	_, port, err := net.SplitHostPort(taken.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	keys := map[string]string{
		"dataDir": t.TempDir(), "clientPort": "2181", "initLimit": "5", "syncLimit": "2", "myid": "1", "server.1": "a:1:2", "server.2": "b:1:2",
		"admin.serverPort": port, "admin.serverAddress": "127.0.0.1",
		"metricsProvider.className": "prometheus", "metricsProvider.httpPort": port, "metricsProvider.httpHost": "127.0.0.1",
	}
	var log bytes.Buffer
	env := idleEnvironment(t)
	if env.Config, _, err = config.Load("", nil, keys); err != nil {
		t.Fatal(err)
	}
	env.Runtime.Log = zerolog.New(&log)
	a, err := start(env)
	if err != nil {
		t.Fatal(err)
	}
	a.Close()
	for _, key := range []string{"admin.serverPort", "metricsProvider.httpPort"} {
		if line := regexp.MustCompile(`.*"warn".*` + key + `.*port ` + port); !line.Match(log.Bytes()) || a.Address() != "" {
			t.Errorf("no warning with %s and %s in %s", key, port, &log)
		}
	}
}

// TestEnsembleMetrics checks that a member exports the values of its status board and that a standalone server exports none of them.
func TestEnsembleMetrics(t *testing.T) {
	env := idleEnvironment(t)
	if v := values(t, env, "troupe_ensemble_"); len(v) > 0 {
		t.Errorf("a server alone tells %v", v)
	}
	members, err := messages.ParseMembership("server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\nserver.4=d:1:2:observer")
	if err != nil {
		t.Fatal(err)
	}
	env.Board = &cluster.StatusBoard{}
	env.Board.PutPeer(cluster.PeerStatus{
		ID: 1, Leader: 1, Epoch: 1, State: messages.Leading, Members: members, Looking: 3, Elections: zab.Tally{Last: 300},
	})
	env.Board.PutPhase(zab.PhaseBroadcast)
	env.Board.PutLeader(zab.LeaderStatus{Learners: []zab.LearnerStatus{
		{ID: 2, Synced: true}, {ID: 3}, {ID: 4, Observer: true, Synced: true},
	}})
	env.ExpectedVoters = func() int { return 5 }
	now := env.Runtime.Clock.WallMs()
	env.Board.PutRefusal(cluster.Refusal{Server: 3, AtMs: now})
	env.Board.PutRefusal(cluster.Refusal{Server: 8, AtMs: now - 60_000}) // it has stopped trying
	env.Board.PutRefusal(cluster.Refusal{Server: 2, AtMs: now - 1000})   // it has connected since
	env.Board.PutContact(2, cluster.Contact{Up: true, AtMs: now})
	v := values(t, env, "troupe_ensemble_")
	for name, want := range map[string]float64{
		"leading": 1, "looking": 0, "established": 1, "leader_id": 1, "epoch": 1, "voters": 3, "observers": 1, "learners": 3,
		"followers_synced": 1, "observers_synced": 1, "election_last_seconds": 0.3, "lookings_total": 3,
		"voters_expected": 5, "refused_peers": 1, "second_leaders": 0,
	} {
		if got, ok := v[name]; !ok || got != want {
			t.Errorf("%s is %v, want %v", name, got, want)
		}
	}
	if len(v) != len(ensembleMetrics) {
		t.Errorf("%d numbers are tested, %d are told", len(v), len(ensembleMetrics))
	}
}

// TestFollowingMetrics checks that a server reports its lag while it follows a ZooKeeper ensemble, and stops after the takeover.
func TestFollowingMetrics(t *testing.T) {
	env := idleEnvironment(t)
	env.Board = &cluster.StatusBoard{}
	env.Board.Following.Store(&zookeeper.Status{Phase: zookeeper.PhaseFollowing, Zxid: 3, Proposed: 8, Waiting: 2})
	want := map[string]float64{"leader_found": 1, "behind": 5, "writes_waiting": 2}
	if got := values(t, env, "troupe_following_"); !maps.Equal(got, want) {
		t.Errorf("it tells %v", got)
	}
	env.Board.Following.Store(&zookeeper.Status{Phase: zookeeper.PhaseTakenOver})
	if got := values(t, env, "troupe_following_"); len(got) > 0 {
		t.Errorf("after the take-over it tells %v", got)
	}
}

// values returns the metrics with the given prefix, keyed by the rest of their names.
func values(t *testing.T, env *words.Environment, prefix string) map[string]float64 {
	t.Helper()
	families, err := newMetricsRegistry(env, &feature.Set{}).Gather()
	if err != nil {
		t.Fatal(err)
	}
	found := map[string]float64{}
	for _, f := range families {
		if name, ok := strings.CutPrefix(f.GetName(), prefix); ok {
			found[name] = f.GetMetric()[0].GetGauge().GetValue() + f.GetMetric()[0].GetCounter().GetValue()
		}
	}
	return found
}
