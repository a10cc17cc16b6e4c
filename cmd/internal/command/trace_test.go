package command

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	tracecmd "github.com/troupekeeper/troupe/cmd/internal/command/trace"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature/trace"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

// plantedDelay is the least time that the slow part of a test takes.
const plantedDelay = 30 * time.Millisecond

// slowStage passes the writes below /app to a child, which takes plantedDelay for each and rejects those of /app/refused.
var slowStage = custom.Spec{
	ID: "approval", Place: custom.BeforePrep, Policy: custom.Refuse, Limit: servertest.Timeout,
	Filter: func(custom.Settings) custom.Filter { return custom.Filter{Paths: []string{"/app"}} },
	Actor: func(env *custom.Env) (actor.Actor, error) {
		var child *actor.PID
		work := func(ctx actor.Context) {
			if item, ok := ctx.Message().(custom.Item); ok {
				<-time.After(plantedDelay)
				if item.Path() == "/app/refused" {
					item.Reject(messages.ErrBadArguments, "refused")
				}
				env.Release(item)
			}
		}
		return actor.ReceiveFunc(func(ctx actor.Context) {
			switch m := ctx.Message().(type) {
			case *actor.Started:
				child, _ = ctx.SpawnNamed(actor.PropsFromFunc(work), "clerk")
			case *custom.Batch:
				for _, item := range m.Items {
					ctx.Send(child, item)
				}
			}
		}), nil
	},
}

// runningTrace is troupe trace --json in the background.
type runningTrace struct {
	t                *testing.T
	events, messages cmdtest.Output
	stop             func() error
}

func startTrace(t *testing.T, args ...string) *runningTrace {
	t.Helper()
	r, c, done := &runningTrace{t: t}, tracecmd.New(), make(chan error, 1)
	ctx, cancel := context.WithCancel(t.Context())
	c.SetArgs(append(args, "--json"))
	c.SetOut(&r.events)
	c.SetErr(&r.messages)
	go func() { done <- c.ExecuteContext(ctx) }()
	r.stop = func() error {
		cancel()
		return servertest.Receive(t, "the end of the trace", done)
	}
	r.messages.Await(t, "tracing through")
	return r
}

func (r *runningTrace) next(want string) (e trace.Event) {
	r.t.Helper()
	line := r.events.Line(r.t)
	if err := json.Unmarshal([]byte(line), &e); err != nil || e.Operation+" "+e.Path+" "+e.Result != want {
		r.t.Fatalf("got %s (%v), want %q", line, err, want)
	}
	return e
}

// wantSteps checks that a request has passed these "MEMBER ACTOR MESSAGE", and that those that end in "!" have taken plantedDelay.
func wantSteps(t *testing.T, e trace.Event, names ...string) {
	t.Helper()
	for _, name := range names {
		name, slow := strings.CutSuffix(name, "!")
		if !slices.ContainsFunc(e.Steps, func(s trace.Step) bool {
			return fmt.Sprint(s.Member, " ", s.Actor, " ", s.Message) == name && (!slow || s.WorkUs >= plantedDelay.Microseconds())
		}) {
			t.Errorf("%s %s lacks the step %q (slow: %v): %+v", e.Operation, e.Path, name, slow, e)
		}
	}
}

