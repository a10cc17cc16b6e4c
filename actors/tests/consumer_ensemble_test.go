package tests_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
)

func TestConsumerKeepsItsBacklogAcrossLeaderChanges(t *testing.T) {
	for seed := range uint64(3) {
		k := &sink{}
		e := stagetest.NewEnsemble(t, stagetest.Options{Seed: seed}, k.spec("sink", ""))
		var want []string
		for i, change := range []func(){
			func() { e.TransferLeadership(e.Followers()[0]) },
			func() { old := e.Leader(); e.Kill(old); e.Restart(old) },
			func() { e.Partition(e.Leader()); e.Heal() },
			func() {
				for _, s := range e.Members() {
					e.Kill(s)
				}
				for _, s := range e.Members() {
					e.Restart(s)
				}
			},
		} {
			k.down = true
			want = append(want, createNodes(t, e.Leader().Connect(), fmt.Sprintf("/n%d-", i), 5)...)
			e.Pass(5 * time.Second)
			for _, s := range e.Members() {
				if p := progress(s, "sink"); p.LagTransactions < 5 || p.LagMs < 1 && s == e.Leader() {
					t.Errorf("seed %d, change %d: member %d reports %+v", seed, i, s.ID(), p)
				}
			}
			change()
			k.down = false
			e.Pass(15 * time.Second)
			k.want(t, want)
		}
		before := progress(e.Leader(), "sink")
		e.TransferLeadership(e.Followers()[0])
		if after := progress(e.Leader(), "sink"); after.Position <= before.Position || after.LagTransactions != 0 || after.Gaps != 0 {
			t.Errorf("seed %d: %+v before the last transfer, %+v after it", seed, before, after)
		}
	}
}

// The isolated leader finishes its batch, but can neither store its position nor start another batch.
func TestDeposedLeaderCannotMoveThePosition(t *testing.T) {
	var old *stagetest.Server
	var calls []string
	spec := custom.Consumer{ID: "sink", New: func(env *custom.Env) (custom.ProcessFunc, error) {
		return func(_ context.Context, commits []custom.Commit) error {
			if old != nil {
				calls = append(calls, fmt.Sprint(env.Server == old.ID(), commits[0].Changes[0].Path))
			}
			return nil
		}, nil
	}}.Spec()
	e := stagetest.NewEnsemble(t, stagetest.Options{Settings: map[string]string{"batch": "1"}}, spec)
	old = e.Leader()
	c := old.Connect()
	resume := old.PauseStage("sink")
	createNodes(t, c, "/n", 3)
	old.Clock.After(time.Millisecond, resume)
	e.Partition(old)
	e.Heal()
	e.Pass(time.Second)
	if want := []string{"true/n0", "false/n0", "false/n1", "false/n2"}; !slices.Equal(calls, want) {
		t.Errorf("calls %v, want %v", calls, want)
	}
}
