package stagetest_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
)

func wantCode(t *testing.T, what string, got, want messages.ErrCode) {
	t.Helper()
	if got != want {
		t.Fatalf("%s: got %v, want %v", what, got, want)
	}
}

// fatal returns the message with which f ends its test.
func fatal(t *testing.T, f func(t testing.TB)) (message string) {
	t.Helper()
	defer func() { message = fmt.Sprint(recover()) }()
	f(panicking{t})
	return ""
}

type panicking struct{ testing.TB }

func (panicking) Fatalf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }

// frozen rejects the writes below the path in its key.
func frozen(id, key string) custom.Spec {
	spec := stage(id, custom.BeforePrep, func(env *custom.Env) custom.Stage {
		return custom.StageFunc(func(b []custom.Item) []custom.Item {
			for i := range b {
				if slices.ContainsFunc(b[i].Changes(), func(c custom.Change) bool { return strings.HasPrefix(c.Path, env.Settings.Text(key)) }) {
					b[i].Reject(messages.ErrNoAuth, fmt.Sprintf("frozen by member %d", env.Server))
				}
			}
			return b
		})
	})
	spec.Keys = []custom.Key{{Name: key, Kind: custom.KeyPath, Default: "/frozen"}}
	return spec
}

func TestEachStageGetsItsOwnSettings(t *testing.T) {
	o := stagetest.Options{
		Settings:      map[string]string{"path": "/a", "root": "/c"},
		StageSettings: map[string]map[string]string{"b": {"path": "/b"}},
		With:          []custom.Spec{frozen("c", "root")},
	}
	client := stagetest.New(t, o, frozen("a", "path"), frozen("b", "path")).Connect()
	for _, id := range []string{"a", "b", "c"} {
		client.Create("/"+id, "")
		if r := client.Rejection(); r == nil || r.Stage != id {
			t.Errorf("create /%s: got the rejection %+v", id, r)
		}
	}
}

func TestInvalidOptionsAreReported(t *testing.T) {
	for want, o := range map[string]stagetest.Options{
		"stage a: paht: unknown key": {Settings: map[string]string{"paht": "/a"}},
		"stage b: path: unknown key": {StageSettings: map[string]map[string]string{"b": {"path": "/a"}}},
		`no stage with the ID "c"`:   {StageSettings: map[string]map[string]string{"c": {}}},
		"duplicate stage ID a":       {With: []custom.Spec{frozen("a", "path")}},
	} {
		got := fatal(t, func(t testing.TB) { stagetest.New(t, o, frozen("a", "path"), frozen("b", "root")) })
		if !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestClientOperations(t *testing.T) {
	var users []string
	s := stagetest.New(t, stagetest.Options{}, frozen("frozen", "path"), stage("users", custom.BeforeRequest, function(
		func(b []custom.Item) []custom.Item {
			for _, id := range b[0].Identities() {
				users = append(users, id.ID)
			}
			return b
		})))
	a, b := s.Connect(), s.Connect()
	wantCode(t, "login", a.Login("ann", "secret"), messages.ErrOK)
	wantCode(t, "multi", a.Multi(stagetest.CreateOp("/p", "1"), stagetest.SetOp("/p", "2"), stagetest.CheckOp("/p", 1)), messages.ErrOK)
	if !slices.ContainsFunc(users, func(id string) bool { return strings.HasPrefix(id, "ann:") }) {
		t.Errorf("the stage saw the identities %v", users)
	}
	wantCode(t, "failing multi", a.Multi(stagetest.CheckOp("/p", 1), stagetest.DeleteOp("/none")), messages.ErrNoNode)
	wantCode(t, "rejected multi", a.Multi(stagetest.DeleteOp("/p"), stagetest.CreateOp("/frozen", "")), messages.ErrNoAuth)
	wantCode(t, "ephemeral", a.CreateEphemeral("/p/e", ""), messages.ErrOK)
	if path, code := a.CreateSequential("/p/s-", ""); path != "/p/s-0000000001" {
		t.Errorf("sequential: got %q, %v", path, code)
	}
	wantCode(t, "close", a.Close(), messages.ErrOK)
	if names, code := b.Children("/p"); !slices.Equal(names, []string{"s-0000000001"}) {
		t.Errorf("children after the close: got %v, %v", names, code)
	}
}

func TestAClientWaitsForAStage(t *testing.T) {
	for name, c := range map[string]struct {
		release func(env *custom.Env, b []custom.Item)
		want    messages.ErrCode
	}{
		"timer":     {func(env *custom.Env, b []custom.Item) { env.After(time.Second, func() []custom.Item { return b }) }, messages.ErrOK},
		"goroutine": {func(env *custom.Env, b []custom.Item) { go env.Release(b...) }, messages.ErrOK},
		"stuck":     {func(*custom.Env, []custom.Item) {}, messages.ErrSystemError},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := stagetest.New(t, stagetest.Options{}, stage(name, custom.BeforeRequest, func(env *custom.Env) custom.Stage {
				return custom.StageFunc(func(b []custom.Item) []custom.Item { c.release(env, b); return nil })
			}))
			wantCode(t, "create", s.Connect().Create("/a", ""), c.want)
		})
	}
}

