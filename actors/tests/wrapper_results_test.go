package tests_test

import (
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
)

func TestAResultOnACopyIsAFailure(t *testing.T) {
	for name, c := range map[string]struct {
		decide func(custom.Item)
		want   messages.ErrCode
	}{
		"reject":    {func(i custom.Item) { i.Refuse(messages.ErrNoAuth) }, messages.ErrSystemError},
		"replace":   {func(i custom.Item) { i.ReplaceData(0, nil) }, messages.ErrSystemError},
		"no effect": {func(i custom.Item) { i.EndBatch() }, messages.ErrOK},
		"canceled":  {func(i custom.Item) { i.Refuse(messages.ErrNoAuth); i.Refuse(messages.ErrOK) }, messages.ErrOK},
	} {
		asActor := custom.Spec{ID: "rule", Place: custom.BeforePrep, Actor: func(env *custom.Env) (actor.Actor, error) {
			return actor.ReceiveFunc(func(ctx actor.Context) {
				if batch, ok := ctx.Message().(*custom.Batch); ok {
					c.decide(batch.Items[0])
					env.Release(batch.Items...)
				}
			}), nil
		}}
		for _, spec := range []custom.Spec{asActor, eachItem("rule", custom.BeforePrep, func(i *custom.Item) { c.decide(*i) })} {
			s := stagetest.New(t, stagetest.Options{}, spec)
			expectCode(t, name, s.Connect().Create("/app", ""), c.want)
			if status, _ := s.Status("rule"); strings.Contains(status.LastFailure, "a copy") != (c.want != messages.ErrOK) {
				t.Errorf("%s: got the failure %q", name, status.LastFailure)
			}
		}
	}
}

func TestEndBatchOnACopyIsAFailure(t *testing.T) {
	s := stagetest.New(t, stagetest.Options{}, eachItem("rule", custom.BeforeProposal, func(i *custom.Item) { new(*i).EndBatch() }))
	expectCode(t, "create", s.Connect().Create("/app", ""), messages.ErrSystemError)
}

func TestAResultOnAReleasedCopyCounts(t *testing.T) {
	for _, want := range []messages.ErrCode{messages.ErrOK, messages.ErrNoAuth} {
		copying := custom.StageFunc(func(batch []custom.Item) (copies []custom.Item) {
			for _, item := range batch {
				if item.Op().Base() == messages.OpCreate {
					item.ReplaceData(0, []byte("new"))
					item.Refuse(want)
				}
				copies = append(copies, item)
			}
			return copies
		})
		s := stagetest.New(t, stagetest.Options{}, custom.Spec{
			ID: "rule", Place: custom.BeforePrep, Values: true, New: func(*custom.Env) (custom.Stage, error) { return copying, nil },
		})
		expectCode(t, "create", s.Connect().Create("/app", ""), want)
	}
}