func TestTraceFollowsRequestsThroughTheActors(t *testing.T) {
	slowtest.Mark(t)
	for _, encoding := range []string{"none", "msgpack"} {
		t.Run("encoding="+encoding, func(t *testing.T) {
			t.Parallel()
			e := servertest.Start(t, servertest.Options{
				Voters: 2, Stages: []custom.Spec{slowStage}, Keys: map[string]string{"actors.encoding": encoding},
			})
			follower, ctx, file := e.Follower(), servertest.Context(t), filepath.Join(t.TempDir(), "saved")
			f, l, c := fmt.Sprint(follower.ID), fmt.Sprint(e.Leader().ID), follower.Connect()
			r := startTrace(t, "--admin", e.Leader().AdminAddress(), "--path", "/app", "--actors", "--save", file)
			for _, path := range []string{"/other", "/app"} {
				if _, err := c.Create(ctx, path, []byte("secret"), client.Persistent); err != nil {
					t.Fatal(err)
				}
			}
			wantSteps(t, r.next("create /app ok"), f+" connection Requests", f+" request Requests", l+" network Requests",
				l+" learner handler Requests", l+" stage approval Item!", l+" stage approval/clerk Item!", l+" prep Requests",
				l+" leader Proposals", l+" sync fsync", f+" learner Propose", f+" sync fsync", l+" leader Ack", f+" learner Commit",
				f+" commit Committed", f+" final Deliveries", f+" connection Output")
			_, _, _ = c.Get(ctx, "/app/none")
			if read := r.next("getData /app/none " + messages.ErrNoNode.Error()); len(read.Steps) != 1 {
				t.Errorf("a direct read has the steps %+v", read.Steps)
			}
			_, _ = c.Create(ctx, "/app/refused", nil, client.Persistent)
			wantSteps(t, r.next("create /app/refused bad arguments"), l+" stage approval Item!", f+" commit Completions", f+" final Deliveries")
			if err := r.stop(); err != nil {
				t.Fatal(err)
			}
			checkSavedTrace(t, file, r.events.String())
			checkSlowWrites(t, follower)
		})
	}
}

func checkSavedTrace(t *testing.T, file, printed string) {
	t.Helper()
	if got := cmdtest.Run(t, tracecmd.New(), "--from", file, "--json"); got.Stdout != printed || strings.Contains(printed, "secret") {
		t.Errorf("the trace printed\n%s\nand its file has\n%s(%v)", printed, got.Stdout, got.Err)
	}
	text := cmdtest.Run(t, tracecmd.New(), "--from", file, "--errors", "--actors").Stdout
	if strings.Contains(text, "create /app  ok") || !strings.Contains(text, "stage approval/clerk") {
		t.Errorf("the failed requests are:\n%s", text)
	}
	if err := cmdtest.Run(t, tracecmd.New(), "--from", file, "--save", file).Err; err == nil || !strings.Contains(err.Error(), "exists") {
		t.Errorf("saving over a file: %v", err)
	}
	data, err := os.ReadFile(file)
	if err := errors.Join(err, os.WriteFile(file, data[:len(data)-1], 0o600)); err != nil {
		t.Fatal(err)
	}
	if got := cmdtest.Run(t, tracecmd.New(), "--from", file); got.Err == nil || !strings.Contains(got.Stdout, "create /app  ok") {
		t.Errorf("a truncated file gives %v after:\n%s", got.Err, got.Stdout)
	}
}

// checkSlowWrites checks that a follower names the leader's stage, also for a write that has failed.
func checkSlowWrites(t *testing.T, follower *servertest.Member) {
	t.Helper()
	servertest.Await(t, "both writes are listed", func() error {
		var list struct {
			Writes []struct {
				Path, Result string
				Stages       map[string]int64 `json:"stages_us"`
			}
		}
		body := follower.HTTP(http.MethodGet, "/commands/slow_writes", "").Body
		err := json.Unmarshal([]byte(body), &list)
		results := map[string]string{}
		for _, w := range list.Writes {
			if w.Stages["approval"] >= plantedDelay.Microseconds() {
				results[w.Path] = w.Result
			}
		}
		if got := fmt.Sprint(results); got != "map[/app: /app/refused:bad arguments]" {
			return errors.Join(err, errors.New(body))
		}
		return nil
	})
}

func TestTraceSurvivesTheLeader(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3})
	leader, follower := e.Leader(), e.Follower()
	c := follower.Connect()
	traces := []*runningTrace{
		startTrace(t, "--server", follower.Address(), "--path", "/after"),
		startTrace(t, "--server", leader.Address()+","+follower.Address(), "--path", "/after"),
	}
	leader.Stop()
	for _, r := range traces {
		r.messages.Await(t, fmt.Sprintf("server %d cannot be traced", leader.ID))
	}
	e.AwaitServing()
	servertest.Await(t, "a read", func() error {
		if _, _, err := c.Get(servertest.Context(t), "/after"); !errors.Is(err, messages.ErrNoNode) {
			return fmt.Errorf("get: %w", err)
		}
		return nil
	})
	leader.Start()
	for _, r := range traces {
		r.events.Await(t, `"path":"/after"`)
		r.messages.Await(t, fmt.Sprintf("server %d is traced again", leader.ID))
		if err := r.stop(); err != nil {
			t.Error(err)
		}
	}
}

