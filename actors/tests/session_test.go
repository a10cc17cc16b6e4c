package tests_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
)

// instances records the Env of each instance of a stage that passes all items.
type instances []*custom.Env

func (list *instances) spec(id string, place custom.Place, roles ...custom.Role) custom.Spec {
	return custom.Spec{ID: id, Place: place, Roles: roles, New: func(env *custom.Env) (custom.Stage, error) {
		*list = append(*list, env)
		return custom.StageFunc(func(batch []custom.Item) []custom.Item { return batch }), nil
	}}
}

func (list *instances) last() *custom.Env { return (*list)[len(*list)-1] }

// stageCreates creates a node in the session of a stage, and returns the outcome.
func stageCreates(s *stagetest.Server, env *custom.Env, path string, flags int32) (err error) {
	answered := false
	env.Create(path, nil, flags, func(a custom.Answer) []custom.Item {
		answered, err = true, a.Err
		return nil
	})
	s.Await("the answer to the creation of "+path, func() bool { return answered })
	return err
}

func TestStoppedInstanceLosesItsSession(t *testing.T) {
	for _, place := range []custom.Place{
		custom.BeforeRequest, custom.BeforePrep, custom.BeforeProposal, custom.AfterCommit, custom.BeforeReply, custom.Service,
	} {
		for name, stop := range map[string]func(*stagetest.Server, *custom.Env) error{
			"failure": func(_ *stagetest.Server, env *custom.Env) error { env.Fail(errors.New("broken")); return nil },
			"panic": func(_ *stagetest.Server, env *custom.Env) error {
				env.Run(func() []custom.Item { panic("broken") })
				return nil
			},
			"rebuild": func(s *stagetest.Server, _ *custom.Env) error { return s.Rebuild() },
		} {
			t.Run(place.String()+"/"+name, func(t *testing.T) {
				var list instances
				s := stagetest.New(t, stagetest.Options{}, list.spec("owner", place))
				old := list.last()
				if err := errors.Join(stageCreates(s, old, "/owner", stage.FlagEphemeral), stop(s, old)); err != nil {
					t.Fatal(err)
				}
				s.Await("the next instance", func() bool { return list.last() != old })
				if old.Lifetime().Err() == nil {
					t.Error("the context of the stopped instance has not ended")
				}
				old.Create("/late", nil, 0, nil)
				if err := stageCreates(s, list.last(), "/owner", stage.FlagEphemeral); err != nil {
					t.Errorf("the next instance cannot create the node: %v", err)
				}
				_, code := s.Connect().Get("/late")
				expectCode(t, "the node of the stopped instance", code, messages.ErrNoNode)
			})
		}
	}
}

// Each instance has writes in flight when the leader changes, and continues to write afterwards.
func TestWritesOfLeadersDoNotInterleave(t *testing.T) {
	slowtest.Mark(t)
	for _, place := range []custom.Place{custom.Service, custom.BeforePrep, custom.AfterCommit} {
		for seed := range uint64(5) {
			t.Run(fmt.Sprintf("%v/%d", place, seed), func(t *testing.T) { changeLeadersOfWriter(t, place, seed) })
		}
	}
}

func changeLeadersOfWriter(t *testing.T, place custom.Place, seed uint64) {
	var list instances
	e := stagetest.NewEnsemble(t, stagetest.Options{Seed: seed}, list.spec("writer", place, custom.RoleLeader))
	expectCode(t, "create /log", e.Leader().Connect().Create("/log", ""), messages.ErrOK)
	writeAll := func() {
		for n, env := range list {
			for range 5 {
				env.Create(fmt.Sprintf("/log/%02d-", n), nil, stage.FlagSequential, nil)
			}
		}
	}
	for n, change := range []func(){
		func() { e.TransferLeadership(e.Followers()[0]) },
		func() { old := e.Leader(); e.Kill(old); e.Restart(old) },
		func() { e.Partition(e.Leader()) },
		e.Heal,
		func() { e.TransferLeadership(e.Followers()[1]) },
		e.Settle,
	} {
		writeAll()
		change()
		writeAll()
		path := "/owner"
		if n == 3 || n == 5 { // the leader has not changed
			path = fmt.Sprint("/other-", n)
		}
		if err := stageCreates(e.Leader(), list.last(), path, stage.FlagEphemeral); err != nil {
			t.Fatalf("change %d: the instance on the leader cannot create %s: %v", n, path, err)
		}
	}
	names, _ := e.Leader().Connect().Children("/log")
	slices.SortFunc(names, func(a, b string) int { return strings.Compare(a[3:], b[3:]) })
	if len(names) < 30 || !slices.IsSortedFunc(names, func(a, b string) int { return strings.Compare(a[:2], b[:2]) }) {
		t.Errorf("the writes of the instances are interleaved or missing: %v", names)
	}
}

func TestSessionsOfOtherMembersAndStagesRemain(t *testing.T) {
	var all, other instances
	e := stagetest.NewEnsemble(t, stagetest.Options{}, all.spec("all", custom.Service), other.spec("other", custom.Service))
	path := func(env *custom.Env) string { return fmt.Sprintf("/%s-%d", env.ID, env.Server) }
	for _, env := range slices.Concat(all, other) {
		if err := stageCreates(e.Leader(), env, path(env), stage.FlagEphemeral); err != nil {
			t.Fatal(err)
		}
	}
	e.TransferLeadership(e.Followers()[0])
	failed := all[slices.IndexFunc(all, func(env *custom.Env) bool { return env.Server == e.Leader().ID() })]
	failed.Fail(errors.New("broken"))
	e.Pass(time.Minute)
	names, _ := e.Leader().Connect().Children("/")
	if len(names) != 6 || slices.Contains(names, path(failed)[1:]) { // five nodes and /zookeeper
		t.Errorf("after the failure of %s, the nodes are %v", path(failed), names)
	}
}

func TestSessionOfDeadMemberExpires(t *testing.T) {
	var list instances
	e := stagetest.NewEnsemble(t, stagetest.Options{}, list.spec("all", custom.Service))
	dead := e.Followers()[0]
	env := list[slices.IndexFunc(list, func(env *custom.Env) bool { return env.Server == dead.ID() })]
	if err := stageCreates(dead, env, "/owner", stage.FlagEphemeral); err != nil {
		t.Fatal(err)
	}
	e.Kill(dead)
	e.Pass(45 * time.Second)
	_, code := e.Leader().Connect().Get("/owner")
	expectCode(t, "the node of the dead member", code, messages.ErrNoNode)
}
