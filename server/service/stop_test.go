//go:build full

package service_test

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/service"
)

func TestServiceRunsOnALeaderWithoutClients(t *testing.T) {
	t.Parallel()
	e, next := start(t, servertest.Options{Voters: 3, Keys: servertest.Keys("leaderServes=no")}, leaderOnly)
	first := next()
	first.own(t, "/owner")
	moveLeader(t, e)
	next().own(t, "/owner")
	first.requireStopped(t)
}

func TestServiceReportsTheWaitForItsSession(t *testing.T) {
	t.Parallel()
	var allowed atomic.Bool
	deny := custom.Spec{ID: "deny", Place: custom.BeforePrep, New: func(*custom.Env) (custom.Stage, error) {
		return custom.StageFunc(func(batch []custom.Item) []custom.Item {
			for i := range batch {
				if batch[i].Client() == "stage:probe" && !allowed.Load() {
					batch[i].Reject(messages.ErrSystemError, "")
				}
			}
			return batch
		}), nil
	}}
	spec, instances := probe(nil)
	create, starts := spec.New, 0
	spec.New = func(env *custom.Env) (custom.Stage, error) { starts++; return create(env) }
	s := stagetest.New(t, stagetest.Options{StageSettings: map[string]map[string]string{spec.ID: {"limit": "100"}}}, spec, deny)
	servertest.Eventually(t, "the service keeps reporting its wait", func() bool {
		s.Settle()
		status, _ := s.Status(spec.ID)
		return status.UnstableUntilMs > 0 && strings.Contains(status.LastFailure, "has not given it a session")
	})
	allowed.Store(true)
	s.Await("the function is called", func() bool { return len(instances) > 0 })
	if starts != 1 {
		t.Errorf("%d instances have started, want 1", starts)
	}
}

func TestServiceWritesDuringShutdown(t *testing.T) {
	t.Parallel()
	started, flushed := make(chan struct{}, 8), make(chan error, 8)
	run := func(ctx context.Context, _ *custom.Env, conn *client.Conn) error {
		started <- struct{}{}
		<-ctx.Done()
		_, err := conn.Create(context.WithoutCancel(ctx), "/flushed-", nil, client.PersistentSequential)
		flushed <- err
		return nil
	}
	spec := custom.Spec{ID: "flush", Place: custom.Service, Roles: leaderOnly, New: service.Run(run)}
	e := servertest.Start(t, servertest.Options{Voters: 3, Stages: []custom.Spec{spec}, Keys: servertest.Keys(steadyLeader)})
	servertest.Receive(t, "the start of the service", started)
	e.AwaitLinks()
	e.Leader().Stop()
	must(t, servertest.Receive(t, "the last write", flushed))
}

// blockedCloser is a stage whose Close blocks.
type blockedCloser struct {
	custom.StageFunc
	close func()
}

func (c blockedCloser) Close() { c.close() }

func TestShutdownWaitsForStagesForABoundedTime(t *testing.T) {
	t.Parallel()
	block, created := func() { <-t.Context().Done() }, make(chan struct{}, 8)
	function := custom.Spec{ID: "function", Place: custom.AfterCommit, New: func(*custom.Env) (custom.Stage, error) {
		created <- struct{}{}
		return blockedCloser{func(batch []custom.Item) []custom.Item { return batch }, block}, nil
	}}
	worker := custom.Spec{ID: "worker", Place: custom.BeforePrep, Actor: func(env *custom.Env) (actor.Actor, error) {
		return actor.ReceiveFunc(func(ctx actor.Context) {
			switch m := ctx.Message().(type) {
			case *custom.Batch:
				env.Release(m.Items...)
			case *actor.Stopping:
				block()
			}
		}), nil
	}}
	m := servertest.Start(t, servertest.Options{Stages: []custom.Spec{function, worker}}).Leader()
	m.Connect() // the request passes the worker
	servertest.Receive(t, "the start of the function", created)
	m.Stop()
	m.AwaitLog("stage function did not stop in time")
	m.AwaitLog("stage worker did not stop in time")
}

func TestCodecIsConcurrentOnlyIfItDeclaresThat(t *testing.T) {
	t.Parallel()
	const requests = 4
	for declared, want := range map[int]int32{0: 1, 2: requests} {
		// Each direction waits until the expected number of calls overlap.
		transform := func() custom.Transform {
			var inside atomic.Int32
			full := make(chan struct{})
			open := sync.OnceFunc(func() { close(full) })
			return func(_ string, data []byte) ([]byte, error) {
				defer inside.Add(-1)
				switch n := inside.Add(1); {
				case n > want:
					return nil, errors.New("too many concurrent calls")
				case n == want:
					open()
				}
				select {
				case <-full:
				case <-t.Context().Done():
				}
				return data, nil
			}
		}
		codec := custom.Codec{ID: "codec", Concurrency: declared, New: func(*custom.Env) (_, _ custom.Transform, _ error) {
			return transform(), transform(), nil
		}}.Spec()
		e := servertest.Start(t, servertest.Options{Stages: []custom.Spec{codec}, Keys: servertest.Keys("stage.codec.concurrency=4")})
		ctx := servertest.Context(t)
		var created, calls sync.WaitGroup
		created.Add(requests)
		for n := range requests {
			c := e.Connect() // on a shared connection, a held reply would keep other replies from their client
			calls.Go(func() {
				path := "/" + strconv.Itoa(n)
				_, createErr := c.Create(ctx, path, []byte(path), client.Persistent)
				created.Done()
				created.Wait()
				if data, _, err := c.Get(ctx, path); string(data) != path {
					t.Errorf("Concurrency %d: %s has %q: %v, %v", declared, path, data, createErr, err)
				}
			})
		}
		calls.Wait()
	}
}
