package e2e_test

import (
	"fmt"
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/server/servertest"
)

// The first stages start while later ones are still being spawned, so a request that is submitted too early would never be answered.
func TestAStageCanWriteAsSoonAsItStarts(t *testing.T) {
	t.Parallel()
	const stages = 40
	answers := make(chan error, stages)
	var specs []custom.Spec
	for i := range stages {
		specs = append(specs, custom.Spec{
			ID: fmt.Sprint("writer-", i), Place: custom.AfterCommit,
			New: func(env *custom.Env) (custom.Stage, error) {
				env.Create("/"+env.ID, nil, 0, func(a custom.Answer) []custom.Item {
					answers <- a.Err
					return nil
				})
				return custom.StageFunc(func(batch []custom.Item) []custom.Item { return batch }), nil
			},
		})
	}
	servertest.Start(t, servertest.Options{Stages: specs})
	for i := range stages {
		if err := servertest.Receive(t, fmt.Sprintf("%d of %d writes have a result", i+1, stages), answers); err != nil {
			t.Error(err)
		}
	}
}
