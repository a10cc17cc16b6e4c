package custom

import (
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Each round stands for a pipeline whose actor blocks forever in Started.
func TestBlockedInstancesAreLimitedAcrossPipelines(t *testing.T) {
	loops, stop := engine.NewLoops(0)
	defer stop()
	blocked, unblock := make(chan struct{}), make(chan struct{})
	defer close(unblock)
	active, err := Spec{ID: "blocks", Place: BeforePrep, Actor: func(*Env) (actor.Actor, error) {
		return actor.ReceiveFunc(func(ctx actor.Context) {
			if _, started := ctx.Message().(*actor.Started); started {
				blocked <- struct{}{}
				<-unblock
			}
		}), nil
	}}.Configure(nil)
	if err != nil {
		t.Fatal(err)
	}
	env := &stage.Env{}
	env.Tree = tree.NewShared(tree.New())
	env.Runtime = engine.NewRuntime(engine.World{Clock: actortest.NewClock(), Dispatchers: loops})
	env.Options = &stage.Options{Stages: []stage.Custom{active}}
	for round := range maxInstances + 1 {
		results := make(chan any, 2)
		r := &runner{dispatcher: actor.NewDefaultDispatcher(1), release: func() {}, tell: func(msg any) { results <- msg }}
		a := &wrapperActor{env: env, stage: &active}
		a.startActor(a.customEnv(r))
		select {
		case <-blocked:
			if round == maxInstances {
				t.Errorf("instance %d has started", round+1)
			}
		case msg := <-results:
			if err := msg.(*callResult).err; round < maxInstances || err == nil || !strings.Contains(err.Error(), "still blocked") {
				t.Errorf("instance %d: %v", round+1, err)
			}
		}
		r.end(true)
	}
}