func TestLeaderChanges(t *testing.T) {
	e := stagetest.NewEnsemble(t, stagetest.Options{}, frozen("frozen", "path"))
	check := func(client *stagetest.Client, path string) {
		t.Helper()
		wantCode(t, path, client.Create(path, "x"), messages.ErrOK)
		wantCode(t, "/frozen", client.Create("/frozen", ""), messages.ErrNoAuth)
		if got, want := client.Rejection().Reason, fmt.Sprintf("frozen by member %d", e.Leader().ID()); got != want {
			t.Fatalf("got the reason %q, want %q", got, want)
		}
	}
	first, second := e.Leader(), e.Followers()[0]
	client := first.Connect()
	check(client, "/start")
	if status, _ := second.Status("frozen"); status.State != "off" {
		t.Errorf("the stage on a follower is %s", status.State)
	}

	e.TransferLeadership(second)
	if e.Leader() != second {
		t.Fatalf("member %d leads after the transfer", e.Leader().ID())
	}
	check(client, "/transferred")

	client = second.Connect()
	e.Kill(second)
	if !client.Closed() || e.Leader() == second || len(e.Followers()) != 1 {
		t.Fatalf("after the kill: closed %v, leader %d, %d followers", client.Closed(), e.Leader().ID(), len(e.Followers()))
	}
	check(first.Connect(), "/killed")

	third := e.Leader()
	e.Partition(third)
	if got := fatal(t, func(t testing.TB) {
		alone := stagetest.NewEnsemble(t, stagetest.Options{})
		alone.Kill(alone.Leader())
		alone.Partition(alone.Leader())
		alone.Leader()
	}); !strings.Contains(got, "no leader: 1 of 3") {
		t.Errorf("Leader without a quorum: got %q", got)
	}
	e.Restart(second)
	check(second.Connect(), "/partitioned")
	e.Heal()

	for _, s := range e.Members() {
		e.Restart(s)
		names, _ := s.Connect().Children("/")
		if want := []string{"killed", "partitioned", "start", "transferred", "zookeeper"}; !slices.Equal(names, want) {
			t.Errorf("member %d has %v, want %v", s.ID(), names, want)
		}
	}
}

func TestAnEnsembleIsDeterministic(t *testing.T) {
	run := func() string {
		var log strings.Builder
		e := stagetest.NewEnsemble(t, stagetest.Options{Seed: 7}, stage("log", custom.AfterCommit, func(env *custom.Env) custom.Stage {
			return custom.StageFunc(func(b []custom.Item) []custom.Item {
				fmt.Fprintln(&log, env.Server, env.Clock.MonoUs(), b[0].Zxid(), b[0].Session(), len(b))
				return b
			})
		}))
		e.Leader().Connect().Create("/a", "")
		e.Restart(e.Leader())
		e.TransferLeadership(e.Followers()[0])
		e.Leader().Connect().Create("/b", "")
		return log.String()
	}
	if first, second := run(), run(); first != second || first == "" {
		t.Errorf("two runs of one seed differ:\n%s\n%s", first, second)
	}
}

func TestHookSurvivesACrash(t *testing.T) {
	seen := map[string]bool{}
	hook := custom.Consumer{ID: "hook", Process: func(_ context.Context, commits []custom.Commit) error {
		for _, commit := range commits {
			for _, change := range commit.Changes {
				seen[change.Path] = true
			}
		}
		return nil
	}}.Spec()
	ensemble := stagetest.NewEnsemble(t, stagetest.Options{}, hook)
	leader := ensemble.Leader()
	leader.PauseStage("hook")
	leader.Connect().Create("/order", "")
	ensemble.Kill(leader)
	ensemble.Await("the hook has seen /order", func() bool { return seen["/order"] })
}
