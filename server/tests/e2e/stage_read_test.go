package e2e_test

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestStageThatBlocksInReadDoesNotStopTheServer(t *testing.T) {
	t.Parallel()
	envs := make(chan *custom.Env, 1)
	m := startWithStage(t, custom.Spec{ID: "reader", Place: custom.AfterCommit, New: func(env *custom.Env) (custom.Stage, error) {
		envs <- env
		return custom.StageFunc(func(batch []custom.Item) []custom.Item { return batch }), nil
	}})
	ctx, c, env := servertest.Context(t), m.Connect(), servertest.Receive(t, "the stage starts", envs)
	env.Read(func(view *tree.Tree) {
		for _, path := range []string{"/app", "/app/child"} {
			if _, err := c.Create(ctx, path, nil, client.Persistent); err != nil {
				t.Fatal(err)
			}
		}
		if _, found := view.LookupString("/app"); found {
			t.Error("the view has changed during the call")
		}
		if nested := env.Children("/app"); len(nested) != 1 {
			t.Errorf("a nested read finds %v", nested)
		}
	})
	m.AwaitLog("stage reader stalled the pipeline")
	awaitResponse(t, m, "GET", "/metrics", `name="slow_reads"`)
}
