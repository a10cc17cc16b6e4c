//go:build full

package service_test

import (
	"context"
	"errors"
	"maps"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/recipes"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/service"
)

var leaderOnly = []custom.Role{custom.RoleLeader}

// steadyLeader keeps a stall of the machine from changing the leader, which would replace the instance that a test holds.
const steadyLeader = "failover.leaderTimeout=0"

// longSessions outlast every wait of a test, so that only the server's explicit close can end a session. The default of a service is 10 s.
const longSessions = "minSessionTimeout=120000"

// instance is one call of a service's function. The function runs the next function from exit to end.
type instance struct {
	ctx  context.Context
	env  *custom.Env
	conn *client.Conn
	exit chan func() error
}

// probe returns a service that hands each of its instances to the test.
func probe(roles []custom.Role) (custom.Spec, chan instance) {
	instances := make(chan instance, 64)
	run := func(ctx context.Context, env *custom.Env, conn *client.Conn) error {
		i := instance{ctx, env, conn, make(chan func() error, 1)}
		instances <- i
		select {
		case f := <-i.exit:
			return f()
		case <-ctx.Done():
			return ctx.Err() // not nil, so that closing the session is left to the server
		}
	}
	return custom.Spec{ID: "probe", Place: custom.Service, Roles: roles, New: service.Run(run)}, instances
}

func start(t *testing.T, o servertest.Options, roles []custom.Role) (*servertest.Ensemble, func() instance) {
	spec, instances := probe(roles)
	o.Stages = append(o.Stages, spec)
	keys := servertest.Keys(longSessions)
	if o.Voters > 1 {
		maps.Copy(keys, servertest.Keys(steadyLeader))
	}
	maps.Copy(keys, o.Keys)
	o.Keys = keys
	return servertest.Start(t, o), func() instance { return servertest.Receive(t, "an instance of the service", instances) }
}

