package custom_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
)

func TestFailedServiceDoesNotRestartDuringShutdown(t *testing.T) {
	var instances []*custom.Env
	s := stagetest.New(t, stagetest.Options{}, idleService(func(env *custom.Env) { instances = append(instances, env) }))
	s.Settle()
	instances[0].Fail(errors.New("failed on request"))
	s.Settle()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	custom.StopServices(ctx, custom.RuntimeOf(instances[0]))
	s.Pass(time.Minute)
	if len(instances) != 1 {
		t.Errorf("%d instances have started, want 1", len(instances))
	}
}
