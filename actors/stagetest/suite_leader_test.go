package stagetest_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/custom"
	pipeline "github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

func forward(b []custom.Item) []custom.Item { return b }

func onLeader(f func(env *custom.Env) custom.Stage) custom.Spec {
	spec := stage("hook", custom.AfterCommit, f)
	spec.Roles = []pipeline.Role{pipeline.RoleLeader, pipeline.RoleStandalone}
	return spec
}

// queued hands its commits to a goroutine.
type queued struct{ queue chan messages.Zxid }

func newQueued(*custom.Env) custom.Stage {
	q := queued{make(chan messages.Zxid, 100)}
	go func() {
		for range q.queue {
			continue
		}
	}()
	return q
}

func (q queued) Handle(b []custom.Item) []custom.Item {
	for i := range b {
		q.queue <- b[i].Zxid()
	}
	return b
}

func (q queued) Close() { close(q.queue) }

// forgetful is a Resumer that stores no position.
type forgetful struct {
	custom.StageFunc
	env *custom.Env
}

func (f forgetful) ResumeAfter() messages.Zxid { return f.env.LastZxid() }

func TestStagesThatMissCommitsAreCaught(t *testing.T) {
	t.Parallel()
	filtered := onLeader(function(forward))
	filtered.Filter = func(custom.Settings) custom.Filter {
		return custom.Filter{Ops: []messages.OpCode{messages.OpDelete}, Paths: []string{"/app/orders"}}
	}
	for name, spec := range map[string]custom.Spec{
		"synchronous": onLeader(function(forward)),
		"queued":      onLeader(newQueued),
		"filtered":    filtered,
		"forgetful":   onLeader(func(env *custom.Env) custom.Stage { return forgetful{forward, env} }),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			failed := stagetest.Check(stagetest.Options{}, spec)
			for _, check := range []string{"leader-transfer", "leader-kill", "leader-partition"} {
				err := failed[check]
				if err == nil || !strings.Contains(err.Error(), "stagetest-node4") || !strings.Contains(err.Error(), "custom.Consumer") {
					t.Errorf("%s: got %v, want the first missed commit and the remedy", check, err)
				}
			}
			for check, err := range failed {
				if !strings.HasPrefix(check, "leader-") {
					t.Errorf("%s: %v", check, err)
				}
			}
		})
	}
}

func TestABestEffortStageMayMissCommits(t *testing.T) {
	stagetest.Run(t, stagetest.Options{BestEffort: true}, onLeader(function(forward)))
}

// resumer stores its position in a node.
type resumer struct{ env *custom.Env }

const positionPath = "/position"

func (r resumer) ResumeAfter() (after messages.Zxid) {
	r.env.Read(func(t *tree.Tree) {
		if node, ok := t.LookupString(positionPath); ok {
			_, _ = fmt.Sscanf(string(node.Data()), "%d", &after)
		}
	})
	r.env.Create(positionPath, []byte("0"), 0, nil)
	return after
}

func (r resumer) Handle(b []custom.Item) []custom.Item {
	if slices.ContainsFunc(b, func(i custom.Item) bool { return i.Path() != "" && i.Path() != positionPath }) {
		r.env.Set(positionPath, fmt.Appendf(nil, "%d", uint64(b[len(b)-1].Zxid())), -1, nil)
	}
	return b
}

func TestAResumerPasses(t *testing.T) {
	stagetest.Run(t, stagetest.Options{}, onLeader(func(env *custom.Env) custom.Stage { return resumer{env} }))
}

// external is a Resumer whose position outlives the servers of a check, as a position in a database does.
type external struct{ position messages.Zxid }

func (e *external) ResumeAfter() messages.Zxid { return e.position }

func (e *external) Handle(b []custom.Item) []custom.Item {
	e.position = b[len(b)-1].Zxid()
	return b
}

func TestAResumerWithAnExternalPositionPasses(t *testing.T) {
	shared := &external{}
	stagetest.Run(t, stagetest.Options{}, onLeader(func(*custom.Env) custom.Stage { return shared }))
}

func TestAStageThatReadsTheLogItselfPasses(t *testing.T) {
	stagetest.Run(t, stagetest.Options{}, onLeader(func(env *custom.Env) custom.Stage {
		if err := env.History(0, func(*messages.Proposal) bool { return true }); err != nil {
			t.Error(err)
		}
		return custom.StageFunc(forward)
	}))
}

// writeOnce rejects changes to the nodes whose creation it has seen.
func writeOnce(*custom.Env) custom.Stage {
	created := map[string]bool{}
	return custom.StageFunc(func(b []custom.Item) []custom.Item {
		for i := range b {
			for _, c := range b[i].Changes() {
				if c.Op == messages.OpSetData && created[c.Path] {
					b[i].Reject(messages.ErrNoAuth, "the node is immutable")
				}
				created[c.Path] = created[c.Path] || c.Op == messages.OpCreate
			}
		}
		return b
	})
}

func TestARuleThatANewLeaderForgetsIsCaught(t *testing.T) {
	slowtest.Mark(t)
	for _, place := range []custom.Place{custom.BeforePrep, custom.BeforeProposal} {
		failed := stagetest.Check(stagetest.Options{}, stage("once", place, writeOnce))
		if err := failed["rule"]; len(failed) != 1 || err == nil || !strings.Contains(err.Error(), "setData /stagetest") {
			t.Errorf("%v: got %v, want only the check rule to fail", place, failed)
		}
	}
}

func TestAnInMemoryQuotaIsNotMistakenForARule(t *testing.T) {
	quota := func(*custom.Env) custom.Stage {
		left := 5
		return custom.StageFunc(func(b []custom.Item) []custom.Item {
			for i := range b {
				if len(b[i].Changes()) == 0 {
					continue
				}
				if left--; left < 0 {
					b[i].Refuse(messages.ErrThrottledOp)
				}
			}
			return b
		})
	}
	stagetest.Run(t, stagetest.Options{}, stage("quota", custom.BeforeProposal, quota))
}