func TestMain(m *testing.M) { servertest.Main(m) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// own creates an ephemeral node. It fails the test if an earlier instance still has the node.
func (i instance) own(t *testing.T, path string) {
	t.Helper()
	_, err := i.conn.Create(servertest.Context(t), path, nil, client.Ephemeral)
	must(t, err)
}

func (i instance) requireStopped(t *testing.T) {
	t.Helper()
	servertest.Receive(t, "the end of the instance's context", i.ctx.Done())
	if _, err := i.conn.Create(servertest.Context(t), "/late", nil, client.Persistent); err == nil {
		t.Error("a stopped instance has created a node")
	}
	servertest.Receive(t, "the end of the instance's connection", i.conn.Context().Done())
}

// moveLeader returns when another member leads. A transfer that exceeds its fixed limit is canceled or continues as an election.
func moveLeader(t *testing.T, e *servertest.Ensemble) {
	t.Helper()
	e.AwaitLinks()
	old := e.Leader()
	servertest.Await(t, "another member leads", func() error {
		if e.Leader() != old {
			return nil
		}
		return old.Server().MoveLeader(servertest.Context(t), messages.ServerID(e.Follower().ID))
	})
}

func TestWatchesMultisAndLocks(t *testing.T) {
	t.Parallel()
	e, next := start(t, servertest.Options{}, leaderOnly)
	i, c, ctx := next(), e.Connect(), servertest.Context(t)
	for change, err := range i.conn.Watch(ctx, "/in", client.WatchOptions{}) {
		must(t, err)
		if change.Type == client.Created {
			break
		}
		_, err = c.Create(ctx, "/in", nil, client.Persistent)
		must(t, err)
	}
	acl := client.CreateOptions{ACL: messages.WorldACL(messages.PermRead)}
	_, err := i.conn.Multi(ctx, client.DeleteOp("/in", -1), client.CreateOp("/out", nil, acl))
	must(t, err)
	if _, err := c.Set(ctx, "/out", nil, -1); !errors.Is(err, client.ErrNoAuth) {
		t.Errorf("a client's write: got %v, want no auth", err)
	}
	_, err = i.conn.Set(ctx, "/out", nil, -1)
	must(t, err)
	_, err = recipes.NewMutex(i.conn, "/lock").Lock(ctx)
	must(t, err)
	if names, err := c.ChildNames(ctx, "/lock"); len(names) != 1 {
		t.Errorf("the lock has the nodes %v, %v", names, err)
	}
}

func TestFailureRestartsTheService(t *testing.T) {
	t.Parallel()
	for want, exit := range map[string]func() error{
		"out of brooms":  func() error { return errors.New("out of brooms") },
		"panic: broken":  func() error { panic("broken") },
		"runtime.Goexit": func() error { runtime.Goexit(); return nil },
	} {
		t.Run(want, func(t *testing.T) {
			e, next := start(t, servertest.Options{Panics: true}, nil)
			first := next()
			first.own(t, "/owner")
			first.exit <- exit
			next().own(t, "/owner")
			first.requireStopped(t)
			if body := e.Leader().HTTP("GET", "/commands/stages", "").Body; !strings.Contains(body, want) {
				t.Errorf("the failure is not reported: %s", body)
			}
		})
	}
}

func TestFinishedServiceClosesItsSession(t *testing.T) {
	t.Parallel()
	e, next := start(t, servertest.Options{}, nil)
	i := next()
	i.own(t, "/owner")
	i.exit <- func() error { return nil }
	must(t, e.Connect().WaitDeleted(servertest.Context(t), "/owner"))
	if i.ctx.Err() != nil {
		t.Error("the instance has stopped")
	}
}

func TestStandaloneServerClosesSessionsBeforeItStops(t *testing.T) {
	t.Parallel()
	closed := make(chan struct{}, 8)
	tap := custom.Spec{ID: "tap", Place: custom.BeforeProposal, New: func(*custom.Env) (custom.Stage, error) {
		return custom.StageFunc(func(batch []custom.Item) []custom.Item {
			for i := range batch {
				if batch[i].Op() == messages.OpCloseSession {
					closed <- struct{}{}
				}
			}
			return batch
		}), nil
	}}
	e, next := start(t, servertest.Options{Stages: []custom.Spec{tap}}, nil)
	i := next()
	i.own(t, "/owner")
	e.StopAll()
	i.requireStopped(t)
	if len(closed) == 0 {
		t.Error("the server has stopped without closing the session")
	}
}

func TestStopWithoutQuorumIsBounded(t *testing.T) {
	t.Parallel()
	e, next := start(t, servertest.Options{Voters: 3, Faults: true, Keys: servertest.Keys("syncLimit=100000")}, nil)
	for range 3 {
		next()
	}
	m := e.Follower()
	e.Isolate(m)
	m.Stop()
	m.AwaitLog("failed to close the sessions of the stages")
}

func TestRestrictionsOfClientPortsDoNotApply(t *testing.T) {
	t.Parallel()
	spec, instances := probe(nil)
	e := servertest.New(t, servertest.Options{Stages: []custom.Spec{spec}, Keys: servertest.Keys(
		"maxClientCnxns=1", "maxCnxns=1", "enforce.auth.enabled=true", "enforce.auth.schemes=digest",
	)})
	e.Founders()[0].Start()
	i := servertest.Receive(t, "the service", instances)
	for n := range 3 {
		conn, err := service.Dial(i.env, client.Options{})
		must(t, err)
		instance{conn: conn}.own(t, "/node-"+strconv.Itoa(n))
	}
}

func TestIdentitiesAndOtherStages(t *testing.T) {
	t.Parallel()
	rule := custom.Spec{ID: "rule", Place: custom.BeforeRequest, New: func(*custom.Env) (custom.Stage, error) {
		return custom.StageFunc(func(batch []custom.Item) []custom.Item {
			for i := range batch {
				if batch[i].Path() == "/forbidden" {
					batch[i].Reject(messages.ErrNoAuth, batch[i].Client())
				}
			}
			return batch
		}), nil
	}}
	_, next := start(t, servertest.Options{Stages: []custom.Spec{rule}}, nil)
	i, ctx := next(), servertest.Context(t)
	_, err := i.conn.Create(ctx, "/forbidden", nil, client.Persistent)
	if r := client.RejectionOf(err); r == nil || r.Reason != "stage:probe" {
		t.Errorf("got %v, want a rejection with the client address", err)
	}
	path, err := service.State(ctx, i.env, "x")
	must(t, err)
	user, err := service.Dial(i.env, client.Options{Auth: []client.Auth{{Scheme: "digest", Auth: []byte("app:secret")}}})
	must(t, err)
	if _, err := user.Set(ctx, path, nil, -1); !errors.Is(err, client.ErrNoAuth) {
		t.Errorf("a connection with credentials: got %v, want no auth", err)
	}
	if _, err := service.Dial(i.env, client.Options{Servers: []string{"other"}}); err == nil {
		t.Error("Dial has accepted a server address")
	}
}

func TestNodeWithoutACLIsAsClosedAsItsParent(t *testing.T) {
	t.Parallel()
	_, next := start(t, servertest.Options{}, nil)
	i := next()
	ctx := servertest.Context(t)
	closed := messages.WorldACL(messages.PermRead)
	open := messages.WorldACL(messages.PermAll)
	_, err := i.conn.CreateWith(ctx, "/p", nil, client.CreateOptions{ACL: closed})
	must(t, err)
	_, err = i.conn.CreateWith(ctx, "/p/parent/child", nil, client.CreateOptions{Parents: true})
	must(t, err)
	_, err = i.conn.Multi(ctx, client.CreateOp("/p/multi", nil, client.CreateOptions{}),
		client.CreateOp("/p/explicit", nil, client.CreateOptions{ACL: open}))
	must(t, err)
	done := make(chan error, 1)
	i.env.Create("/p/env", nil, 0, nil)
	i.env.Create("/p/env/pipelined", nil, 0, func(a custom.Answer) []custom.Item {
		done <- a.Err
		return nil
	})
	must(t, servertest.Receive(t, "the result of Env.Create", done))
	for path, want := range map[string][]client.ACL{
		"/p/parent": closed, "/p/parent/child": closed, "/p/multi": closed, "/p/env": closed, "/p/env/pipelined": closed, "/p/explicit": open,
	} {
		if got, _, err := i.conn.ACL(ctx, path); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %v, %v; want %v", path, got, err, want)
		}
	}
}