func TestTraceObeysRolesAndACLs(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	a := startApplications(t, 1)
	a.succeeds("user add red --password-stdin --subtree /red --role viewer", "/red")
	a.succeeds("user add blue --password-stdin --subtree /blue", "/blue")
	start := func(user string, args ...string) *cmdtest.Process {
		args = append([]string{"trace", "--sasl-user", user}, args...)
		return cmdtest.Command(t, servertest.Binary(t), args...).Env(a.Env()...).Env("TROUPE_SASL_PASSWORD=secret").Start()
	}
	if got := start("blue").Wait(); got.Code == 0 || !strings.Contains(got.Stderr, "viewer") {
		t.Errorf("a user without a role got %+v", got)
	}
	all, probing := start("red"), start("red", "--path", "/blue/private")
	all.Stderr.Await(t, "tracing through")
	probing.Stderr.Await(t, "tracing through")
	a.wantCreate(a.Connect(saslLogin("blue", "secret")), "/blue/private", nil)
	a.wantCreate(a.Connect(saslLogin("red", "secret")), "/red/own", nil)
	text := all.Stdout.Await(t, "create /red/own")
	if strings.Contains(text, "private") || !strings.Contains(text, "create [hidden by an ACL]") {
		t.Errorf("the viewer sees:\n%s", text)
	}
	a.succeeds("trace --for 500ms", "tracing through") // the other trace has had further rounds
	a.succeeds("user remove red --yes", "red")
	if got := probing.Wait(); got.Code == 0 || got.Stdout != "" {
		t.Errorf("a trace of a hidden path, whose user was then removed: %+v", got)
	}
}

func TestTraceRejectsInvalidFlags(t *testing.T) {
	for _, args := range []string{
		"--path=", "--path=app", "--path=/app/", "--session=x", "--session=", "--user=", "--address=host", "--address=10.0.0.1:2181",
		"--slower=-1s", "--for=-1s", "--from=file --for=1s",
	} {
		if r := cmdtest.Run(t, tracecmd.New(), strings.Fields(args)...); !errors.As(r.Err, new(cmdline.UsageError)) {
			t.Errorf("%s: %v", args, r.Err)
		}
	}
}

func TestTraceNamesTheStageThatHoldsARequest(t *testing.T) {
	slowtest.Mark(t)
	for _, place := range []custom.Place{custom.BeforeRequest, custom.BeforePrep, custom.BeforeProposal, custom.BeforeReply} {
		t.Run(place.String(), func(t *testing.T) {
			t.Parallel()
			release := make(chan struct{})
			gate := custom.Spec{
				ID: "gate", Place: place, Limit: servertest.Timeout,
				Filter: func(custom.Settings) custom.Filter { return custom.Filter{Paths: []string{"/app"}} },
				New: func(*custom.Env) (custom.Stage, error) {
					return custom.StageFunc(func(batch []custom.Item) []custom.Item { <-release; return batch }), nil
				},
			}
			e := servertest.Start(t, servertest.Options{Voters: 3, Stages: []custom.Spec{gate}, Keys: servertest.Keys("actors.encoding=msgpack")})
			follower := e.Running(e.Leader())[0]
			c := follower.Connect()
			r := startTrace(t, "--admin", follower.AdminAddress())
			done := make(chan error, 1)
			go func() {
				_, err := c.Create(t.Context(), "/app", nil, client.Persistent)
				done <- err
			}()
			r.messages.Await(t, "in stage gate on server")
			close(release)
			r.next("create /app ok")
			if err := errors.Join(servertest.Receive(t, "the reply", done), r.stop()); err != nil {
				t.Error(err)
			}
		})
	}
}
