//go:build full

// Package outside acts as an external program: it runs a custom stage, an authentication scheme, an embedded server and the load
// generator through the public API alone. Its tests must not use the repository's internal packages or its own test kit.
package outside

import (
	"bytes"
	"context"
	"errors"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/cmd"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
)

// frozen rejects all writes below a path. It sets every field of a stage.
var frozen = custom.Spec{
	ID: "frozen", Help: "Nobody writes below a path.", Place: custom.BeforePrep,
	Roles: []custom.Role{custom.RoleStandalone, custom.RoleLeader}, Class: engine.Rebuildable,
	Policy: custom.Refuse, Limit: custom.DefaultLimit,
	Keys: []custom.Key{
		{Name: "path", Kind: custom.KeyPath, Default: "/frozen", Help: "Where nobody writes."},
		{Name: "most", Kind: custom.KeyWhole, Default: "1", Min: 1, Max: 9, Help: "How many refusals are counted at a time."},
	},
	New: func(env *custom.Env) (custom.Stage, error) {
		path, refused := env.Settings.Text("path"), env.Counter("refused")
		return custom.StageFunc(func(batch []custom.Item) []custom.Item {
			for i := range batch {
				for _, c := range batch[i].Changes() {
					if messages.HasPathPrefix(c.Path, path) {
						batch[i].Refuse(messages.ErrNoAuth)
						refused.Inc()
					}
				}
			}
			return batch
		}), nil
	},
}

func TestStage(t *testing.T) {
	o := stagetest.Options{Settings: map[string]string{"path": "/stagetest-0-1"}, Seed: 1}
	stagetest.Run(t, o, frozen)
	s := stagetest.New(t, o, frozen)
	if code := s.Connect().Create("/stagetest-0-1", ""); code != messages.ErrNoAuth {
		t.Errorf("a write below the path: %v, want %v", code, messages.ErrNoAuth)
	}
	if status, _ := s.Status("frozen"); status.Counters["refused"] != 1 {
		t.Errorf("counters %v, want one refusal", status.Counters)
	}
}

// badge is an authentication scheme that accepts any name with the prefix "word:".
type badge struct{}

func (badge) Scheme() string                { return "badge" }
func (badge) Matches(id, aclID string) bool { return id == aclID }
func (badge) ValidID(string) bool           { return true }
func (badge) Proves() bool                  { return true }
func (badge) Authenticate(_ auth.Peer, credentials []byte) ([]messages.Identity, error) {
	name, ok := bytes.CutPrefix(credentials, []byte("word:"))
	if !ok {
		return nil, auth.ErrRefused
	}
	return []messages.Identity{{Scheme: "badge", ID: string(name)}}, nil
}

func TestServer(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	e, err := server.Embed(ctx, server.EmbedOptions{
		Keys:   map[string]string{"stage.frozen.path": "/ice"},
		Stages: []custom.Spec{frozen},
		Change: func(_ int, o *server.Options) { o.Providers = append(o.Providers, badge{}) },
	})
	if err != nil {
		t.Fatal(err)
	}
	defer e.Stop()
	c, err := client.Connect(ctx, client.Options{Servers: e.Addresses()})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if err := c.AddAuth(ctx, "badge", []byte("word:ann")); err != nil {
		t.Error(err)
	}
	if _, err := c.Create(ctx, "/ice", nil, client.Persistent); !errors.Is(err, messages.ErrNoAuth) {
		t.Errorf("a write below the path: %v, want %v", err, messages.ErrNoAuth)
	}
	if _, err := c.Create(ctx, "/water", []byte("x"), client.Persistent); err != nil {
		t.Error(err)
	}
	if data, stat, err := c.Get(ctx, "/water"); string(data) != "x" || stat.Version != 0 || err != nil {
		t.Errorf("read %q, version %d, %v", data, stat.Version, err)
	}
}

func TestBench(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	e, err := server.Embed(ctx, server.EmbedOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer e.Stop()
	cfg := load.DefaultConfig()
	cfg.Servers = e.Addresses()
	cfg.Sessions, cfg.Keys.Count = 1, 10
	cfg.Warmup, cfg.Duration, cfg.Requests = 0, 0, 100
	if err := scenario.Prepare(ctx, cfg); err != nil {
		t.Fatal(err)
	}
	result, err := load.Run(ctx, cfg, scenario.Read())
	if err != nil {
		t.Fatal(err)
	}
	if err := result.Err(); err != nil {
		t.Error(err)
	}
}

func TestProgram(t *testing.T) {
	if code := cmd.Main([]string{"serve", "--set", "no pair"}, frozen); code != 2 {
		t.Errorf("exit code %d for a wrong argument, want 2", code)
	}
}