func TestActorUsesTheClient(t *testing.T) {
	t.Parallel()
	conns := make(chan *client.Conn, 1)
	spec := custom.Spec{ID: "actor", Place: custom.Service, Actor: func(env *custom.Env) (actor.Actor, error) {
		conn, err := service.Dial(env, client.Options{Timeout: time.Minute})
		return actor.ReceiveFunc(func(ctx actor.Context) {
			if _, ok := ctx.Message().(*actor.Started); ok {
				conns <- conn
			}
		}), err
	}}
	e := servertest.Start(t, servertest.Options{Stages: []custom.Spec{spec}})
	conn := servertest.Receive(t, "the actor's connection", conns)
	instance{conn: conn}.own(t, "/owner")
	e.StopAll()
	servertest.Receive(t, "the end of the connection", conn.Context().Done())
}

func TestStateSurvivesTheInstance(t *testing.T) {
	t.Parallel()
	_, next := start(t, servertest.Options{}, nil)
	ctx := servertest.Context(t)
	for _, want := range []string{"", "saved"} {
		i := next()
		path, err := service.State(ctx, i.env, "a/b")
		must(t, err)
		if data, _, err := i.conn.Get(ctx, path); err != nil || string(data) != want {
			t.Errorf("got %q, %v; want %q", data, err, want)
		}
		_, err = i.conn.Set(ctx, path, []byte("saved"), -1)
		must(t, err)
		if _, err := service.State(ctx, i.env, "a//b"); err == nil {
			t.Error("State has accepted an invalid name")
		}
		i.env.Fail(errors.New("failed on request"))
	}
}

func TestMetrics(t *testing.T) {
	t.Parallel()
	e, next := start(t, servertest.Options{Voters: 3}, leaderOnly)
	for range 2 {
		i := next()
		i.env.Gauge("starts", "Starts.").Add(1)
		i.env.Histogram("size", "With \\ and\n\xff.", 1, 10).Observe(5)
		i.env.Gauge("size_count", "").Set(7)
		i.env.Gauge("Not valid", "").Set(7)
		i.env.Histogram("unsorted", "", 2, 1).Observe(7)
		i.env.Fail(errors.New("failed on request"))
	}
	i, m := next(), e.Leader()
	body := m.HTTP("GET", "/metrics", "").Body
	for _, want := range []string{"starts 2", `size_bucket{le="1"} 0`, `size_bucket{le="10"} 2`, "size_sum 10", "size_count 2"} {
		if !strings.Contains(body, "\ntroupe_custom_probe_"+want+"\n") {
			t.Errorf("/metrics lacks %s", want)
		}
	}
	if strings.Contains(body, "unsorted") || strings.Contains(body, "Not valid") {
		t.Error("/metrics has an invalid metric")
	}
	m.AwaitLog("the name troupe_custom_probe_size_count already belongs to the metric size of stage probe")
	moveLeader(t, e)
	i.requireStopped(t)
	servertest.Eventually(t, "the former leader drops the metrics", func() bool {
		return !strings.Contains(m.HTTP("GET", "/metrics", "").Body, "troupe_custom_")
	})
}

func TestMisuseIsExplained(t *testing.T) {
	t.Parallel()
	spec, _ := probe(nil)
	spec.Place = custom.AfterCommit
	s := stagetest.New(t, stagetest.Options{}, spec)
	s.Await("the stage has failed", func() bool {
		status, _ := s.Status(spec.ID)
		return strings.Contains(status.LastFailure, "needs the Place")
	})
}
