package e2e_test

import (
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// blockingWorkers is a stage with one worker per item. The worker for /block signals on blocked, and waits until unblock is closed.
func blockingWorkers(limit time.Duration, blocked chan<- struct{}, unblock <-chan struct{}) custom.Spec {
	return custom.Spec{ID: "workers", Place: custom.BeforePrep, Limit: limit, Actor: func(env *custom.Env) (actor.Actor, error) {
		worker := actor.PropsFromFunc(func(ctx actor.Context) {
			if item, ok := ctx.Message().(custom.Item); ok {
				if item.Path() == "/block" {
					blocked <- struct{}{}
					<-unblock
				}
				env.Release(item)
				ctx.Stop(ctx.Self())
			}
		})
		return actor.ReceiveFunc(func(ctx actor.Context) {
			if batch, ok := ctx.Message().(*custom.Batch); ok {
				for _, item := range batch.Items {
					ctx.Send(ctx.Spawn(worker), item)
				}
			}
		}), nil
	}}
}

func TestABlockedWorkerDelaysNeitherOtherSessionsNorShutdown(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	blocked, unblock, done := make(chan struct{}), make(chan struct{}), make(chan error)
	defer close(unblock)
	s := startWithStage(t, blockingWorkers(time.Hour, blocked, unblock))
	ctx, first := servertest.Context(t), s.Connect()
	go func() {
		_, err := first.Create(ctx, "/block", nil, client.Persistent)
		done <- err
	}()
	<-blocked
	if _, err := s.Connect().Create(ctx, "/other", nil, client.Persistent); err != nil {
		t.Error(err)
	}
	s.Stop()
	if err := <-done; err == nil {
		t.Error("the blocked request succeeded")
	}
}

func TestAStageWithABlockedWorkerIsReplaced(t *testing.T) {
	t.Parallel()
	unblock := make(chan struct{})
	defer close(unblock)
	s := startWithStage(t, blockingWorkers(500*time.Millisecond, make(chan struct{}, 1), unblock))
	ctx, c := servertest.Context(t), s.Connect()
	if _, err := c.Create(ctx, "/block", nil, client.Persistent); code(err) != messages.ErrSystemError {
		t.Fatalf("the blocked request returns %v, want a system error", err)
	}
	servertest.Eventually(t, "a new instance works", func() bool {
		_, err := c.Create(ctx, "/works-", nil, client.PersistentSequential)
		return err == nil
	})
	if _, _, failure := stageState(t, s, "workers"); !strings.Contains(failure, "stuck") {
		t.Errorf("the last failure is %q", failure)
	}
}
