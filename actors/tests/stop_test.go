package tests_test

import (
	"context"
	"errors"
	"reflect"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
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
	runtime := reflect.ValueOf(instances[0]).Elem().FieldByName("env").Elem().FieldByName("Runtime") // the API hides it from stages
	custom.StopServices(ctx, (*engine.Runtime)(runtime.UnsafePointer()))
	s.Pass(time.Minute)
	if len(instances) != 1 {
		t.Errorf("%d instances have started, want 1", len(instances))
	}
}
